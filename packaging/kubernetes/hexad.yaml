# A cluster of three durable shards with one replica each. It needs the Secret hexad-auth: see docs/by-hand/kubernetes.md.
# Rendered by: helm template hexad packaging/kubernetes/chart --set plainManifests=true,durable=true,auth.secret=hexad-auth
#
# Before you apply it over a running cluster: if that has more than six pods, raise replicas of the StatefulSet, and add the pods to
# the job's arguments. Otherwise they stop, and take their slots with them. If it has no password, render a file without one.
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: "hexad"
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app: "hexad"
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: hexad-zone
automountServiceAccountToken: false
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: "hexad-config"
data:
  hexad.conf: |
    bind * -::*
    dir /data
    appendonly yes
    appendfsync always
    shutdown-timeout 60
    cluster-enabled yes
    cluster-node-timeout 5000
    cluster-preferred-endpoint-type hostname
    # The job decides which node replicates which.
    cluster-allow-replica-migration no
    metrics-port 9121
---
# The EndpointSlices of the Service have the zone of each pod. Their names are generated, so the rule cannot name them.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: hexad-zone
rules:
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: hexad-zone
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: hexad-zone
subjects:
  - kind: ServiceAccount
    name: hexad-zone
---
# Gives each pod its name. Nodes look for each other before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: "hexad"
  labels:
    app: "hexad"
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app: "hexad"
  ports:
    - name: redis
      port: 6379
    - name: bus
      port: 16379
    - name: metrics
      port: 9121
---
# For clients: it leads to the nodes that are ready.
apiVersion: v1
kind: Service
metadata:
  name: hexad-client
spec:
  selector:
    app: "hexad"
  ports:
    - name: redis
      port: 6379
      targetPort: redis
---
# For any client: each node is a standalone server here. No reply sends a client to a pod, so it also works from outside and behind NAT.
apiVersion: v1
kind: Service
metadata:
  name: hexad-server
spec:
  type: ClusterIP
  selector:
    app: "hexad"
  ports:
    - name: redis
      port: 6379
      targetPort: primary
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: "hexad"
spec:
  serviceName: "hexad"
  replicas: 6
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app: "hexad"
  template:
    metadata:
      labels:
        app: hexad
    spec:
      automountServiceAccountToken: false
      securityContext:
        fsGroup: 999
        runAsGroup: 999
        runAsNonRoot: true
        runAsUser: 999
        seccompProfile:
          type: RuntimeDefault
      # On SIGTERM, a primary hands over to a replica, and saves its data.
      terminationGracePeriodSeconds: 120
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app: "hexad"
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app: "hexad"
      serviceAccountName: hexad-zone
      # The API server fills either field from the other. Unless both are named, a revision without the account would still ask for it.
      serviceAccount: hexad-zone
      initContainers:
        - name: zone
          image: "hexad:latest"
          imagePullPolicy: IfNotPresent
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          args: [kubernetes-zone, "hexad", /data/zone.conf]
          env:
            - name: POD_UID
              valueFrom:
                fieldRef:
                  fieldPath: metadata.uid
          resources:
            requests:
              cpu: 250m
              memory: 256Mi
          volumeMounts:
            - name: data
              mountPath: /data
            - name: account
              mountPath: /var/run/secrets/kubernetes.io/serviceaccount
              readOnly: true
      containers:
        - name: hexad
          image: "hexad:latest"
          imagePullPolicy: IfNotPresent
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          args:
            - server
            - --cluster-announce-hostname
            - $(POD_NAME).hexad.$(POD_NAMESPACE).svc
            - --cluster-machine
            - $(NODE_NAME)
            - --availability-zone
            - $(ZONE)
            # A pattern, because there is no such file if the zone was never found.
            - --include
            - /data/zone*.conf
            - --maxmemory
            - 75% of $(MEMORY_LIMIT)
            - --proc-title-template
            - "{title} {listen-addr} {server-mode} fe3f909d09 hexad:latest"
            - --primary-port
            - "6380"
            - --requirepass
            - $(REDISCLI_AUTH)
            - --masterauth
            - $(REDISCLI_AUTH)
            - --cluster-bus-secret
            - $(BUS_SECRET)
            # The file comes last, so that its lines win.
            - --include
            - /etc/hexad/*.conf
          env:
            - name: NODE_NAME
              valueFrom:
                fieldRef:
                  fieldPath: spec.nodeName
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: ZONE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['topology.kubernetes.io/zone']
            - name: MEMORY_LIMIT
              valueFrom:
                resourceFieldRef:
                  resource: limits.memory
            - name: REDISCLI_AUTH
              valueFrom:
                secretKeyRef:
                  name: "hexad-auth"
                  key: "password"
            - name: BUS_SECRET
              valueFrom:
                secretKeyRef:
                  name: "hexad-auth"
                  key: "bus-secret"
          ports:
            - name: redis
              containerPort: 6379
            - name: bus
              containerPort: 16379
            - name: metrics
              containerPort: 9121
            - name: primary
              containerPort: 6380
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
            initialDelaySeconds: 32
            periodSeconds: 2
            failureThreshold: 2
          resources:
            requests:
              cpu: 250m
              memory: 256Mi
          volumeMounts:
            - name: data
              mountPath: /data
            - name: config
              mountPath: /etc/hexad
      volumes:
        - name: config
          projected:
            sources:
              # The ConfigMap of earlier manifests is read first, so that its passwords and other lines stay in force.
              - configMap:
                  name: "hexad"
                  optional: true
                  items:
                    - key: hexad.conf
                      path: earlier.conf
              - configMap:
                  name: hexad-config
        - name: account
          projected:
            sources:
              - serviceAccountToken:
                  path: token
                  expirationSeconds: 600
              - configMap:
                  name: kube-root-ca.crt
              - downwardAPI:
                  items:
                    - path: namespace
                      fieldRef:
                        fieldPath: metadata.namespace
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 10Gi
---
# Creates the cluster, adds new pods to it, and spreads each shard over machines. It removes no node that may still be running, and
# takes no step once "shrink" has asked for another shape.
apiVersion: batch/v1
kind: Job
metadata:
  name: hexad-scale
  labels:
    app: hexad-scale
spec:
  # A job cannot be changed, so it makes room for the next one.
  ttlSecondsAfterFinished: 60
  # The command itself waits and tries again. A second pod is for one that was evicted.
  backoffLimit: 1
  template:
    metadata:
      labels:
        app: hexad-job
    spec:
      automountServiceAccountToken: false
      securityContext:
        fsGroup: 999
        runAsGroup: 999
        runAsNonRoot: true
        runAsUser: 999
        seccompProfile:
          type: RuntimeDefault
      restartPolicy: Never
      containers:
        - name: scale
          image: "hexad:latest"
          imagePullPolicy: IfNotPresent
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          args:
            - trib
            - "scale"
            - "--follow"
            - "--when"
            - "proc-title-template={title} {listen-addr} {server-mode} fe3f909d09 hexad:latest"
            - "--durable"
            - --replicas
            - "1"
            - --patience
            - "240"
            - --uptime
            - "35"
            - hexad-0.hexad:6379
            - hexad-1.hexad:6379
            - hexad-2.hexad:6379
            - hexad-3.hexad:6379
            - hexad-4.hexad:6379
            - hexad-5.hexad:6379
          resources:
            requests:
              cpu: 50m
              memory: 64Mi
            limits:
              memory: 512Mi
          env:
            - name: REDISCLI_AUTH
              valueFrom:
                secretKeyRef:
                  name: "hexad-auth"
                  key: "password"
