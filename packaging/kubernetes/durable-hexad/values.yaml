# docs/start/kubernetes.md explains these values.

# 1 has one copy. 3 survive the loss of a pod with its volume; further ones are spares. A cluster that has had 3 keeps at least 3.
pods: 3
# An existing Secret with the entries password and join-key. Empty means the name of the release.
secret: ""
# More users with their roles: application, read-only or monitoring. The password of "shop" is the Secret's entry shop-password.
users: {}

# The request and the limit of each pod, in Mi or Gi. Of 1Gi, maxmemory is 624 MB; from 2Gi on, three quarters.
memory: 1Gi
cpu:
  request: 250m
  # Empty means none.
  limit: ""

# Kubernetes does not let an upgrade change these.
storage:
  size: 10Gi
  # Empty means the default class.
  className: ""

# Pods always use TLS with each other.
tls:
  # Whether port 6379 has TLS. Otherwise, port 6378 has it. Choose it at the installation.
  # Unset means false, but a Service of the type NodePort or LoadBalancer needs your choice.
  # required: false
  # With required: also admits clients without TLS, on port 6378.
  plainPort: false
  # A Secret with tls.crt and tls.key, as cert-manager writes it. Clients that ask for one of its names (SNI) get this certificate.
  # All others get one of the cluster's own authority.
  secret: ""
  # Whether that Secret has the ca.crt of a private authority.
  privateAuthority: false
  # Further names for the cluster's own certificates, such as that of a load balancer.
  hostNames: []

# Evicts keys when memory is full, and cannot have a backup. Choose it at the installation.
cache: false

# A continuous backup. The Secret needs the entries backup.key, AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.
backup:
  # s3://BUCKET/PREFIX, or "off". Another address ends the running backup. Empty leaves the backup as it is.
  address: ""
  # The URL of a server other than AWS.
  endpoint: ""
  region: ""
  # If all volumes are empty and the bucket has a backup, the pods wait for "restore" or "ignore" here.
  existing: ""
  # With "restore": which of several backups below the address, and the point in time. The first pod's log lists them if there is a choice.
  restoreFrom: ""
  restoreUntil: ""
  # These two and "ignore" count for one loss of all volumes. To use the same choice again, set the number that the first pod's log names.
  repeatChoice: 0

# Makes a new cluster the standby of another region, whose token is the Secret's entry standby-token.
standby: false

service:
  # NodePort or LoadBalancer for clients outside Kubernetes.
  type: ClusterIP
  annotations: {}
  loadBalancerSourceRanges: []

serviceMonitor:
  # For the Prometheus Operator. It logs in as the user "monitor", with the Secret's entry monitor-password.
  # With tls.required it uses HTTPS, and the Secret needs a pod's /data/ca.crt as the entry ca.crt.
  enabled: false
  interval: 30s
  labels: {}

image:
  # Without the tag.
  repository: hexad
  tag: latest
  pullPolicy: IfNotPresent
  # Names of Secrets.
  pullSecrets: []

clusterDomain: cluster.local
# Whether a pod asks the API server for its zone. For that, the chart makes a service account that may list the namespace's EndpointSlices.
zoneLookup: true
# Seconds for a pod to hand over and save its data.
terminationGracePeriodSeconds: 120
# Seconds after which the hooks of an upgrade give up. Helm's --timeout should be longer.
patienceSeconds: 280
# Options with which the hooks accept a loss that they have refused: --accept-gap, --allow-eviction or --yes. Their log names the option.
hookFlags: []

podAnnotations: {}
podLabels: {}
nodeSelector: {}
tolerations: []
# Replaces the default, which prefers hosts without another pod of this release.
affinity: {}
# Replaces the default, which prefers the zone with the fewest pods of this release.
topologySpreadConstraints: []
priorityClassName: ""
# OpenShift chooses the ids itself: set runAsUser, runAsGroup and fsGroup to null there.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 999
  runAsGroup: 999
  fsGroup: 999
  # Otherwise the kubelet opens each private file to the group, at every start.
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault
