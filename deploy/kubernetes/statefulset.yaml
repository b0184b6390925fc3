apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: lockstep
  labels: {app.kubernetes.io/name: lockstep}
spec:
  replicas: 3
  serviceName: nodes
  # The pods are lockstep-1 to lockstep-3, like the ids of their nodes.
  ordinals: {start: 1}
  selector:
    matchLabels: {app.kubernetes.io/name: lockstep}
  # No node is ready before a majority has started.
  podManagementPolicy: Parallel
  # An update replaces one pod at a time. The new one is ready when its replicas have caught up, and the pause
  # gives it time to take its leadership back.
  updateStrategy: {type: RollingUpdate}
  minReadySeconds: 30
  template:
    metadata:
      labels: {app.kubernetes.io/name: lockstep}
    spec:
      # A node hands its leadership over and stops cleanly, which takes 30 s at most.
      terminationGracePeriodSeconds: 60
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      # Different machines and zones, if there are enough.
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: &pods
            matchLabels: {app.kubernetes.io/name: lockstep}
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: *pods
      containers:
        - name: node
          image: lockstep
          # An empty volume is formatted: as a new node, or as a replacement if the cluster knows the node.
          # No partition has two replicas in one rack. So each machine is one, and may run several pods.
          # If the configurations of the nodes name racks, such as zones, remove --rack, which replaces them.
          args: ["serve", "--auto-format", "--config", "/etc/lockstep/$(POD).yaml", "--rack", "$(MACHINE)"]
          env:
            - name: POD
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - name: MACHINE
              valueFrom:
                fieldRef: {fieldPath: spec.nodeName}
            # Go collects garbage more often before the memory reaches the limit below.
            - {name: GOMEMLIMIT, value: 3600MiB}
          resources:
            requests: {cpu: 500m, memory: 1Gi}
            limits: {memory: 4Gi}
          ports:
            - {name: nodes, containerPort: 9101}
            - {name: kafka, containerPort: 9092}
            - {name: admin, containerPort: 9201}
          # A start may take long: a node reads its journal, and a new one waits for the others. So it has a day.
          startupProbe:
            httpGet: {path: /healthz, port: admin}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 17280
          livenessProbe:
            httpGet: {path: /healthz, port: admin}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: admin}
            periodSeconds: 5
            timeoutSeconds: 2
            failureThreshold: 3
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/lockstep}
            - {name: nodes, mountPath: /etc/lockstep, readOnly: true}
      volumes:
        - name: nodes
          configMap: {name: nodes}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 20Gi}
