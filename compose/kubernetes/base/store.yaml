apiVersion: apps/v1
kind: Deployment
metadata:
  name: store-manager
spec:
  replicas: 3
  # New pods are not ready before the schema job has ended, and the old ones serve until then.
  strategy:
    rollingUpdate: { maxUnavailable: 0, maxSurge: 1 }
  selector:
    matchLabels: { app.kubernetes.io/name: store-manager }
  template:
    metadata:
      labels: { app.kubernetes.io/name: store-manager }
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        seccompProfile: { type: RuntimeDefault }
      volumes: [{ name: tmp, emptyDir: {} }]
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app.kubernetes.io/name: store-manager }
      containers:
        - name: store
          image: store-manager
          envFrom: [{ configMapRef: { name: store-manager } }]
          env:
            - name: CASSANDRA_USERNAME
              valueFrom: { secretKeyRef: { name: store-superuser, key: username } }
            - name: CASSANDRA_PASSWORD
              valueFrom: { secretKeyRef: { name: store-superuser, key: password } }
            - name: STORE_FIRST_KEY
              valueFrom: { secretKeyRef: { name: store-manager-first-key, key: key, optional: true } }
          resources:
            requests: { cpu: 250m, memory: 256Mi }
            limits: { memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts: [{ name: tmp, mountPath: /tmp }]
          ports: [{ name: http, containerPort: 5000 }]
          startupProbe:
            httpGet: { path: /livez, port: http }
            periodSeconds: 2
            failureThreshold: 60
          # It does not ask Cassandra, so an outage there restarts no pod.
          livenessProbe:
            httpGet: { path: /livez, port: http }
            timeoutSeconds: 5
          # It waits for a second if a node hangs.
          readinessProbe:
            httpGet: { path: /readyz, port: http }
            periodSeconds: 3
            timeoutSeconds: 3
          # The ingress has to stop sending requests before the server closes its connections.
          lifecycle:
            preStop:
              exec: { command: [sleep, "10"] }
---
apiVersion: v1
kind: Service
metadata:
  name: store-manager
  labels: { app.kubernetes.io/name: store-manager }
spec:
  selector: { app.kubernetes.io/name: store-manager }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: store-manager
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: { app.kubernetes.io/name: store-manager }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: store-manager
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: store-manager }
  ingress:
    - from:
        - namespaceSelector:
            matchLabels: { store-manager/access: "true" }
      ports: [{ port: http }]
