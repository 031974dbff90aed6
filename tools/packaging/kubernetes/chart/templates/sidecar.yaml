{{- $v := .Values }}
# The configuration of an agent without data, for the pods of programs that use the cluster.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-sidecar
  namespace: {{ quote .Release.Namespace }}
  labels: {{ include "artillery.labels" . }}
data:
  agent.toml: |
    cluster = {{ include "artillery.cluster" . | quote }}
    seed = ["{{ .Release.Name }}.{{ .Release.Namespace }}.svc:7946"]
    no-discovery = true
    expect = 0
    key = "/etc/artillery/key"
    {{- if include "artillery.hasTable" . }}
    chains = {{ include "artillery.shards" . }}
    {{- end }}
    {{- with $v.etcd.endpoints }}
    authority = {{ printf "etcd:%s" (join "," .) | quote }}
    authority-prefix = {{ include "artillery.etcdPrefix" $ | quote }}
    {{- end }}
    {{- if $v.etcd.tlsSecret }}
    authority-ca = "/etc/artillery/ca.crt"
    {{- if $v.etcd.clientCertificate }}
    authority-cert = "/etc/artillery/tls.crt"
    authority-key = "/etc/artillery/tls.key"
    {{- end }}
    {{- end }}
