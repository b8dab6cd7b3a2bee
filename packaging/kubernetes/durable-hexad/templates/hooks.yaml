{{- range $when := list "pre" "post" }}
---
{{- if eq $when "pre" }}
# Drains the pods that the change removes, and waits until an update is safe.
{{- else }}
# Gives the cluster the new settings.
{{- end }}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $.Release.Name }}-{{ $when }}-upgrade
  annotations:
    helm.sh/hook: {{ $when }}-upgrade,{{ $when }}-rollback
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  backoffLimit: 0
  ttlSecondsAfterFinished: 3600
  template:
    metadata:
      labels:
        {{- merge (dict "app" (printf "%s-apply" $.Release.Name)) (default dict $.Values.podLabels) | toYaml | nindent 8 }}
      {{- with $.Values.podAnnotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      {{- include "durable.pod" $ | nindent 6 }}
      restartPolicy: Never
      containers:
        - name: apply
          {{- include "durable.container" $ | nindent 10 }}
          {{- include "durable.smallResources" $ | nindent 10 }}
          env:
            - name: HEXAD_HELM_RELEASE
              value: {{ printf "%s/%s" $.Release.Namespace $.Release.Name | quote }}
          args:
            - apply
            - --peers={{ include "durable.peers" $ }}
            - --wait={{ int $.Values.patienceSeconds }}
            {{- range $.Values.hookFlags }}
            - {{ quote . }}
            {{- end }}
            {{- include "durable.settings" $ | nindent 12 }}
            {{- if eq $when "pre" }}
            - --before-update
            - --former-peers=/etc/hexad/peers/peers
            {{- end }}
          volumeMounts:
            {{- include "durable.mounts" $ | nindent 12 }}
            - name: tmp
              mountPath: /tmp
            - name: peers
              mountPath: /etc/hexad/peers
              readOnly: true
      volumes:
        {{- include "durable.volumes" $ | nindent 8 }}
        - name: tmp
          emptyDir: {}
        # Before the change, it still has the former list. Argo CD runs this hook before the first installation too.
        - name: peers
          configMap:
            name: {{ $.Release.Name }}-peers
            optional: true
{{- end }}
