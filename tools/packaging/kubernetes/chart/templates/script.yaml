apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ quote .Release.Name }}
  namespace: {{ quote .Release.Namespace }}
  labels: {{ include "artillery.labels" . }}
data:
  {{- (.Files.Glob "scripts/*").AsConfig | nindent 2 }}
  {{- if eq (int .Values.pods) 1 }}
  one-pod: "yes"
  {{- end }}
