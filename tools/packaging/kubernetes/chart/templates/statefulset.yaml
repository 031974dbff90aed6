{{- $v := .Values }}
{{- $labels := include "artillery.labels" . }}
{{- $voters := int (include "artillery.voters" .) }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ quote .Release.Name }}
  namespace: {{ quote .Release.Namespace }}
  labels: {{ $labels }}
  annotations:
    artillery/fixed: {{ include "artillery.fixed" . | quote }}
    # scripts/queries.sh reads these numbers in this order.
    artillery/sizes: copies={{ $v.copies }} voters={{ $voters }} podsMin={{ include "artillery.podsMin" . }} mayBeAlone={{ if include "artillery.whyNotAlone" . }}0{{ else }}1{{ end }}
spec:
  serviceName: {{ quote .Release.Name }}
  replicas: {{ $v.pods }}
  podManagementPolicy: Parallel  # a pod is ready only after others have started
  selector: {matchLabels: {{ $labels }}}
  template:
    metadata:
      labels: {{ $labels }}
      annotations:
        artillery/script: {{ (.Files.Glob "scripts/*").AsConfig | sha256sum | quote }}
        kubectl.kubernetes.io/default-container: agent
        {{- range $name, $value := $v.podAnnotations }}
        {{ quote $name }}: {{ quote $value }}
        {{- end }}
    spec:
      serviceAccountName: {{ quote .Release.Name }}
      enableServiceLinks: false  # their variables could begin with ARTILLERY_
      terminationGracePeriodSeconds: {{ int $v.terminationGracePeriodSeconds }}
      securityContext:
        {{- $restricted := dict "runAsNonRoot" true "seccompProfile" (dict "type" "RuntimeDefault") "fsGroupChangePolicy" "OnRootMismatch" }}
        {{- mergeOverwrite $restricted ($v.podSecurityContext | default dict) | toYaml | nindent 8 }}
      {{- range $name := list "imagePullSecrets" "nodeSelector" "tolerations" "priorityClassName" }}
      {{- with get $v $name }}
      {{ $name }}: {{ toJson . }}
      {{- end }}
      {{- end }}
      {{- if $v.onePodPerNode }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {{ $labels }}}}
      {{- end }}
      # Only a preference: a pod must be able to return to its volume, whatever has happened in other zones.
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {{ $labels }}}
      initContainers:
        - name: prepare
          command: [bash, /etc/artillery/script/pod.sh, prepare]
          {{- include "artillery.container" . | nindent 10 }}
      containers:
        - name: agent
          command: [bash, /etc/artillery/script/pod.sh, run]
          args:
            - --seed={{ .Release.Name }}.{{ .Release.Namespace }}.svc:7946
            - --no-discovery
            - --replication-port=7947
            - --dir=/var/lib/artillery
            - --key=/etc/artillery/key/key
            - --expect={{ $voters | default $v.copies }}
            {{- if gt (int $v.replicasMin) 1 }}
            - --replicas-min={{ $v.replicasMin }}
            {{- end }}
            {{- if include "artillery.hasTable" . }}
            - --chains={{ include "artillery.shards" . }}
            - --copies={{ $v.copies }}
            {{- end }}
            {{- if ne $v.engine "memory" }}
            - --engine={{ $v.engine }}
            {{- else if $v.memoryMax }}
            - --memory-max={{ $v.memoryMax }}
            {{- end }}
            {{- with $v.etcd.endpoints }}
            - {{ printf "--authority=etcd:%s" (join "," .) | quote }}
            - {{ printf "--authority-prefix=%s" (include "artillery.etcdPrefix" $) | quote }}
            {{- end }}
            {{- if $v.etcd.tlsSecret }}
            - --authority-ca=/etc/artillery/etcd/ca.crt
            {{- if $v.etcd.clientCertificate }}
            - --authority-cert=/etc/artillery/etcd/tls.crt
            - --authority-key=/etc/artillery/etcd/tls.key
            {{- end }}
            {{- end }}
            {{- range $v.extraArgs }}
            - {{ quote . }}
            {{- end }}
          ports:
            - {name: http, containerPort: 7980}
          readinessProbe:
            httpGet: {path: /readyz/node, port: http}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 3
          livenessProbe:
            httpGet: {path: /healthz, port: http}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 6
            terminationGracePeriodSeconds: 5  # a hung agent ignores SIGTERM, and the pod's period is long
          lifecycle:
            preStop: {exec: {command: [bash, /etc/artillery/script/pod.sh, stop]}}
          {{- include "artillery.container" . | nindent 10 }}
      volumes:
        - {name: run, emptyDir: {medium: Memory, sizeLimit: 1Mi}}
        - {name: script, configMap: {name: {{ quote .Release.Name }}}}
        # Mode 0440: the files belong to root, and to the group of fsGroup.
        - {name: key, secret: {secretName: {{ quote $v.keySecret }}, defaultMode: 288}}
        {{- with $v.etcd.tlsSecret }}
        - {name: etcd, secret: {secretName: {{ quote . }}, defaultMode: 288}}
        {{- end }}
  volumeClaimTemplates:
    - metadata: {name: state}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: {{ $v.storage.size }}}}
        {{- with $v.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
