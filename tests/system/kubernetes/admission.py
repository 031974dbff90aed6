"""The API server accepts the chart's variants, and Pod Security `restricted` accepts their pods."""

import pathlib

import yaml

from control_plane import ETCD
from pods import CHART, Failure, require, wait_until

VARIANTS = {
    "one": "pods=1,chains=16,restore=true",
    "three": "pods=3",
    "spares": "pods=100,copies=5,voters=5,onePodPerNode=false",
    "root": "pods=100,chains=100,voters=5,zones=podLabel,engine=rocksdb",
    "etcd": f"pods=12,chains=12,zones=nodeLabel,etcd.endpoints={{{ETCD}}},etcd.tlsSecret=etcd",
    "one-chain-etcd": f"etcd.endpoints={{{ETCD}}},etcd.tlsSecret=etcd,etcd.clientCertificate=false",
    "assigned-ids": "podSecurityContext.runAsUser=null,podSecurityContext.runAsGroup=null,"
                    "podSecurityContext.fsGroup=null",
    "n" * 52: "imagePullSecrets[0].name=pull,nodeSelector.disk=fast,tolerations[0].operator=Exists,podAnnotations.a=1,"
              "priorityClassName=system-cluster-critical,storage.className=fast,extraArgs={--threads=2}",
}


def try_pod(namespace, stateful_set):
    """Pod Security checks only pods. So this submits one, as the StatefulSet would."""
    template = stateful_set["spec"]["template"]
    claim = {"name": "state", "persistentVolumeClaim": {"claimName": "state"}}
    pod = {"metadata": {**template["metadata"], "name": f"{stateful_set['metadata']['name']}-99"},
           "spec": {**template["spec"], "volumes": [*template["spec"]["volumes"], claim]}}
    namespace.ask("POST", "pods?dryRun=All&fieldValidation=Strict", pod)


def play(plane):
    namespace = plane.add_namespace("admission")
    for name, values in VARIANTS.items():
        text = namespace.helm("template", name, CHART, f"--set=image=artillery:test,{values}")
        namespace.kubectl("create", "--dry-run=server", "--validate=strict", "--warnings-as-errors", "-f-", text=text)
        objects = {each["kind"]: each for each in yaml.safe_load_all(text)}
        namespace.ask("POST", "serviceaccounts", objects["ServiceAccount"])
        try_pod(namespace, objects["StatefulSet"])
    print(f"the objects and pods of {len(VARIANTS)} variants are accepted")

    wait_until("the default account exists", lambda: namespace.ask("GET", "serviceaccounts/default", accepted=(404,)))
    try:
        try_pod(namespace, yaml.safe_load(pathlib.Path(__file__).with_name("unrestricted.yaml").read_text()))
    except Failure as refusal:
        require("violates PodSecurity" in str(refusal), f"unrestricted.yaml is refused for another reason: {refusal}")
        print("the pod of unrestricted.yaml is refused")
    else:
        raise Failure("the namespace accepts a pod that runs as root")
