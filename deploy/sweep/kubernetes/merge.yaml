# Waits for the shards and merges their reports. This job succeeds if the whole sweep has passed, and its
# log is the report.
apiVersion: batch/v1
kind: Job
metadata:
  name: SWEEP-report
  labels: {app.kubernetes.io/name: lockstep-sweep}
spec:
  backoffLimit: 3
  podFailurePolicy:
    rules:
      - action: Ignore
        onPodConditions: [{type: DisruptionTarget}]
      - action: FailJob
        onExitCodes: {containerName: sim, operator: In, values: [1, 3, 4, 130]}
  ttlSecondsAfterFinished: 604800
  template:
    metadata:
      labels: {app.kubernetes.io/name: lockstep-sweep}
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: sim
          image: lockstep-sim
          args:
            - merge
            - $(SWEEP)/shard-*.json
            - --shards=$(SIM_SHARD_COUNT)
            - --wait=$(WAIT)
            - --artefacts=$(SWEEP)/artefacts
            - --output=$(SWEEP)/sweep.json
            - --html=$(SWEEP)/sweep.html
            - --markdown=$(SWEEP)/sweep.md
            - --junit=$(SWEEP)/sweep.xml
            - --allow-minor
          envFrom:
            - configMapRef: {name: sweep}
          resources:
            requests: {cpu: 100m, memory: 512Mi}
            limits: {memory: 4Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: sweeps, mountPath: /sweeps}
      volumes:
        - name: sweeps
          persistentVolumeClaim: {claimName: sweeps}
