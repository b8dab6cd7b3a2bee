{{- if (default dict .Values.backup).enabled }}
{{- $backup := .Values.backup -}}
{{- $upload := default dict $backup.upload -}}
{{- $name := print .Release.Name "-backup" -}}
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $name }}
  annotations:
    # The backup outlives the release.
    helm.sh/resource-policy: keep
spec:
  accessModes: [ReadWriteOnce]
  {{- with $backup.className }}
  storageClassName: {{ quote . }}
  {{- end }}
  resources:
    requests:
      storage: {{ default "50Gi" $backup.size }}
---
# The continuous backup. It waits until the job has switched the log of changes on. A restore runs in this pod, too.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
spec:
  replicas: 1
  # The directory takes one writer.
  strategy:
    type: Recreate
  selector:
    matchLabels:
      app: {{ $name }}
  template:
    metadata:
      labels:
        {{- merge (dict "app" $name) (default dict .Values.podLabels) | toYaml | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      {{- include "hexad.pod" . | nindent 6 }}
      containers:
        - name: backup
          {{- include "hexad.container" . | nindent 10 }}
          args:
            - trib
            - backup
            - --continuous
            - --max-age
            - {{ default "7d" $backup.maxAge | quote }}
            - --snapshot-every
            - {{ default "24h" $backup.snapshotEvery | quote }}
            {{- with $upload.address }}
            - --upload
            - {{ quote . }}
            - --key-file
            - /etc/hexad-upload/backup.key
            {{- end }}
            {{- if .Values.tls.secret }}
            - --tls
            - --cacert
            - /etc/hexad-tls/ca.crt
            - --cert
            - /etc/hexad-tls/tls.crt
            - --key
            - /etc/hexad-tls/tls.key
            {{- end }}
            - {{ .Release.Name }}-0.{{ .Release.Name }}:6379
            - /backup
          {{- with $backup.resources }}
          resources:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          env:
            - name: XDG_STATE_HOME
              value: /tmp
            {{- if .Values.auth.secret }}
            {{- include "hexad.secret" (list . "REDISCLI_AUTH" "password") | nindent 12 }}
            {{- end }}
            {{- if $upload.address }}
            - name: AWS_ENDPOINT_URL
              value: {{ default "" $upload.endpoint | quote }}
            - name: AWS_REGION
              value: {{ default "us-east-1" $upload.region | quote }}
            {{- range list "AWS_ACCESS_KEY_ID" "AWS_SECRET_ACCESS_KEY" }}
            - name: {{ . }}
              valueFrom:
                secretKeyRef:
                  name: {{ required "backup.upload.address needs backup.upload.secret" $upload.secret | quote }}
                  key: {{ . }}
                  optional: true
            {{- end }}
            {{- end }}
          volumeMounts:
            {{- if $upload.address }}
            - name: upload
              mountPath: /etc/hexad-upload
            {{- end }}
            - name: backup
              mountPath: /backup
            - name: tmp
              mountPath: /tmp
            {{- if .Values.tls.secret }}
            - name: tls
              mountPath: /etc/hexad-tls
            {{- end }}
      volumes:
        {{- if $upload.address }}
        - name: upload
          secret:
            secretName: {{ quote $upload.secret }}
        {{- end }}
        - name: backup
          persistentVolumeClaim:
            claimName: {{ $name }}
        - name: tmp
          emptyDir: {}
        {{- with .Values.tls.secret }}
        - name: tls
          secret:
            secretName: {{ quote . }}
        {{- end }}
{{- end }}
