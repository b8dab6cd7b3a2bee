{{- if .Values.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ quote .Release.Name }}
  labels:
    {{- merge (dict) (default dict .Values.serviceMonitor.labels) (dict "app" .Release.Name) | toYaml | nindent 4 }}
spec:
  selector:
    matchLabels:
      app: {{ quote .Release.Name }}
  endpoints:
    - port: metrics
      path: /metrics
      interval: {{ .Values.serviceMonitor.interval }}
      {{- if .Values.tls.required }}
      # Prometheus connects by IP address, and so gets a certificate of the cluster's own authority.
      scheme: https
      tlsConfig:
        ca:
          secret:
            name: {{ include "durable.secret" . | quote }}
            key: ca.crt
      {{- end }}
      basicAuth:
        username:
          name: {{ .Release.Name }}-monitor
          key: username
        password:
          name: {{ include "durable.secret" . | quote }}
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
