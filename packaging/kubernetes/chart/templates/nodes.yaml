{{- include "hexad.check" . -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ print .Release.Name (ternary "-config" "" .Values.plainManifests) | quote }}
data:
  hexad.conf: |
    {{- include "hexad.config" . | nindent 4 }}
  {{- if not .Values.plainManifests }}
  # For the hooks of the next revision.
  pods: {{ include "hexad.pods" . | quote }}
  {{- end }}
---
{{- with include "hexad.warning" . }}
# {{ . }}
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ quote .Release.Name }}
spec:
  serviceName: {{ quote .Release.Name }}
  replicas: {{ include "hexad.pods" . }}
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app: {{ quote .Release.Name }}
  template:
    {{- include "hexad.template" (set (omit . "title") "title" (include "hexad.title" .)) | nindent 4 }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.storage.size }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ quote .Release.Name }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app: {{ quote .Release.Name }}
