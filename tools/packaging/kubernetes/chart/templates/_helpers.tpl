{{/* Also the selector, which cannot change. So it has no version. */}}
{{- define "artillery.labels" -}}
{app.kubernetes.io/name: artillery, app.kubernetes.io/instance: {{ quote .Release.Name }}}
{{- end }}

{{- define "artillery.cluster" -}}
{{ .Values.cluster | default .Release.Name }}
{{- end }}

{{/* `chains` is the older name of `shards`. values.yaml sets neither, so that checks.yaml can see a contradiction.
     Agents receive the number as `chains`, which older images know, too. */}}
{{- define "artillery.shards" -}}
{{ .Values.shards | default .Values.chains | default 1 | int }}
{{- end }}

{{- define "artillery.voters" -}}
{{ if .Values.etcd.endpoints }}0{{ else }}{{ .Values.voters }}{{ end }}
{{- end }}

{{- define "artillery.etcdPrefix" -}}
{{ if .Values.etcd.endpoints }}{{ .Values.etcd.prefix | default (printf "/artillery/%s/%s/" .Release.Namespace .Release.Name) }}{{ end }}
{{- end }}

{{/* Not empty if the views are in a table: in a root chain, or in etcd. */}}
{{- define "artillery.hasTable" -}}
{{ if or (gt (int (include "artillery.shards" .)) 1) .Values.etcd.endpoints }}yes{{ end }}
{{- end }}

{{/* An agent holds at most 16 replicas. */}}
{{- define "artillery.podsMin" -}}
{{ max (include "artillery.voters" .) .Values.copies (div (add (mul (include "artillery.shards" .) .Values.copies) 15) 16) }}
{{- end }}

{{/* Empty if one pod can run the cluster. */}}
{{- define "artillery.whyNotAlone" -}}
{{- if gt (int (include "artillery.shards" .)) 16 -}}
a pod holds at most 16 replicas, but shards is {{ include "artillery.shards" . }}
{{- else if gt (int .Values.replicasMin) 1 -}}
it has one copy, but replicasMin is {{ .Values.replicasMin }}
{{- end }}
{{- end }}

{{/* The settings that the data on the volumes depends on. Installed releases store them under these names. */}}
{{- define "artillery.fixed" -}}
{{ dict "cluster" (include "artillery.cluster" .) "chains" (include "artillery.shards" .)
        "etcd.prefix" (include "artillery.etcdPrefix" .) "engine" .Values.engine | toJson }}
{{- end }}

{{/* What both containers have. Nothing here depends on `pods`, so scaling restarts no pod. */}}
{{- define "artillery.container" -}}
image: {{ quote .Values.image }}
env:
  - {name: ARTILLERY_CLUSTER, value: {{ include "artillery.cluster" . | quote }}}
  - {name: ARTILLERY_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
  - {name: ARTILLERY_SOCKET, value: /run/artillery/agent.sock}
  - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
  - {name: NAMESPACE, value: {{ quote .Release.Namespace }}}
  - {name: VOTERS, value: {{ include "artillery.voters" . | quote }}}
  - {name: PODS_MIN, value: {{ include "artillery.podsMin" . | quote }}}
  - {name: HAS_TABLE, value: {{ include "artillery.hasTable" . | quote }}}
  - {name: GRACE_SECONDS, value: {{ int .Values.terminationGracePeriodSeconds | quote }}}
  {{- if .Values.restore }}
  - {name: CHAINS, value: {{ include "artillery.shards" . | quote }}}
  - {name: RESTORE_PARTS, value: {{ div (add (include "artillery.shards" .) 15) 16 | quote }}}
  {{- end }}
  - {name: ZONES, value: {{ .Values.zones }}}
  {{- if eq .Values.zones "podLabel" }}
  - {name: POD_ZONE, valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}}
  {{- else if eq .Values.zones "nodeLabel" }}
  - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
  {{- end }}
resources: {{ include "artillery.resources" . }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
terminationMessagePolicy: FallbackToLogsOnError
volumeMounts:
  - {name: state, mountPath: /var/lib/artillery}
  - {name: run, mountPath: /run/artillery}
  - {name: script, mountPath: /etc/artillery/script, readOnly: true}
  - {name: key, mountPath: /etc/artillery/key, readOnly: true}
  {{- if .Values.etcd.tlsSecret }}
  - {name: etcd, mountPath: /etc/artillery/etcd, readOnly: true}
  {{- end }}
{{- end }}
