# docs/operating/kubernetes.md shows how to use this chart. Values that are marked "fixed" cannot change after the installation.

# The image that you have built from the Containerfile, with its tag. Required.
image: ""
imagePullSecrets: []

# Name of a Secret whose entry `key` is the file of `artillery key generate`.
keySecret: artillery-key
# Name of the cluster, which clients need. By default, it is the name of the release. Fixed.
cluster: ""

# Number of pods, up to 100: either 1, or at least `copies` and `voters`. A single pod has the only copy and the only
# vote. With one chain, the pods beyond `copies` are spares.
pods: 3
# Number of shards, each of which is a chain. For more data than one pod holds, choose the number of pods that you expect. Fixed.
# By default, it is 1. The older name `chains` works, too.
shards: null
# Number of replicas of each chain.
copies: 3
# Number of copies that a write needs. It must be below `copies`, so that a pod can restart.
replicasMin: 1
# Number of pods that vote on the chain, or on the root chain of a sharded cluster: 3, 5 or 7. Not used with etcd.
voters: 3

# With true, pods with empty volumes wait for a backup instead of bootstrapping an empty cluster. It can stay set.
restore: false

# With endpoints, etcd keeps the placement table, and no pod votes.
etcd:
  # Such as ["https://etcd-0.etcd:2379", "https://etcd-1.etcd:2379", "https://etcd-2.etcd:2379"].
  endpoints: []
  # Start of this cluster's keys in etcd. By default, it is /artillery/NAMESPACE/RELEASE/. Fixed.
  prefix: ""
  # Name of a Secret with the entry ca.crt, and with tls.crt and tls.key for `clientCertificate`. Required for https.
  tlsSecret: ""
  clientCertificate: true

# Where a replica keeps its data: memory (with a log on the volume), or rocksdb, which takes about 112 MiB of
# memory for each replica of a shard. It can change to rocksdb, but not back.
engine: memory
# With the engine memory, a chain refuses writes when its keys and values have this size, such as 256M. A pod holds
# shards * copies / pods replicas, which must fit into its memory limit. By default, the agent derives a limit for all
# its replicas from that of the pod.
memoryMax: ""

# How a pod learns its zone, so that the voters and the copies of each shard are in different zones:
#   none       not at all
#   podLabel   from its own label topology.kubernetes.io/zone, which Kubernetes sets from version 1.35 on
#   nodeLabel  from that label of its node; this adds a ClusterRole that may read nodes
zones: none
# Set this to false only to try the chart on too few nodes.
onePodPerNode: true

# The agent plans with the memory limit, so the chart requests that much unless you set requests.memory.
# A CPU limit would stall the agent, and the chains would drop its replicas.
resources:
  requests: {cpu: 250m}
  limits: {memory: 2Gi}
# Each replica needs 200 MB, and 2.5 times the size of its keys and values. Fixed; enlarge the claims themselves instead.
storage:
  size: 4Gi
  className: ""

# Longest time for a pod to hand over its data when you scale down. The last 90 seconds are reserved for the agent to
# leave. Other stops take seconds in a healthy cluster.
terminationGracePeriodSeconds: 3600
# Further options of `artillery agent`, such as ["--threads=2"].
extraArgs: []

# Set the three ids to null where the platform assigns them, as OpenShift does.
podSecurityContext:
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
podAnnotations: {}
nodeSelector: {}
tolerations: []
priorityClassName: ""
