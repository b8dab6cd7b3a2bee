{{- if not .Values.plainManifests -}}
# The new program checks the new configuration and users. It reads an annotation, because the ConfigMap changes only after the hooks.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .Release.Name }}-check
  annotations:
    helm.sh/hook: pre-install,pre-upgrade,pre-rollback
    helm.sh/hook-weight: "-1"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 0
  template:
    metadata:
      {{- include "hexad.jobMetadata" (list . (dict "hexad.conf" (include "hexad.config" .))) | nindent 6 }}
    spec:
      {{- include "hexad.pod" . | nindent 6 }}
      restartPolicy: Never
      containers:
        - name: check
          {{- include "hexad.container" . | nindent 10 }}
          {{- include "hexad.server" (list (set (omit . "title") "title" "{title}") (list "server" "--check-config")) | nindent 10 }}
          {{- include "hexad.jobResources" . | nindent 10 }}
          volumeMounts:
            - name: config
              mountPath: /etc/hexad
      volumes:
        - name: config
          downwardAPI:
            items:
              - path: hexad.conf
                fieldRef:
                  fieldPath: metadata.annotations['hexad.conf']
{{- end }}
