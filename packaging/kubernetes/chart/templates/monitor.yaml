{{- if .Values.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ quote .Release.Name }}
  labels:
    {{- merge (dict) .Values.serviceMonitor.labels (dict "app" .Release.Name) | toYaml | nindent 4 }}
spec:
  selector:
    matchLabels:
      app: {{ quote .Release.Name }}
  endpoints:
    - port: metrics
      path: /metrics
      interval: {{ .Values.serviceMonitor.interval }}
      {{- if .Values.auth.secret }}
      {{- with .Values.tls.secret }}
      scheme: https
      tlsConfig:
        serverName: {{ default (printf "%s-client.%s.svc" $.Release.Name $.Release.Namespace) $.Values.serviceMonitor.serverName | quote }}
        ca:
          secret:
            name: {{ quote . }}
            key: ca.crt
      {{- end }}
      basicAuth:
        username:
          name: {{ .Release.Name }}-monitor
          key: username
        password:
          name: {{ quote .Values.auth.secret }}
          key: monitor-password
---
# The Prometheus Operator reads the name of a user from a Secret, too.
apiVersion: v1
kind: Secret
metadata:
  name: {{ .Release.Name }}-monitor
stringData:
  username: monitor
      {{- end }}
{{- end }}
