{{- $options := list $ "scale" "--when" (print "proc-title-template=" (include "hexad.title" .)) -}}
{{- if .Values.durable }}{{ $options = append $options "--durable" }}{{ end -}}
{{- $spec := include "hexad.job" $options -}}
{{- /* It is no hook: those after an installation may wait for ready pods, and a pod is ready when this job has made it a member. */ -}}
# Creates the cluster, adds new pods to it, and spreads each shard over machines. It removes no node that may still be running.
apiVersion: batch/v1
kind: Job
metadata:
  {{- if .Values.plainManifests }}
  name: {{ .Release.Name }}-scale
  {{- else }}
  name: {{ .Release.Name }}-scale-{{ print .Release.Revision $spec | sha256sum | trunc 8 }}
  {{- end }}
  labels:
    app: {{ .Release.Name }}-scale
spec:
  {{- if .Values.plainManifests }}
  # A job cannot be changed, so it makes room for the next one.
  ttlSecondsAfterFinished: 60
  {{- end }}
  {{- $spec | nindent 2 }}
{{- if not .Values.plainManifests }}
---
# Moves slots, replicas and votes off the pods that go. If that fails, the upgrade fails, and all pods stay.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .Release.Name }}-shrink
  annotations:
    helm.sh/hook: pre-upgrade,pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  {{- include "hexad.job" (list $ "shrink") | nindent 2 }}
{{- end }}
