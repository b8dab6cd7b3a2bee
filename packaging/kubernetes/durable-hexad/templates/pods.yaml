{{- $name := .Release.Name }}
{{- $tls := .Values.tls }}
{{- if and .Values.cache (hasPrefix "s3:" .Values.backup.address) }}{{ fail "A cache cannot have a backup." }}{{ end }}
{{- if and .Values.cache .Values.standby }}{{ fail "A cache cannot be a standby." }}{{ end }}
{{- if and .Values.backup.existing (not .Values.backup.address) }}{{ fail "backup.existing needs backup.address." }}{{ end }}
{{- range list "default" "hexad" }}
{{- if hasKey (default dict $.Values.users) . }}{{ fail (printf "The user %s is built in. Choose another name." .) }}{{ end }}
{{- end }}
{{- if and $tls.plainPort (not $tls.required) }}{{ fail "tls.plainPort needs tls.required. Without it, port 6379 has no TLS." }}{{ end }}
{{- if and $tls.privateAuthority (not $tls.secret) }}{{ fail "tls.privateAuthority needs tls.secret." }}{{ end }}
{{- if not (regexMatch "^[a-z]([a-z0-9-]{0,43}[a-z0-9])?$" $name) }}
{{- fail "The name of the release must begin with a letter, and have up to 45 letters, digits and hyphens." }}
{{- end -}}
# A file, so that growing restarts no pod.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-peers
data:
  peers: {{ include "durable.peers" . | quote }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ quote $name }}
  labels:
    app: {{ quote $name }}
spec:
  serviceName: {{ $name }}-pods
  replicas: {{ int .Values.pods }}
  # No pod is ready before a majority runs.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app: {{ quote $name }}
  template:
    metadata:
      labels:
        {{- merge (dict "app" $name) (default dict .Values.podLabels) | toYaml | nindent 8 }}
      annotations:
        {{- merge (dict "kubectl.kubernetes.io/default-container" "hexad") (default dict .Values.podAnnotations) | toYaml | nindent 8 }}
    spec:
      {{- include "durable.pod" . | nindent 6 }}
      terminationGracePeriodSeconds: {{ int .Values.terminationGracePeriodSeconds }}
      affinity:
        {{- with .Values.affinity }}
        {{- toYaml . | nindent 8 }}
        {{- else }}
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app: {{ quote $name }}
        {{- end }}
      topologySpreadConstraints:
        {{- with .Values.topologySpreadConstraints }}
        {{- toYaml . | nindent 8 }}
        {{- else }}
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app: {{ quote $name }}
        {{- end }}
      {{- if .Values.zoneLookup }}
      serviceAccountName: {{ $name }}-zone
      initContainers:
        {{- include "durable.zoneContainer" . | nindent 8 }}
      {{- end }}
      containers:
        - name: hexad
          {{- include "durable.container" . | nindent 10 }}
          args:
            - run
            - --name=$(POD).{{ include "durable.domain" . }}
            - --peers=/etc/hexad/peers/peers
            - --runs-on=$(HOST)
            {{- include "durable.settings" . | nindent 12 }}
            {{- $service := printf "%s.%s" $name .Release.Namespace }}
            {{- range concat (list (printf "%s.svc" $service) $service $name) (default list $tls.hostNames) }}
            - --host-name={{ . }}
            {{- end }}
            {{- with .Values.clusterDomain }}
            - --host-name={{ $service }}.svc.{{ . }}
            {{- end }}
            {{- if .Values.zoneLookup }}
            - --zone=/tmp/zone
            {{- end }}
            {{- if not $tls.required }}
            - --no-client-tls
            {{- end }}
            {{- if $tls.secret }}
            - --cert=/etc/hexad/tls/tls.crt
            - --key=/etc/hexad/tls/tls.key
            {{- end }}
            {{- if $tls.privateAuthority }}
            - --cacert=/etc/hexad/tls/ca.crt
            {{- end }}
            {{- if .Values.cache }}
            - --cache
            {{- end }}
            {{- range $flag, $value := dict "existing-backup" .Values.backup.existing "restore-from" .Values.backup.restoreFrom
                  "restore-until" .Values.backup.restoreUntil
                  "repeat-choice" (ternary "" (toString (int .Values.backup.repeatChoice)) (empty .Values.backup.repeatChoice)) }}
            {{- with $value }}
            - {{ printf "--%s=%s" $flag . | quote }}
            {{- end }}
            {{- end }}
            {{- if .Values.standby }}
            - --standby-of=/etc/hexad/secrets/standby-token
            {{- end }}
          env:
            - name: POD
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: HOST
              valueFrom:
                fieldRef:
                  fieldPath: spec.nodeName
          ports:
            - name: redis
              containerPort: 6379
            - name: metrics
              containerPort: 9121
          resources:
            requests:
              memory: {{ .Values.memory }}
              {{- with .Values.cpu.request }}
              cpu: {{ quote . }}
              {{- end }}
            limits:
              memory: {{ .Values.memory }}
              {{- with .Values.cpu.limit }}
              cpu: {{ quote . }}
              {{- end }}
          livenessProbe:
            httpGet: {path: /health/live, port: metrics}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 18
          readinessProbe:
            httpGet: {path: /health/synced, port: metrics}
            periodSeconds: 1
            timeoutSeconds: 2
            failureThreshold: 2
          volumeMounts:
            {{- include "durable.mounts" . | nindent 12 }}
            - name: data
              mountPath: /data
              subPath: machine
            # With an emptyDir, "kubectl drain" and autoscalers would refuse to evict the pod.
            - name: data
              mountPath: /tmp
              subPath: tmp
            - name: peers
              mountPath: /etc/hexad/peers
              readOnly: true
            {{- if $tls.secret }}
            - name: tls
              mountPath: /etc/hexad/tls
              readOnly: true
            {{- end }}
      volumes:
        {{- include "durable.volumes" . | nindent 8 }}
        - name: peers
          configMap:
            name: {{ $name }}-peers
        {{- with $tls.secret }}
        - name: tls
          secret:
            secretName: {{ quote . }}
        {{- end }}
        {{- if .Values.zoneLookup }}
        {{- include "durable.zoneVolume" . | nindent 8 }}
        {{- end }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.storage.size }}
{{- /* With fewer pods, a budget would only keep their hosts from being drained. */}}
{{- if ge (int .Values.pods) 3 }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ quote $name }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app: {{ quote $name }}
{{- end }}
