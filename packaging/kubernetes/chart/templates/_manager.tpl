{{- define "hexad.managed" -}}
{{ if dig "enabled" false (default dict .Values.manager) }}yes{{ end }}
{{- end -}}

{{/* The number of pods without data. */}}
{{- define "hexad.spares" -}}
{{ if include "hexad.managed" . }}{{ dig "spares" 1 .Values.manager | int }}{{ else }}0{{ end }}
{{- end -}}

{{/* Each pod has a manager. Only the one beside the primary of slot 0 acts. */}}
{{- define "hexad.managerContainer" -}}
- name: manager
  {{- include "hexad.container" . | nindent 2 }}
  args:
    - trib
    - manage
    {{- if .Values.tls.secret }}
    {{- include "hexad.tlsArguments" . | nindent 4 }}
    {{- end }}
    - 127.0.0.1:6379
    - run
  {{- include "hexad.jobResources" . | nindent 2 }}
  {{- if .Values.auth.secret }}
  env:
    {{- include "hexad.secret" (list . "REDISCLI_AUTH" "password") | nindent 4 }}
  {{- end }}
  {{- if .Values.tls.secret }}
  volumeMounts:
    - name: tls
      mountPath: /etc/hexad-tls
  {{- end }}
{{- end -}}
