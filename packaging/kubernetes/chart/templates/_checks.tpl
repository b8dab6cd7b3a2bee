{{/* What the schema of the values cannot express. */}}
{{- define "hexad.check" -}}
{{- if not (regexMatch "^[a-z]([-a-z0-9]{0,38}[a-z0-9])?$" .Release.Name) -}}
  {{- fail "The release names a Service and its pods: use up to 40 lower-case letters, digits and hyphens, and begin with a letter" -}}
{{- end -}}
{{- if not (hasKey .Values "durable") -}}
  {{- fail "Set durable to true, or to false if a failover may lose acknowledged writes" -}}
{{- end -}}
{{- if not (hasKey .Values.auth "secret") -}}
  {{- fail "Set auth.secret to the Secret with the passwords, or to an empty text if every pod may use the data" -}}
{{- end -}}
{{- if and .Values.singleShard .Values.formerSingleShard -}}
  {{- fail "formerSingleShard takes the place of singleShard: set that to false" -}}
{{- end -}}
{{- if and .Values.singleShard (ne (int .Values.shards) 1) -}}
  {{- fail "singleShard needs shards: 1, and replicas: 2 or more" -}}
{{- end -}}
{{- if lt (mul .Values.shards (add1 .Values.replicas)) 3 -}}
  {{- fail "A cluster needs three pods or more, so that a majority outlives each one: raise shards or replicas" -}}
{{- end -}}
{{- if and (include "hexad.managed" .) (or .Values.singleShard (not .Values.durable) (gt (int (include "hexad.pods" .)) 300)) -}}
  {{- fail "manager.enabled needs durable: true, singleShard: false, and at most 300 pods" -}}
{{- end -}}
{{- $logsChanges := (default dict .Values.changes).enabled -}}
{{- if and $logsChanges (not .Values.durable) -}}
  {{- fail "changes.enabled needs durable: true" -}}
{{- end -}}
{{- if and (default dict .Values.backup).enabled (not $logsChanges) -}}
  {{- fail "backup.enabled needs changes.enabled: true, and durable: true" -}}
{{- end -}}
{{- if contains ":" (base .Values.image.repository) -}}
  {{- fail "image.repository ends with a tag: put that into image.tag" -}}
{{- end -}}
{{- if le (int .Values.patienceSeconds) (int (include "hexad.uptime" .)) -}}
  {{- fail (printf "The jobs wait for dnsCacheSeconds: raise patienceSeconds above %s" (include "hexad.uptime" .)) -}}
{{- end -}}
{{- if and .Values.auth.users (not .Values.auth.secret) -}}
  {{- fail "auth.users needs auth.secret, which has their passwords" -}}
{{- end -}}
{{- if hasKey .Values.auth.users "default" -}}
  {{- fail "auth.users cannot change the user default: the nodes and the jobs log in with it" -}}
{{- end -}}
{{- if and (dig "source" "" (default dict .Values.standby)) (not (include "hexad.standby" .)) -}}
  {{- fail "standby.source needs standby.enabled" -}}
{{- end -}}
{{- if and (include "hexad.standby" .) (not (and $logsChanges (include "hexad.oneServer" .))) -}}
  {{- fail "standby.enabled needs changes.enabled, durable and oneServer.enabled" -}}
{{- end -}}
{{- if hasKey (default dict .Values.podLabels) "app" -}}
  {{- fail "podLabels cannot set the label app: it selects the pods" -}}
{{- end -}}
{{- $service := default dict (default dict .Values.oneServer).service -}}
{{- $isOutside := ne (default "ClusterIP" $service.type) "ClusterIP" -}}
{{- if and $isOutside (not .Values.auth.secret) (not (and .Values.tls.secret .Values.tls.clientCertificates)) -}}
  {{- fail "oneServer.service.type would open the data to everyone: set auth.secret, or tls.secret with client certificates" -}}
{{- end -}}
{{- if and (not $isOutside) (or $service.nodePort $service.externalTrafficPolicy) -}}
  {{- fail "nodePort and externalTrafficPolicy need oneServer.service.type NodePort or LoadBalancer" -}}
{{- end -}}
{{- if and $service.loadBalancerSourceRanges (ne (default "" $service.type) "LoadBalancer") -}}
  {{- fail "loadBalancerSourceRanges needs oneServer.service.type LoadBalancer" -}}
{{- end -}}
{{- $resources := default dict .Values.resources -}}
{{- range $name, $limit := $resources.limits -}}
  {{- $request := get (default dict $resources.requests) $name -}}
  {{- if and $request (lt (float64 (include "hexad.quantity" $limit)) (float64 (include "hexad.quantity" $request))) -}}
    {{- fail (printf "resources.limits.%s is below resources.requests.%s, which is %v" $name $name $request) -}}
  {{- end -}}
{{- end -}}
{{- $logins := list "requirepass" "masterauth" "primaryauth" "masteruser" "primaryuser" "cluster-bus-secret" "aclfile" -}}
{{- $owned := list "bind" "protected-mode" "port" "tls-port" "cluster-port" "metrics-port" "primary-port" "sentinel-port" "dir" "daemonize"
  "cluster-enabled" "cluster-single-shard" "cluster-announce-hostname" "cluster-allow-replica-migration" "cluster-scale-order"
  "proc-title-template" "tls-cluster" "tls-replication" "replicaof" "slaveof" "primary-port-bind" -}}
{{- range $name, $value := .Values.config -}}
  {{- if has $name $logins -}}
    {{- fail (printf "config cannot set %s: passwords and users belong into auth.secret and auth.users" $name) -}}
  {{- else if has $name $owned -}}
    {{- fail (printf "config cannot set %s: the chart depends on it" $name) -}}
  {{- end -}}
  {{- $needed := get (dict "appendonly" "yes" "appendfsync" "always") $name -}}
  {{- if and $.Values.durable $needed (ne (include "hexad.value" $value) $needed) -}}
    {{- fail (printf "durable needs %s %s: config cannot change it" $name $needed) -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{/* A quantity of Kubernetes, such as 1.5Gi, as a number. */}}
{{- define "hexad.quantity" -}}
{{- $units := dict "" 1 "m" 0.001 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 -}}
{{- $unit := regexFind "[a-zA-Z]*$" (toString .) -}}
{{ mulf (toString . | trimSuffix $unit | float64) (get $units $unit) }}
{{- end -}}

{{/* What is allowed, but seldom meant. */}}
{{- define "hexad.warning" -}}
{{- if eq (int .Values.replicas) 0 -}}
WARNING: With replicas: 0, a shard stops whenever its pod does, and loses its data with its volume
{{- if .Values.durable }}, although it is durable{{ end }}.
{{- end -}}
{{- end -}}
