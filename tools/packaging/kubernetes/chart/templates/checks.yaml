{{- /* Refuses values that do not fit together. values.schema.json checks each one alone. */}}
{{- $v := .Values }}
{{- if not $v.image }}
  {{- fail "image is not set, and there is no public one: build the Containerfile, and pass --set image=NAME:TAG" }}
{{- end }}
{{- if not (regexMatch "^[a-z]([-a-z0-9]{0,50}[a-z0-9])?$" .Release.Name) }}
  {{- fail (printf "the release name '%s' cannot name a service and its pods: use up to 52 small letters, digits and hyphens, and begin with a letter" .Release.Name) }}
{{- end }}
{{- if and $v.shards $v.chains (ne (int $v.shards) (int $v.chains)) }}
  {{- fail (printf "shards is %v, but its older name chains is %v: set only one of them, or give both the same number" $v.shards $v.chains) }}
{{- end }}
{{- if and (not (include "artillery.hasTable" .)) (ne (int $v.copies) (int $v.voters)) }}
  {{- fail (printf "one chain has as many copies as voters, but copies is %v and voters is %v: set both to 3, 5 or 7" $v.copies $v.voters) }}
{{- end }}
{{- if eq (int $v.pods) 1 }}
  {{- with include "artillery.whyNotAlone" . }}
    {{- fail (printf "one pod cannot run this cluster: %s. Raise pods" .) }}
  {{- end }}
{{- else if lt (int $v.pods) (int (include "artillery.voters" .)) }}
  {{- fail (printf "too few pods: %v voters need as many, but pods is %v. Raise pods, or set it to 1" $v.voters $v.pods) }}
{{- else if lt (int $v.pods) (int (include "artillery.podsMin" .)) }}
  {{- fail (printf "too few pods: %v shards with %v copies need %s, but pods is %v. A pod holds at most 16 replicas, and one of each shard. Raise pods, or install with fewer shards or copies" (include "artillery.shards" .) $v.copies (include "artillery.podsMin" .) $v.pods) }}
{{- end }}

{{- range $v.etcd.endpoints }}
  {{- if and (hasPrefix "https:" .) (not $v.etcd.tlsSecret) }}
    {{- fail (printf "the endpoint %s needs certificates: set etcd.tlsSecret to a Secret with ca.crt, tls.crt and tls.key" .) }}
  {{- else if and (hasPrefix "http:" .) $v.etcd.tlsSecret }}
    {{- fail (printf "etcd.tlsSecret is set, but the endpoint %s has no TLS: write https://" .) }}
  {{- end }}
{{- else }}
  {{- if or $v.etcd.tlsSecret $v.etcd.prefix }}
    {{- fail "etcd.tlsSecret or etcd.prefix is set, but etcd.endpoints is empty: name the members of etcd there" }}
  {{- end }}
{{- end }}

{{- if ge (int $v.replicasMin) (int $v.copies) }}
  {{- fail (printf "replicasMin is %v and copies is %v, so each restart of a pod would stop the writes: lower replicasMin" $v.replicasMin $v.copies) }}
{{- end }}
{{- range $v.extraArgs }}
  {{- if regexMatch "^--(shards|chains)([= ]|$)" . }}
    {{- fail (printf "extraArgs has %s, which the chart sets: remove it, and set the value shards instead" .) }}
  {{- else if regexMatch "^--(cluster|name|socket|dir|key|bind|http|replication-port|expect|copies|replicas-min|engine|memory-max|authority[-a-z]*)([= ]|$)" . }}
    {{- fail (printf "extraArgs has %s, which the chart sets: remove it, and see values.yaml" .) }}
  {{- else if eq . "--in-memory" }}
    {{- fail "extraArgs has --in-memory, but the chart relies on the data on the volumes: remove it" }}
  {{- end }}
{{- end }}

{{- /* `helm template` sees no cluster, and skips this. */}}
{{- $installed := lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name }}
{{- $fixed := include "artillery.fixed" . | fromJson }}
{{- $fixedBefore := dig "metadata" "annotations" "artillery/fixed" "{}" $installed | fromJson }}
{{- /* The chart 0.5 accepted --shards in extraArgs, and then recorded one chain. */}}
{{- range dig "spec" "template" "spec" "containers" list $installed }}
  {{- if eq .name "agent" }}
    {{- with int (include "artillery.option" (list .args "shards")) }}
      {{- $_ := set $fixedBefore "chains" (toString .) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- range $name, $was := $fixedBefore }}
  {{- if and (hasKey $fixed $name) (ne $was (get $fixed $name)) (not (and (eq $name "engine") (eq $was "memory"))) }}
    {{- fail (printf "%s cannot change from '%s' to '%s', since the data on the volumes depends on it: keep it, or restore a backup into a new release" (eq $name "chains" | ternary "shards" $name) $was (get $fixed $name)) }}
  {{- end }}
{{- end }}

{{- $podsBefore := int (dig "spec" "replicas" 0 $installed) }}
{{- if lt (int $v.pods) $podsBefore }}
  {{- $ready := int (dig "status" "readyReplicas" 0 $installed) }}
  {{- if lt $ready $podsBefore }}
    {{- fail (printf "cannot scale down: only %d of %d pods are ready, and a pod that is down hands over nothing. Repair it first. If it has never run, use 'kubectl scale statefulset/%s --replicas=%v', and retry" $ready $podsBefore .Release.Name $v.pods) }}
  {{- else if not (dig "metadata" "annotations" "artillery/sizes" "" $installed) }}
    {{- fail (printf "cannot scale down while upgrading from the chart 0.3: upgrade with pods=%d first" $podsBefore) }}
  {{- end }}
{{- end }}

{{- /* A release that already has such settings can still be upgraded. NOTES.txt warns of them. */}}
{{- with include "artillery.memoryProblem" . }}
  {{- $excess := float64 (include "artillery.memoryExcess" (include "artillery.memorySettings" $ | fromJson)) }}
  {{- $before := 0.0 }}
  {{- range dig "spec" "template" "spec" "containers" list $installed }}
    {{- if eq .name "agent" }}
      {{- $settings := dict "args" .args "resources" .resources "pods" ($podsBefore | default $v.pods) }}
      {{- $before = float64 (include "artillery.memoryExcess" $settings) }}
    {{- end }}
  {{- end }}
  {{- if gt $excess $before }}
    {{- fail . }}
  {{- end }}
{{- end }}
