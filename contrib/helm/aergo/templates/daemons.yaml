apiVersion: apps/v1
kind: {{ eq .Values.mode "stateless" | ternary "Deployment" "StatefulSet" }}
metadata:
  name: {{ .Release.Name | quote }}
  labels: {{- include "aergo.labels" . | nindent 4 }}
spec:
  replicas: {{ include "aergo.replicas" . }}
  selector:
    matchLabels: {{- include "aergo.selector" . | nindent 6 }}
  template: {{- include "aergo.pod" . | nindent 4 }}
  {{- if eq .Values.mode "stateless" }}
  strategy:
    rollingUpdate: {maxUnavailable: 0, maxSurge: 1}
  {{- else }}
  serviceName: {{ .Release.Name }}-peers
  podManagementPolicy: Parallel # a delegate is not ready before most others have started
  {{- if eq .Values.mode "network" }}
  minReadySeconds: 10 # to catch up, before an update stops the next
  {{- end }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.disk.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.disk.size }}}
  {{- end }}
{{- if gt (int (include "aergo.replicas" .)) 1 }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name | quote }}
  labels: {{- include "aergo.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "aergo.selector" . | nindent 6 }}
{{- end }}
