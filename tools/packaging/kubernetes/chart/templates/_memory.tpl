{{/* Bytes of a quantity of Kubernetes, such as 1.5Gi, 500M or 2e9. */}}
{{- define "artillery.bytes" -}}
{{- $unit := regexFind "[a-zA-Z]*$" (toString .) }}
{{- $factors := dict "" 1 "m" 1e-3 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 }}
{{- if or (not (hasKey $factors $unit)) (contains " " (toString .)) }}
  {{- fail (printf "invalid amount of memory '%v': expected a quantity of Kubernetes, such as 512Mi or 3Gi" .) }}
{{- end }}
{{- mulf (trimSuffix $unit (toString .)) (get $factors $unit) | int64 }}
{{- end }}

{{/* Bytes of a size as the agent reads it, such as 4096, 500MB or 1.5 GiB. All units are powers of 1,024.
     Returns 0 for other text, which the agent refuses itself. */}}
{{- define "artillery.agentBytes" -}}
{{- $text := upper . | replace "_" "" | nospace }}
{{- if regexMatch `^[0-9]+(\.[0-9]+)?([KMGT]I?)?B?$` $text }}
  {{- $unit := regexFind "[KMGT]" $text }}
  {{- include "artillery.bytes" (print (regexFind "^[0-9.]+" $text) $unit (empty $unit | ternary "" "i")) }}
{{- else }}0{{ end }}
{{- end }}

{{/* Takes a list of the agent's options and a name, or several as in a|b. Returns that option's number or bytes, or 0. */}}
{{- define "artillery.option" -}}
{{- $option := regexFind (printf `(?m)^--(%s)[=\n].*` (last .)) (join "\n" (first .)) }}
{{- include "artillery.agentBytes" (regexReplaceAll `^[-a-z]+[=\n]` $option "") }}
{{- end }}

{{/* The argument of artillery.memoryExcess for these values. */}}
{{- define "artillery.memorySettings" -}}
{{- $v := .Values }}
{{- $args := concat (list "--shards" (include "artillery.shards" .) "--copies" $v.copies) ($v.extraArgs | default list) }}
{{- if and (eq $v.engine "memory") $v.memoryMax }}
  {{- $args = concat $args (list "--memory-max" $v.memoryMax) }}
{{- end }}
{{- dict "args" $args "resources" $v.resources "pods" $v.pods | toJson }}
{{- end }}

{{/* MiB by which the explicit sizes in `args` exceed the limit in `resources`, or 0. The agent fits its defaults to
     the limit. */}}
{{- define "artillery.memoryExcess" -}}
{{- $set := dict "shards" (int64 (include "artillery.option" (list .args "shards|chains"))) }}
{{- range $name := list "copies" "memory-max" "engine-cache" "history-bytes-max" "state-memory-max" }}
  {{- $_ := set $set $name (int64 (include "artillery.option" (list $.args $name))) }}
{{- end }}
{{- $replicas := max 1 (div (add (mul $set.shards (min $set.copies .pods)) .pods -1) .pods) }}
{{- $perReplica := add (get $set "memory-max") (get $set "engine-cache") }}
{{- $sizes := add (mul $replicas $perReplica) (get $set "history-bytes-max") (get $set "state-memory-max") }}
{{- $limit := int64 (include "artillery.bytes" (((.resources).limits).memory | default 0)) }}
{{- if and $sizes $limit }}{{ max 0 (add 128 (div (sub $sizes $limit) 1048576)) }}{{ else }}0{{ end }}
{{- end }}

{{- define "artillery.memoryProblem" -}}
{{- with int (include "artillery.memoryExcess" (include "artillery.memorySettings" . | fromJson)) -}}
the memory settings exceed the pod's limit of {{ $.Values.resources.limits.memory }} by {{ . }} MiB. A pod needs memoryMax or --engine-cache for each of its replicas, the other sizes in extraArgs, and 128 MiB. Raise resources.limits.memory, or lower these settings. With an empty memoryMax, the agent follows the limit
{{- end }}
{{- end }}

{{/* The agent fills its memory limit. With a lower request, a node that runs short of memory would evict the pod. */}}
{{- define "artillery.resources" -}}
{{- $resources := deepCopy (.Values.resources | default dict) }}
{{- with ($resources.limits).memory }}
  {{- $_ := set $resources "requests" (merge ($resources.requests | default dict) (dict "memory" .)) }}
{{- end }}
{{- toJson $resources }}
{{- end }}

{{/* Only a warning, since `helm upgrade --reuse-values` keeps the lower request of the charts up to 0.4. */}}
{{- define "artillery.requestProblem" -}}
{{- $resources := include "artillery.resources" . | fromJson }}
{{- $limit := ($resources.limits).memory }}
{{- $request := ($resources.requests).memory }}
{{- if and (eq .Values.engine "memory") .Values.memoryMax }}
{{- else if not $limit -}}
the agent plans with all memory of its node, so Kubernetes may evict the pod. Set resources.limits.memory
{{- else if lt (int64 (include "artillery.bytes" $request)) (int64 (include "artillery.bytes" $limit)) -}}
the agent plans with the limit of {{ $limit }}, but the pod requests only {{ $request }}, so Kubernetes may evict it. Set resources.requests.memory to {{ $limit }}
{{- end }}
{{- end }}
