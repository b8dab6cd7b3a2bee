{{/* The number of pods. */}}
{{- define "hexad.pods" -}}
{{ mul .Values.shards (add1 .Values.replicas) | add (include "hexad.spares" .) }}
{{- end -}}

{{/* Unless the value is set, an upgrade keeps what the release has. It asks the StatefulSet, since it may have no right to read a Role. */}}
{{- define "hexad.zoneLookup" -}}
{{- if kindIs "bool" .Values.zoneLookup -}}
{{ if .Values.zoneLookup }}yes{{ end }}
{{- else if .Release.IsUpgrade -}}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name -}}
{{- if $running -}}
{{ if eq (dig "spec" "template" "spec" "serviceAccountName" "" $running) (print .Release.Name "-zone") }}yes{{ end }}
{{- else if not (lookup "v1" "Service" .Release.Namespace .Release.Name) -}}
{{- /* The installation has failed, and this corrects it. Only a real API server returns a list, even if that is empty. */ -}}
{{ if lookup "apps/v1" "StatefulSet" .Release.Namespace "" }}yes{{ end }}
{{- end -}}
{{- else -}}
yes
{{- end -}}
{{- end -}}

{{/* The values that earlier charts lack have their defaults here too, for "helm upgrade --reuse-values". */}}
{{- define "hexad.oneServer" -}}
{{ if dig "enabled" true (default dict .Values.oneServer) }}yes{{ end }}
{{- end -}}

{{- define "hexad.standby" -}}
{{ if dig "enabled" false (default dict .Values.standby) }}yes{{ end }}
{{- end -}}

{{/* Whether the Service -client leads to primary-port. */}}
{{- define "hexad.standalone" -}}
{{ if or .Values.singleShard .Values.formerSingleShard }}yes{{ end }}
{{- end -}}

{{/* The seconds until a new pod is ready. Its address takes a moment to reach the DNS, whose caches may then have the former one. */}}
{{- define "hexad.readyDelay" -}}
{{ add 2 (ternary .Values.dnsCacheSeconds 30 (hasKey .Values "dnsCacheSeconds")) }}
{{- end -}}

{{/* The seconds for which the jobs let each node run before they count on it. By then, its pod has been probed. */}}
{{- define "hexad.uptime" -}}
{{ add 3 (include "hexad.readyDelay" .) }}
{{- end -}}

{{/* A value of an option. YAML reads yes and no as booleans, and Helm would write a large number with an exponent. */}}
{{- define "hexad.value" -}}
{{- if kindIs "bool" . }}{{ ternary "yes" "no" . }}
{{- else if kindIs "string" . }}{{ default "\"\"" . }}
{{- else }}{{ toJson . }}
{{- end -}}
{{- end -}}

{{- define "hexad.config" -}}
bind * -::*
{{- if not .Values.auth.secret }}
# Without a password, every pod in Kubernetes can use the data.
protected-mode no
{{- end }}
dir /data
appendonly yes
{{- if .Values.durable }}
appendfsync always
{{- end }}
shutdown-timeout {{ div .Values.terminationGracePeriodSeconds 2 }}
cluster-enabled yes
cluster-node-timeout 5000
cluster-preferred-endpoint-type hostname
# The job decides which node replicates which.
cluster-allow-replica-migration no
{{- if include "hexad.standalone" . }}
primary-port 6380
{{- end }}
metrics-port 9121
{{- $threads := include "hexad.quantity" (dig "limits" "cpu" 0 (default dict .Values.resources)) | float64 | int | min 8 }}
{{- if gt $threads 1 }}
io-threads {{ $threads }}
{{- end }}
{{- if .Values.singleShard }}
cluster-single-shard yes
sentinel-port 26379
{{- else if .Values.formerSingleShard }}
cluster-databases {{ dig "databases" 16 (default dict .Values.config) }}
{{- end }}
{{- if .Values.tls.secret }}
port 0
tls-port 6379
tls-cluster yes
tls-replication yes
tls-auth-clients {{ ternary "yes" "no" .Values.tls.clientCertificates }}
tls-cert-file /etc/hexad-tls/tls.crt
tls-key-file /etc/hexad-tls/tls.key
tls-ca-cert-file /etc/hexad-tls/ca.crt
tls-auto-reload-interval 60
{{- end }}
{{- if and (include "hexad.standby" .) .Values.auth.secret }}
standby-user standby
standby-password-file /etc/hexad-standby/password
{{- end }}
{{- if and (include "hexad.standby" .) .Values.tls.secret }}
standby-tls yes
{{- end }}
{{- range $name, $values := .Values.config }}
{{- range ternary $values (list $values) (kindIs "slice" $values) }}
{{- /* YAML reads 0770 as 504. With the digits of a mode, a number below 512 would not let the owner use the socket. */}}
{{- if and (eq $name "unixsocketperm") (not (kindIs "string" .)) (lt (int .) 512) }}
{{ $name }} {{ printf "%o" (int .) }}
{{- else }}
{{ $name }} {{ include "hexad.value" . }}
{{- end }}
{{- end }}
{{- end }}
{{- end -}}

{{/* The users besides default, with their rules. */}}
{{- define "hexad.users" -}}
{{- $users := deepCopy .Values.auth.users -}}
{{- if and .Values.serviceMonitor.enabled .Values.auth.secret -}}
  {{- $users = set $users "monitor" (print (get $users "monitor") " +info") -}}
{{- end -}}
{{- if and (include "hexad.standby" .) .Values.auth.secret -}}
  {{- $users = set $users "standby" (print (get $users "standby") " %R~* +xchanges +cluster|fence") -}}
{{- end -}}
{{ toJson $users }}
{{- end -}}

{{/* The variable NAME with KEY of the Secret: (list $ NAME KEY). */}}
{{- define "hexad.secret" -}}
- name: {{ index . 1 }}
  valueFrom:
    secretKeyRef:
      name: {{ (first .).Values.auth.secret | quote }}
      key: {{ index . 2 | quote }}
{{- end -}}

{{- define "hexad.image" -}}
{{ .Values.image.repository }}:{{ .Values.image.tag }}
{{- end -}}

{{/* What the containers of nodes and jobs have in common. */}}
{{- define "hexad.container" -}}
image: {{ include "hexad.image" . | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]
{{- end -}}

{{/* What their pods have in common. */}}
{{- define "hexad.pod" -}}
automountServiceAccountToken: false
{{- with .Values.podSecurityContext }}
securityContext:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- range $field := list "nodeSelector" "tolerations" "priorityClassName" }}
{{- with get $.Values $field }}
{{ toYaml (dict $field .) }}
{{- end }}
{{- end }}
{{- end -}}

{{/*
The title of a node's process ends with a hash of its pod and its configuration. So a change of the configuration restarts the pods, and the
job can see when the rolling update has reached all of them. The image follows, for those who replace it in rendered manifests.
*/}}
{{- define "hexad.title" -}}
{{- $all := print (include "hexad.config" .) (include "hexad.template" (set (omit . "title") "title" "")) -}}
{title} {listen-addr} {server-mode} {{ sha256sum $all | trunc 10 }} {{ include "hexad.image" . }}
{{- end -}}

{{/* The arguments and variables of a node, after the first arguments: (list $ ARGUMENTS). */}}
{{- define "hexad.server" -}}
{{- $root := first . -}}
args:
  {{- toYaml (last .) | nindent 2 }}
{{- with $root }}
  {{- $users := include "hexad.users" . | fromJson }}
  - --cluster-announce-hostname
  - $(POD_NAME).{{ .Release.Name }}.$(POD_NAMESPACE).svc{{ with .Values.clusterDomain }}.{{ . }}{{ end }}
  - --cluster-machine
  - $(NODE_NAME)
  - --availability-zone
  - $(ZONE)
  {{- if include "hexad.zoneLookup" . }}
  # A pattern, because there is no such file if the zone was never found.
  - --include
  - /data/zone*.conf
  {{- end }}
  - --maxmemory
  - {{ int .Values.maxmemoryPercent }}% of $(MEMORY_LIMIT)
  - --proc-title-template
  - {{ quote .title }}
  {{- if and (include "hexad.oneServer" .) (not (include "hexad.standalone" .)) }}
  - --primary-port
  - "6380"
  {{- end }}
  {{- with dig "unknownOutcome" "" (default dict .Values.oneServer) }}
  - --primary-port-unknown-outcome
  - {{ . }}
  {{- end }}
  {{- if .Values.auth.secret }}
  - --requirepass
  - $(REDISCLI_AUTH)
  - --masterauth
  - $(REDISCLI_AUTH)
  - --cluster-bus-secret
  - $(BUS_SECRET)
  {{- if .Values.singleShard }}
  - --sentinel-password
  - $(REDISCLI_AUTH)
  {{- end }}
  {{- end }}
  {{- range $number, $name := keys $users | sortAlpha }}
  {{- range concat (list "--user" $name "on" (printf ">$(PASSWORD_%d)" $number))
    (get $users $name | replace "$" "$$" | splitList " " | compact) }}
  - {{ quote . }}
  {{- end }}
  {{- end }}
  # The file comes last, so that its lines win.
  - --include
  - /etc/hexad/{{ ternary "*" "hexad" .Values.plainManifests }}.conf
env:
  {{- range $name, $path := dict "POD_NAME" "metadata.name" "POD_NAMESPACE" "metadata.namespace" "NODE_NAME" "spec.nodeName" }}
  - name: {{ $name }}
    valueFrom:
      fieldRef:
        fieldPath: {{ $path }}
  {{- end }}
  - name: ZONE
    valueFrom:
      fieldRef:
        fieldPath: metadata.labels['topology.kubernetes.io/zone']
  - name: MEMORY_LIMIT
    valueFrom:
      resourceFieldRef:
        resource: limits.memory
  {{- if .Values.auth.secret }}
  {{- include "hexad.secret" (list $root "REDISCLI_AUTH" "password") | nindent 2 }}
  {{- include "hexad.secret" (list $root "BUS_SECRET" "bus-secret") | nindent 2 }}
  {{- end }}
  {{- range $number, $name := keys $users | sortAlpha }}
  {{- include "hexad.secret" (list $root (printf "PASSWORD_%d" $number) (printf "%s-password" $name)) | nindent 2 }}
  {{- end }}
{{- end -}}
{{- end -}}

{{/* The template of the pods. It must not depend on their number, or growing and shrinking would restart them. */}}
{{- define "hexad.template" -}}
{{- /* Such a scrape has no login, and would repeat that of a ServiceMonitor. */ -}}
{{- $scrape := dict "prometheus.io/scrape" "true" "prometheus.io/port" "9121" -}}
{{- if or .Values.auth.secret .Values.serviceMonitor.enabled }}{{ $scrape = dict }}{{ end -}}
metadata:
  labels:
    {{- merge (dict "app" .Release.Name) (default dict .Values.podLabels) | toYaml | nindent 4 }}
  {{- with merge (dict) (default dict .Values.podAnnotations) $scrape }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- include "hexad.pod" . | nindent 2 }}
  # On SIGTERM, a primary hands over to a replica, and saves its data.
  terminationGracePeriodSeconds: {{ int .Values.terminationGracePeriodSeconds }}
  affinity:
    {{- if .Values.affinity }}
    {{- toYaml .Values.affinity | nindent 4 }}
    {{- else }}
    podAntiAffinity:
      preferredDuringSchedulingIgnoredDuringExecution:
        - weight: 100
          podAffinityTerm:
            topologyKey: kubernetes.io/hostname
            labelSelector:
              matchLabels:
                app: {{ quote .Release.Name }}
    {{- end }}
  topologySpreadConstraints:
    {{- if .Values.topologySpreadConstraints }}
    {{- toYaml .Values.topologySpreadConstraints | nindent 4 }}
    {{- else }}
    - topologyKey: topology.kubernetes.io/zone
      maxSkew: 1
      whenUnsatisfiable: ScheduleAnyway
      labelSelector:
        matchLabels:
          app: {{ quote .Release.Name }}
    {{- end }}
  {{- if include "hexad.zoneLookup" . }}
  serviceAccountName: {{ .Release.Name }}-zone
  # The API server fills either field from the other. Unless both are named, a revision without the account would still ask for it.
  serviceAccount: {{ .Release.Name }}-zone
  initContainers:
    {{- include "hexad.zoneContainer" . | nindent 4 }}
  {{- end }}
  containers:
    - name: hexad
      {{- include "hexad.container" . | nindent 6 }}
      {{- include "hexad.server" (list $ (list "server")) | nindent 6 }}
      ports:
        - name: redis
          containerPort: 6379
        - name: bus
          containerPort: 16379
        - name: metrics
          containerPort: 9121
        {{- if or (include "hexad.standalone" .) (include "hexad.oneServer" .) }}
        - name: primary
          containerPort: 6380
        {{- end }}
        {{- if .Values.singleShard }}
        - name: sentinel
          containerPort: 26379
        {{- end }}
      startupProbe:
        httpGet:
          path: /health/live
          port: metrics
        periodSeconds: 1
        failureThreshold: 60
      livenessProbe:
        httpGet:
          path: /health/live
          port: metrics
        periodSeconds: 10
        failureThreshold: 6
      # Ready: the node is in the cluster, has the data of its shard, and clients find it by its name. Only then may the next pod stop.
      # minReadySeconds would not do: drains ignore it, and so do the updates of Kubernetes 1.33.
      readinessProbe:
        httpGet:
          path: /health/member
          port: metrics
        initialDelaySeconds: {{ include "hexad.readyDelay" . }}
        periodSeconds: 2
        failureThreshold: 2
      resources:
        {{- default dict .Values.resources | toYaml | nindent 8 }}
      volumeMounts:
        - name: data
          mountPath: /data
        - name: config
          mountPath: /etc/hexad
        {{- if .Values.tls.secret }}
        - name: tls
          mountPath: /etc/hexad-tls
        {{- end }}
        {{- if and (include "hexad.standby" .) .Values.auth.secret }}
        - name: standby
          mountPath: /etc/hexad-standby
        {{- end }}
    {{- if include "hexad.managed" . }}
    {{- include "hexad.managerContainer" . | nindent 4 }}
    {{- end }}
  volumes:
    - name: config
      {{- if .Values.plainManifests }}
      projected:
        sources:
          # The ConfigMap of earlier manifests is read first, so that its passwords and other lines stay in force.
          - configMap:
              name: {{ quote .Release.Name }}
              optional: true
              items:
                - key: hexad.conf
                  path: earlier.conf
          - configMap:
              name: {{ .Release.Name }}-config
      {{- else }}
      configMap:
        name: {{ quote .Release.Name }}
      {{- end }}
    {{- if include "hexad.zoneLookup" . }}
    {{- include "hexad.zoneVolume" . | nindent 4 }}
    {{- end }}
    {{- if and (include "hexad.standby" .) .Values.auth.secret }}
    - name: standby
      secret:
        secretName: {{ quote .Values.auth.secret }}
        items:
          - key: standby-password
            path: password
    {{- end }}
    {{- with .Values.tls.secret }}
    - name: tls
      secret:
        secretName: {{ quote . }}
    {{- end }}
{{- end -}}
