# Gives each pod its name. Nodes look for each other before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ quote .Release.Name }}
  labels:
    app: {{ quote .Release.Name }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app: {{ quote .Release.Name }}
  ports:
    - name: redis
      port: 6379
    - name: bus
      port: 16379
    - name: metrics
      port: 9121
---
# For clients: it leads to the nodes that are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-client
spec:
  selector:
    app: {{ quote .Release.Name }}
  ports:
    - name: redis
      port: 6379
      targetPort: {{ ternary "redis" "primary" (empty (include "hexad.standalone" .)) }}
    {{- if .Values.singleShard }}
    - name: sentinel
      port: 26379
      targetPort: sentinel
    {{- end }}
{{- if include "hexad.oneServer" . }}
{{- $service := default dict (default dict .Values.oneServer).service }}
---
# For any client: each node is a standalone server here. No reply sends a client to a pod, so it also works from outside and behind NAT.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-server
  {{- with $service.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ default "ClusterIP" $service.type }}
  {{- range $field := list "externalTrafficPolicy" "loadBalancerSourceRanges" }}
  {{- with get $service $field }}
  {{- toYaml (dict $field .) | nindent 2 }}
  {{- end }}
  {{- end }}
  selector:
    app: {{ quote .Release.Name }}
  ports:
    - name: redis
      port: 6379
      targetPort: primary
      {{- with $service.nodePort }}
      nodePort: {{ int . }}
      {{- end }}
{{- end }}
