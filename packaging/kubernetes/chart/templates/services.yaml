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
      targetPort: {{ ternary "primary" "redis" .Values.singleShard }}
    {{- if .Values.singleShard }}
    - name: sentinel
      port: 26379
      targetPort: sentinel
    {{- end }}
