# A cluster of three shards with one replica each.
#
#   kubectl apply -f hexad.yaml
#   kubectl wait --for=condition=complete job/hexad-create
#   kubectl exec hexad-0 -- hexad cli -c set hello world
#
# Nodes know each other by the names of their pods, so the cluster forms again when all pods have got new addresses. Before a pod stops, its
# node hands over to a replica.
apiVersion: v1
kind: ConfigMap
metadata:
  name: hexad
data:
  hexad.conf: |
    bind *
    # Without a password, everybody in the Kubernetes cluster can use the data: set requirepass and masterauth here, and the password as the
    # environment variable REDISCLI_AUTH in the job below.
    protected-mode no
    dir /data
    appendonly yes
    cluster-enabled yes
    cluster-node-timeout 5000
    cluster-preferred-endpoint-type hostname
    metrics-port 9121
---
apiVersion: v1
kind: Service
metadata:
  name: hexad
  labels:
    app: hexad
spec:
  clusterIP: None
  # Nodes look for each other before they are ready.
  publishNotReadyAddresses: true
  selector:
    app: hexad
  ports:
    - name: redis
      port: 6379
    - name: bus
      port: 16379
    - name: metrics
      port: 9121
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: hexad
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app: hexad
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: hexad
spec:
  serviceName: hexad
  replicas: 6
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app: hexad
  template:
    metadata:
      labels:
        app: hexad
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "9121"
    spec:
      automountServiceAccountToken: false
      # A node that stops hands over to a replica first, and saves its data.
      terminationGracePeriodSeconds: 120
      securityContext:
        runAsNonRoot: true
        runAsUser: 999
        runAsGroup: 999
        fsGroup: 999
        seccompProfile:
          type: RuntimeDefault
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app: hexad
      containers:
        - name: hexad
          image: hexad:latest
          imagePullPolicy: IfNotPresent
          args:
            - server
            - /etc/hexad/hexad.conf
            - --cluster-announce-hostname
            - $(POD_NAME).hexad
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
          ports:
            - name: redis
              containerPort: 6379
            - name: bus
              containerPort: 16379
            - name: metrics
              containerPort: 9121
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
          readinessProbe:
            httpGet:
              path: /health/ready
              port: metrics
            periodSeconds: 5
          resources:
            requests:
              cpu: 250m
              memory: 256Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: data
              mountPath: /data
            - name: config
              mountPath: /etc/hexad
      volumes:
        - name: config
          configMap:
            name: hexad
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 10Gi
---
# Makes one cluster of the nodes, once all of them answer.
apiVersion: batch/v1
kind: Job
metadata:
  name: hexad-create
spec:
  backoffLimit: 60
  template:
    spec:
      restartPolicy: OnFailure
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 999
        runAsGroup: 999
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: create
          image: hexad:latest
          imagePullPolicy: IfNotPresent
          args:
            - trib
            - create
            - --replicas
            - "1"
            - --yes
            - hexad-0.hexad:6379
            - hexad-1.hexad:6379
            - hexad-2.hexad:6379
            - hexad-3.hexad:6379
            - hexad-4.hexad:6379
            - hexad-5.hexad:6379
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
