# docs/by-hand/kubernetes.md explains these values.

# There are shards × (replicas + 1) pods, three at least. A change of either grows or shrinks the cluster.
shards: 3
# Replicas of each shard.
replicas: 1
# One shard that looks like a standalone server. It needs shards: 1, and two replicas or more. Choose it at the installation.
singleShard: false
# In place of singleShard, after CLUSTER SINGLE-SHARD CONVERT: the cluster can have more shards, and keeps its databases and its clients.
formerSingleShard: false
# Durable shards lose no acknowledged write: switch them on for data that matters. Every write is synced to disk.
# It has no default.
# durable: true
# Prefixes whose keys share a slot, for libraries with scripts: "known" for BullMQ, RQ and others, or "name=prefix,prefix". An upgrade
# adds them if no key would change its slot.
keyGroups: []

# The manager replaces the copies of lost pods: docs/operations/repair.md. It needs durable. Before you switch it off here, run
# "hexad cli --cluster manage HOST:PORT off".
manager:
  enabled: false
  # More pods, which have no data until one is needed.
  spares: 1
  # How long a pod may be unresponsive before a spare takes its place.
  delay: 10m

# The change log, which needs durable. Only "hexad cli --cluster changes HOST:PORT off" switches it off.
changes:
  enabled: false
  # For how long each node keeps it, and how much of it. That takes space in storage.size.
  maxAge: 24h
  maxSize: 1gb

# A continuous backup in a pod and on a volume of its own, from which any time can be restored. It needs changes.enabled.
backup:
  enabled: false
  # How far back it reaches.
  maxAge: 7d
  snapshotEvery: 24h
  size: 50Gi
  # Empty means the default class.
  className: ""
  # A copy in object storage: docs/operations/backups.md.
  upload:
    # s3://BUCKET/PREFIX
    address: ""
    # The URL of a server other than AWS.
    endpoint: ""
    region: ""
    # A Secret with the entry backup.key and, unless the pod has an identity, AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.
    secret: ""
  # A restore in this pod needs memory for one shard.
  resources:
    requests:
      cpu: 100m
      memory: 128Mi

# A second region: docs/by-hand/operations.md. It needs changes.enabled.
standby:
  # On both sides. With auth.secret, the nodes get the user "standby", and log in at the other side with the key "standby-password".
  # With tls.secret, they use TLS there.
  enabled: false
  # On the standby: HOST:PORT of the source's Service RELEASE-server. An upgrade leaves a cluster alone that has been promoted since.
  source: ""

# The Service RELEASE-server, at which the cluster looks like one server to any client.
oneServer:
  enabled: true
  # What a client gets if a write may or may not have run: error (UNCOMMITTED, the default) or close. Workers of RQ and Celery need close.
  # Some clients then send the write again.
  unknownOutcome: ""
  service:
    # NodePort or LoadBalancer for clients outside Kubernetes. Either needs auth.secret, or tls.secret with client certificates.
    type: ClusterIP
    annotations: {}
    # 0 lets Kubernetes choose.
    nodePort: 0
    # Local shows the nodes the addresses of their clients.
    externalTrafficPolicy: ""
    loadBalancerSourceRanges: []

image:
  # Without the tag.
  repository: hexad
  tag: latest
  pullPolicy: IfNotPresent
  # Names of Secrets.
  pullSecrets: []

auth:
  # A Secret with the keys "password" (of the user default) and "bus-secret". Without it, every pod in Kubernetes can use the data.
  # Choose it at the installation. It has no default, and "" means no password.
  # secret: hexad-auth
  # More users with their ACL rules, such as shop: "~shop:* +@all -@admin". The password is the key "shop-password" of the Secret.
  users: {}

tls:
  # A Secret with the keys tls.crt, tls.key and ca.crt. Clients, replication and the cluster bus then use TLS. Choose it at the installation.
  secret: ""
  # Whether clients need a certificate of the same authority.
  clientCertificates: true

serviceMonitor:
  # For the Prometheus Operator. With auth.secret, it logs in as the user "monitor", with the key "monitor-password".
  enabled: false
  interval: 30s
  labels: {}
  # With auth.secret and tls.secret it uses HTTPS, and expects this name in the certificate. Empty means RELEASE-client.NAMESPACE.svc.
  serverName: ""

# A limit of two CPUs or more sets io-threads, up to 8.
resources:
  requests:
    cpu: 250m
    memory: 256Mi
# maxmemory, as a share of resources.limits.memory; without that limit, of what the machine offers to pods. 0 means no maxmemory.
maxmemoryPercent: 75
# For caches: slots are moved also to a shard that has to evict keys for them. Otherwise a shrink fails if the keys do not fit.
allowEviction: false
# Pods are removed although a backup or standby needs changes that only they have. Otherwise a shrink waits for it, and then fails.
acceptGap: false

# Kubernetes does not let an upgrade change these.
storage:
  size: 10Gi
  # Empty means the default class.
  className: ""

# More lines for hexad.conf, such as maxmemory-policy: allkeys-lru. A list makes several lines. Quote text that looks like a number.
config: {}

# Nodes announce POD.RELEASE.NAMESPACE.svc, which pods in all namespaces resolve. Name the domain (cluster.local) for other clients.
clusterDomain: ""
# Seconds for which the DNS, or a client, may remember the address of a pod. A pod is ready, and gets slots, only after this time.
dnsCacheSeconds: 30
# Whether a pod asks the API server for its zone before its node starts. For that, the chart makes a service account that may list the
# EndpointSlices of the namespace. Without it, a node has a zone only if its pod has the label topology.kubernetes.io/zone.
# Unless it is true or false, an installation has the lookup, and an upgrade keeps what the release has.
zoneLookup: null
# Seconds for a node to stop. It waits for a successor for half of them at most, and then saves its data.
terminationGracePeriodSeconds: 120
# Seconds after which growing or shrinking fails if it has made no progress: 60 at least.
patienceSeconds: 240

podAnnotations: {}
podLabels: {}
nodeSelector: {}
tolerations: []
# Replaces the default, which prefers machines without another node of this cluster.
affinity: {}
# Replaces the default, which prefers the zone with the fewest nodes of this cluster.
topologySpreadConstraints: []
priorityClassName: ""
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 999
  runAsGroup: 999
  fsGroup: 999
  seccompProfile:
    type: RuntimeDefault

# Renders for "kubectl apply" instead of Helm: no hook, and a job that has a fixed name and removes itself.
plainManifests: false
