{{/* Every object is named after the release, so that commands and addresses stay short. */}}
{{- define "aergo.selector" -}}
app.kubernetes.io/name: aergo
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "aergo.labels" -}}
{{ include "aergo.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{- define "aergo.replicas" -}}
{{ .Values.replicas | default (get (dict "host" 1 "stateless" 2 "network" 4) .Values.mode) | int }}
{{- end }}

{{/* aergo.check refuses values that contradict each other. values.schema.json checks each by itself. */}}
{{- define "aergo.check" -}}
{{- $v := .Values }}
{{- if not $v.image.repository }}
{{- fail "set image.repository to an image that you built from contrib/container/Containerfile" }}
{{- end }}
{{- if and (eq $v.mode "host") (gt (int $v.replicas) 1) }}
{{- fail "mode host has one daemon; for more, use mode stateless or network" }}
{{- end }}
{{- if and (eq $v.mode "stateless") (not (and $v.store.addresses $v.store.keysSecret)) }}
{{- fail "mode stateless needs store.addresses and store.keysSecret" }}
{{- end }}
{{- if and (ne $v.mode "stateless") (or $v.store.addresses $v.store.keysSecret) }}
{{- fail "store is for mode stateless" }}
{{- end }}
{{- if and $v.gateway.ingress.enabled (not (and $v.gateway.enabled $v.gateway.host)) }}
{{- fail "an Ingress needs gateway.enabled and gateway.host" }}
{{- end }}
{{- range list "root" "listen" "public" "status" "gateway" "postgres" "store" "stop_wait" }}
{{- if hasKey $v.settings . }}
{{- fail (printf "the chart sets settings.%s itself" .) }}
{{- end }}
{{- end }}
{{- if ne $v.mode "host" }}
{{- if or $v.postgres.enabled $v.settings.oidc_issuer $v.settings.ldap_url $v.settings.signin_url }}
{{- fail "Postgres clients and sign-in need mode host: each daemon has its own people and tokens" }}
{{- end }}
{{- end }}
{{- end }}

{{/* aergo.scheme is that of the daemon's HTTP ports. An Ingress adds TLS itself. */}}
{{- define "aergo.scheme" -}}
{{- $clear := and .Values.gateway.ingress.enabled (not .Values.settings.http_certificate) }}
{{- if hasKey .Values.settings "http_clear" }}{{ $clear = .Values.settings.http_clear }}{{ end }}
{{- if $clear }}HTTP{{ else }}HTTPS{{ end }}
{{- end }}

{{/* aergo.settings is daemon.toml. A JSON text, number or list of texts is valid TOML. */}}
{{- define "aergo.settings" -}}
{{- $all := dict "root" "/srv/root" "listen" (list "0.0.0.0:7846" "[::]:7846") "public" true "status" "0.0.0.0:7847" "log_format" "json" }}
{{- $_ := set $all "stop_wait" (printf "%ds" (int .Values.stopSeconds)) }}
{{- if eq (include "aergo.scheme" .) "HTTP" }}{{ $_ = set $all "http_clear" true }}{{ end }}
{{- with .Values.store.addresses }}{{ $_ = set $all "store" . }}{{ end }}
{{- if .Values.postgres.enabled }}{{ $_ = set $all "postgres" "0.0.0.0:5432" }}{{ end }}
{{- range $name, $value := .Values.settings }}{{ $_ = set $all $name $value }}{{ end }}
{{- if .Values.gateway.enabled }}
{{- $_ = set $all "gateway" "0.0.0.0:7848" }}
{{- $service := printf "%s.%s" .Release.Name .Release.Namespace }}
{{- $names := list .Values.gateway.host .Release.Name $service (print $service ".svc") "localhost" }}
{{- $_ = set $all "gateway_names" (concat (compact $names) (.Values.settings.gateway_names | default list)) }}
{{- end }}
{{- range $name, $value := $all }}
{{ $name }} = {{ toRawJson $value }}
{{- end }}
{{- end }}

{{/* aergo.container is what the daemon's container and the one that prepares it have in common. */}}
{{- define "aergo.container" -}}
{{- $mebibytes := mul (regexFind "[0-9]+" .Values.memory) (ternary 1024 1 (hasSuffix "Gi" .Values.memory)) -}}
image: {{ printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
command: [/aergo]
env:
  - {name: AERGO_HOME, value: /srv/home}
  - {name: AERGO_DAEMON_CONFIG, value: /etc/aergo/daemon.toml}
  - name: AERGO_IDENTITY
    {{- if eq .Values.mode "network" }}
    valueFrom: {fieldRef: {fieldPath: metadata.name}}
    {{- else }}
    value: {{ .Values.identity | quote }}
    {{- end }}
  - {name: GOMEMLIMIT, value: {{ div (mul $mebibytes 4) 5 }}MiB}
  {{- /* The image's own variables would override the file. */}}
  {{- range list "ROOT" "LISTEN" "PUBLIC" "LOG_FORMAT" "STATUS" }}
  - {name: AERGO_DAEMON_{{ . }}, value: ""}
  {{- end }}
  {{- range $name, $value := .Values.env }}
  - {name: {{ quote $name }}, value: {{ quote $value }}}
  {{- end }}
{{- with .Values.envSecrets }}
envFrom:
  {{- range . }}
  - secretRef: {name: {{ quote . }}}
  {{- end }}
{{- end }}
resources:
  requests: {cpu: {{ .Values.cpu | quote }}, memory: {{ .Values.memory }}}
  limits: {memory: {{ .Values.memory }}}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
terminationMessagePolicy: FallbackToLogsOnError
volumeMounts:
  - {name: data, mountPath: /srv}
  - {name: tmp, mountPath: /tmp}
  - {name: settings, mountPath: /etc/aergo, readOnly: true}
  {{- range $i, $name := .Values.secretFiles }}
  - {name: secret-{{ $i }}, mountPath: /etc/secrets/{{ $name }}, readOnly: true}
  {{- end }}
{{- end }}

{{/* aergo.pod is the pod template of all three modes. */}}
{{- define "aergo.pod" -}}
{{- $stateless := eq .Values.mode "stateless" -}}
{{- $scheme := include "aergo.scheme" . -}}
metadata:
  labels: {{- include "aergo.labels" . | nindent 4 }}
  annotations:
    checksum/settings: {{ include "aergo.settings" . | sha256sum | quote }} # a daemon reads them only at its start
    {{- with .Values.podAnnotations }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  automountServiceAccountToken: false
  enableServiceLinks: false # a Service named aergo-daemon would set variables that the daemon reads
  terminationGracePeriodSeconds: {{ add .Values.stopSeconds 15 }}
  securityContext:
    runAsNonRoot: true
    runAsUser: 65532
    runAsGroup: 65532
    fsGroup: 65532
    fsGroupChangePolicy: OnRootMismatch # Always would let the group read the keys, and aergo refuses such keys
    seccompProfile: {type: RuntimeDefault}
  {{- with .Values.image.pullSecrets }}
  imagePullSecrets:
    {{- range . }}
    - name: {{ quote . }}
    {{- end }}
  {{- end }}
  initContainers:
    - name: init
      {{- if $stateless }}
      args: [daemon, init, --key, /etc/keys/signing-key, --peer-key, /etc/keys/peer-key]
      {{- else }}
      args: [daemon, init]
      {{- end }}
      {{- include "aergo.container" . | nindent 6 }}
        {{- if $stateless }}
        - {name: keys, mountPath: /etc/keys, readOnly: true}
        {{- end }}
  containers:
    - name: aergo
      args: [daemon]
      ports:
        - {name: peers, containerPort: 7846, protocol: TCP}
        - {name: peers-quic, containerPort: 7846, protocol: UDP}
        - {name: status, containerPort: 7847}
        {{- if .Values.gateway.enabled }}
        - {name: http, containerPort: 7848}
        {{- end }}
        {{- if .Values.postgres.enabled }}
        - {name: postgres, containerPort: 5432}
        {{- end }}
      # Restarts follow /healthz: /readyz also fails while other delegates are down, which no restart helps.
      startupProbe:
        httpGet: {path: /healthz, port: status, scheme: {{ $scheme }}}
        periodSeconds: 2
        failureThreshold: {{ div .Values.startSeconds 2 }}
      livenessProbe:
        httpGet: {path: /healthz, port: status, scheme: {{ $scheme }}}
        timeoutSeconds: 5
        failureThreshold: 6
      readinessProbe:
        httpGet: {path: /readyz, port: status, scheme: {{ $scheme }}}
        periodSeconds: 5
        timeoutSeconds: 5
      {{- include "aergo.container" . | nindent 6 }}
  volumes:
    - {name: tmp, emptyDir: {}}
    - {name: settings, configMap: {name: {{ .Release.Name | quote }}}}
    {{- if $stateless }}
    - {name: data, emptyDir: {sizeLimit: {{ .Values.disk.size }}}}
    - {name: keys, secret: {secretName: {{ .Values.store.keysSecret | quote }}, defaultMode: 288}} # 0440
    {{- end }}
    {{- range $i, $name := .Values.secretFiles }}
    - {name: secret-{{ $i }}, secret: {secretName: {{ quote $name }}, defaultMode: 288}}
    {{- end }}
  {{- if ne .Values.mode "host" }}
  topologySpreadConstraints:
    - maxSkew: 1
      topologyKey: kubernetes.io/hostname
      whenUnsatisfiable: ScheduleAnyway
      labelSelector:
        matchLabels: {{- include "aergo.selector" . | nindent 10 }}
  {{- end }}
  {{- range $name := list "nodeSelector" "tolerations" "affinity" }}
  {{- with get $.Values $name }}
  {{ $name }}: {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- end }}
{{- end }}
