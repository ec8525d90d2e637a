# The planner itself, its metrics for Prometheus, and a volume for what a restart has to find again.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: dynaplan
  labels: {app.kubernetes.io/name: dynaplan}
spec:
  replicas: 1
  strategy: {type: Recreate}    # the volume belongs to one planner at a time
  selector:
    matchLabels: {app.kubernetes.io/name: dynaplan}
  template:
    metadata:
      labels: {app.kubernetes.io/name: dynaplan}
    spec:
      serviceAccountName: dynaplan
      securityContext:
        runAsNonRoot: true
        # On OpenShift, which assigns its own IDs, delete these three.
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: dynaplan
          image: dynaplan:latest                                # CHANGE: where your image is
          args: [serve, --config, /etc/dynaplan/planner.yaml]
          workingDir: /var/lib/dynaplan                         # decisions, journal and reports are written here
          env:
            - {name: DYN_PARENT_DGD_K8S_NAME, value: my-graph}  # CHANGE: the DynamoGraphDeployment that is to be scaled
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - {name: DYN_DISCOVERY_BACKEND, value: kubernetes}
          ports:
            - {name: metrics, containerPort: 9085}
          startupProbe:                                         # a long journal is read before it answers
            httpGet: {path: /live, port: metrics}
            periodSeconds: 2
            failureThreshold: 150
          livenessProbe:
            httpGet: {path: /live, port: metrics}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:                                       # also 200 on a standby, and before engines report
            httpGet: {path: /health, port: metrics}
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            requests: {cpu: 100m, memory: 128Mi}
            limits: {memory: 512Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: config, mountPath: /etc/dynaplan, readOnly: true}
            - {name: state, mountPath: /var/lib/dynaplan}
      volumes:
        - name: config
          configMap: {name: dynaplan}
        - name: state
          persistentVolumeClaim: {claimName: dynaplan}
---
apiVersion: v1
kind: Service
metadata:
  name: dynaplan
  labels: {app.kubernetes.io/name: dynaplan}
spec:
  selector: {app.kubernetes.io/name: dynaplan}
  publishNotReadyAddresses: true    # its metrics matter most while something is missing
  ports:
    - {name: metrics, port: 9085, targetPort: metrics}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: dynaplan
  labels: {app.kubernetes.io/name: dynaplan}
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: {storage: 6Gi}        # the journal keeps 4 GB (journal.kept_mb)
