{{/* The specification of a job that runs "hexad trib" with the names of all pods: (list $ COMMAND OPTION…). */}}
{{- define "hexad.job" -}}
{{- $options := rest . -}}
{{- with first . -}}
# The command itself waits and tries again. A second pod is for one that was evicted.
backoffLimit: 1
template:
  metadata:
    {{- include "hexad.jobMetadata" (list . dict) | nindent 4 }}
  spec:
    {{- include "hexad.pod" . | nindent 4 }}
    restartPolicy: Never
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
          - --uptime
          - {{ include "hexad.uptime" . | quote }}
          {{- if include "hexad.managed" . }}
          - --spare-nodes
          - {{ include "hexad.spares" . | quote }}
          - --delay
          - {{ dig "delay" "10m" .Values.manager | quote }}
          {{- end }}
          {{- if .Values.allowEviction }}
          - --allow-eviction
          {{- end }}
          {{- if .Values.acceptGap }}
          - --accept-gap
          {{- end }}
          {{- if .Values.tls.secret }}
          {{- include "hexad.tlsArguments" . | nindent 10 }}
          {{- end }}
          {{- $name := .Release.Name }}
          {{- range until (int (include "hexad.pods" .)) }}
          - {{ $name }}-{{ . }}.{{ $name }}:6379
          {{- end }}
        {{- include "hexad.jobResources" . | nindent 8 }}
        {{- $isHook := has "--before-update" $options }}
        {{- if or .Values.auth.secret $isHook }}
        env:
          {{- if .Values.auth.secret }}
          {{- include "hexad.secret" (list . "REDISCLI_AUTH" "password") | nindent 10 }}
          {{- end }}
          {{- if $isHook }}
          - name: HEXAD_FORMER_NODES
            valueFrom:
              configMapKeyRef:
                name: {{ quote .Release.Name }}
                key: pods
                optional: true
          {{- end }}
        {{- end }}
    {{- with .Values.tls.secret }}
        volumeMounts:
          - name: tls
            mountPath: /etc/hexad-tls
    volumes:
      - name: tls
        secret:
          secretName: {{ quote . }}
    {{- end }}
{{- end -}}
{{- end -}}

{{/* The labels and annotations of a job's pod: (list $ ANNOTATIONS). */}}
{{- define "hexad.jobMetadata" -}}
{{- $root := first . -}}
labels:
  {{- merge (dict "app" (printf "%s-job" $root.Release.Name)) (default dict $root.Values.podLabels) | toYaml | nindent 2 }}
{{- with merge (last .) (default dict $root.Values.podAnnotations) }}
annotations:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end -}}

{{- define "hexad.tlsArguments" -}}
- --tls
- --cacert
- /etc/hexad-tls/ca.crt
- --cert
- /etc/hexad-tls/tls.crt
- --key
- /etc/hexad-tls/tls.key
{{- end -}}

{{- define "hexad.jobResources" -}}
resources:
  requests:
    cpu: 50m
    memory: 64Mi
  limits:
    memory: 512Mi
{{- end -}}
