{{- include "aergo.check" . -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name | quote }}
  labels: {{- include "aergo.labels" . | nindent 4 }}
data:
  daemon.toml: |
    {{- include "aergo.settings" . | trim | nindent 4 }}
