{{/*
The specification of a job that runs "hexad trib" with the names of all pods: (list $ COMMAND OPTION…). Before "shrink", the new program checks
the new configuration. That is in an annotation, because the ConfigMap changes only after the hook.
*/}}
{{- define "hexad.job" -}}
{{- $options := rest . -}}
{{- $isHook := eq (first $options) "shrink" -}}
{{- with first . -}}
{{- $annotations := merge (dict) (default dict .Values.podAnnotations) -}}
{{- if $isHook }}{{ $annotations = set $annotations "hexad.conf" (include "hexad.config" .) }}{{ end -}}
# The command itself waits and tries again. A second pod is for one that was evicted.
backoffLimit: 1
template:
  metadata:
    labels:
      {{- merge (dict "app" (printf "%s-job" .Release.Name)) (default dict .Values.podLabels) | toYaml | nindent 6 }}
    {{- with $annotations }}
    annotations:
      {{- toYaml . | nindent 6 }}
    {{- end }}
  spec:
    {{- include "hexad.pod" . | nindent 4 }}
    restartPolicy: Never
    {{- if $isHook }}
    initContainers:
      - name: check-config
        {{- include "hexad.container" . | nindent 8 }}
        {{- include "hexad.server" (list (set (omit . "title") "title" "{title}") (list "server" "--check-config")) | nindent 8 }}
        {{- include "hexad.jobResources" . | nindent 8 }}
        volumeMounts:
          - name: config
            mountPath: /etc/hexad
    {{- end }}
    containers:
      - name: {{ first $options }}
        {{- include "hexad.container" . | nindent 8 }}
        args:
          - trib
          {{- range $options }}
          - {{ quote . }}
          {{- end }}
          - --replicas
          - {{ int .Values.replicas | quote }}
          - --patience
          - {{ int .Values.patienceSeconds | quote }}
          {{- if .Values.allowEviction }}
          - --allow-eviction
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
          {{- $name := .Release.Name }}
          {{- range until (int (include "hexad.pods" .)) }}
          - {{ $name }}-{{ . }}.{{ $name }}:6379
          {{- end }}
        {{- include "hexad.jobResources" . | nindent 8 }}
        {{- if .Values.auth.secret }}
        env:
          {{- include "hexad.secret" (list . "REDISCLI_AUTH" "password") | nindent 10 }}
        {{- end }}
        {{- if .Values.tls.secret }}
        volumeMounts:
          - name: tls
            mountPath: /etc/hexad-tls
        {{- end }}
    {{- if or $isHook .Values.tls.secret }}
    volumes:
    {{- end }}
      {{- if $isHook }}
      - name: config
        downwardAPI:
          items:
            - path: hexad.conf
              fieldRef:
                fieldPath: metadata.annotations['hexad.conf']
      {{- end }}
      {{- with .Values.tls.secret }}
      - name: tls
        secret:
          secretName: {{ quote . }}
      {{- end }}
{{- end -}}
{{- end -}}

{{- define "hexad.jobResources" -}}
resources:
  requests:
    cpu: 50m
    memory: 64Mi
  limits:
    memory: 512Mi
{{- end -}}
