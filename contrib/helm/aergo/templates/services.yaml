{{- if or (ne .Values.mode "network") .Values.gateway.enabled }}
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name | quote }}
  labels: {{- include "aergo.labels" . | nindent 4 }}
  {{- with .Values.service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- include "aergo.selector" . | nindent 4 }}
  {{- if ne .Values.mode "host" }}
  sessionAffinity: ClientIP # a transfer over HTTP is many requests to one daemon
  {{- end }}
  ports:
    {{- /* Each delegate has its own key, so one address for all would look like an impostor. */}}
    {{- if ne .Values.mode "network" }}
    - {name: peers, port: 7846, targetPort: peers, protocol: TCP}
    - {name: peers-quic, port: 7846, targetPort: peers-quic, protocol: UDP}
    {{- end }}
    {{- if .Values.gateway.enabled }}
    - {name: http, port: 7848, targetPort: http}
    {{- end }}
    {{- if .Values.postgres.enabled }}
    - {name: postgres, port: 5432, targetPort: postgres}
    {{- end }}
{{- end }}
---
# This Service gives each pod a name, and lets Prometheus find the status ports.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-peers
  labels: {{- include "aergo.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true # delegates become ready only by reaching each other
  selector: {{- include "aergo.selector" . | nindent 4 }}
  ports:
    - {name: peers, port: 7846, targetPort: peers}
    - {name: status, port: 7847, targetPort: status}
