{{- $options := list $ "scale" "--follow" "--when" (print "proc-title-template=" (include "hexad.title" .)) -}}
{{- if .Values.durable }}{{ $options = append $options "--durable" }}{{ end -}}
{{- $changes := default dict .Values.changes -}}
{{- if $changes.enabled -}}
  {{- $options = concat $options (list "--changes" "--max-age" (default "24h" $changes.maxAge) "--max-size" (default "1gb" $changes.maxSize)) -}}
{{- end -}}
{{- range .Values.keyGroups }}{{ $options = concat $options (list "--key-group" .) }}{{ end -}}
{{- with dig "source" "" (default dict .Values.standby) }}{{ $options = concat $options (list "--standby-of" .) }}{{ end -}}
{{- $spec := include "hexad.job" $options -}}
{{- $name := print .Release.Name "-scale" -}}
{{- if not .Values.plainManifests }}{{ $name = print $name "-" (print .Release.Revision $spec | sha256sum | trunc 8) }}{{ end -}}
{{- /* It is no hook: those after an installation may wait for ready pods, and a pod is ready when this job has made it a member. */ -}}
# Creates the cluster, adds new pods to it, and spreads each shard over machines. It removes no node that may still be running, and
# takes no step once "shrink" has asked for another shape.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}
  labels:
    app: {{ .Release.Name }}-scale
spec:
  {{- if .Values.plainManifests }}
  # A job cannot be changed, so it makes room for the next one.
  ttlSecondsAfterFinished: 60
  {{- end }}
  {{- $spec | nindent 2 }}
{{- if not .Values.plainManifests }}
{{- $mode := ternary "yes" (ternary "no" "converted" (empty .Values.formerSingleShard)) .Values.singleShard }}
{{- $shrink := list $ "shrink" "--before-update" "--require" (print "cluster-single-shard=" $mode) }}
{{- /*
After an upgrade whose hook has failed halfway, the job above still exists, and a rollback would not run it again. So the hook of a rollback
restores the shape. A hook after the rollback would not do, because Helm may first wait for the pods, and those that were removed from the
cluster are not ready.
*/}}
{{- range $hook := list (list "pre-upgrade" "shrink" $shrink) (list "pre-rollback" "rollback" (append $shrink "--reshape")) }}
---
# Moves slots, replicas and votes off the pods that go, and waits for all members, because a pod that is not ready does not hold up a
# rolling update. If that fails, Helm fails, and all pods stay.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $.Release.Name }}-{{ index $hook 1 }}
  annotations:
    helm.sh/hook: {{ first $hook }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  {{- include "hexad.job" (last $hook) | nindent 2 }}
{{- end }}
{{- end }}
