{{- if and (ne .Values.service.type "ClusterIP") (not (hasKey .Values.tls "required")) }}
  {{- fail "This service.type opens port 6379 to other networks. Set tls.required to true, or to false to send passwords in the clear." }}
{{- end -}}
# For clients. Each pod that is ready serves all commands.
apiVersion: v1
kind: Service
metadata:
  name: {{ quote .Release.Name }}
  {{- with .Values.service.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  {{- with .Values.service.loadBalancerSourceRanges }}
  loadBalancerSourceRanges:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  selector:
    app: {{ quote .Release.Name }}
  ports:
    - name: redis
      port: 6379
    {{- if or .Values.tls.plainPort (not .Values.tls.required) }}
    - name: {{ ternary "tls" "plain" (not .Values.tls.required) }}
      port: 6378
    {{- end }}
---
# Gives each pod its name. Pods look for each other before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-pods
  labels:
    app: {{ quote .Release.Name }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app: {{ quote .Release.Name }}
  ports:
    - name: metrics
      port: 9121
    # A strict mesh passes only the ports that a Service lists.
    {{- range $name, $port := dict "other" 6378 "redis" 6379 "node" 6380 "service" 16379 "bus" 16380 "sentinel" 26379 }}
    - name: tcp-{{ $name }}
      port: {{ $port }}
    {{- end }}
