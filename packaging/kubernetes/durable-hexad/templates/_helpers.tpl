{{- define "durable.secret" -}}
{{- default .Release.Name .Values.secret -}}
{{- end -}}

{{/* What follows the name of a pod in the DNS. */}}
{{- define "durable.domain" -}}
{{- .Release.Name }}-pods.{{ .Release.Namespace }}.svc
{{- end -}}

{{- define "durable.peers" -}}
{{- $names := list -}}
{{- range until (int .Values.pods) -}}
{{- $names = append $names (printf "%s-%d.%s" $.Release.Name . (include "durable.domain" $)) -}}
{{- end -}}
{{- join "," $names -}}
{{- end -}}

{{/* In megabytes. */}}
{{- define "durable.memory" -}}
{{- $total := mul (int (regexFind "^[0-9]+" .Values.memory)) (ternary 1024 1 (hasSuffix "Gi" .Values.memory)) -}}
{{- if lt $total 320 }}{{ fail "memory must be at least 320Mi." }}{{ end -}}
{{- $total -}}
{{- end -}}

{{/* The options that describe the whole cluster. The hooks commit them, and the pods report what differs. */}}
{{- define "durable.settings" -}}
- --secrets=/etc/hexad/secrets
- --container-memory={{ include "durable.memory" . }}mb
{{- range $flag, $value := dict "backup" .Values.backup.address "bucket-endpoint" .Values.backup.endpoint
      "bucket-region" .Values.backup.region }}
{{- with $value }}
- {{ printf "--%s=%s" $flag . | quote }}
{{- end }}
{{- end }}
{{- if .Values.tls.required }}
- --plain-port={{ ternary "on" "off" .Values.tls.plainPort }}
{{- end }}
{{- range $name, $role := merge (dict) (default dict .Values.users)
      (ternary (dict "monitor" "monitoring") dict .Values.serviceMonitor.enabled) }}
- --user={{ $name }}={{ $role }}
{{- end }}
{{- end -}}

{{/* What all containers have in common. */}}
{{- define "durable.container" -}}
image: {{ printf "%s:%s" .Values.image.repository .Values.image.tag | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]
{{- end -}}

{{/* What all pods have in common. The variables of a Service of the name hexad would look like options. */}}
{{- define "durable.pod" -}}
automountServiceAccountToken: false
enableServiceLinks: false
{{- range $field, $value := dict "securityContext" .Values.podSecurityContext "nodeSelector" .Values.nodeSelector
      "tolerations" .Values.tolerations "priorityClassName" .Values.priorityClassName }}
{{- with $value }}
{{ toYaml (dict $field .) }}
{{- end }}
{{- end }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- end -}}

{{- define "durable.volumes" -}}
- name: secrets
  secret:
    secretName: {{ include "durable.secret" . | quote }}
{{- end -}}

{{- define "durable.mounts" -}}
- name: secrets
  mountPath: /etc/hexad/secrets
  readOnly: true
{{- end -}}

{{- define "durable.smallResources" -}}
resources:
  requests: {cpu: 10m, memory: 64Mi}
  limits:
    memory: 256Mi
    {{- with .Values.cpu.limit }}
    cpu: {{ quote . }}
    {{- end }}
{{- end -}}
