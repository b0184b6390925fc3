# One pod for each shard. kustomization.yaml sets the name and the number of pods.
apiVersion: batch/v1
kind: Job
metadata:
  name: SWEEP-shards
  labels: {app.kubernetes.io/name: lockstep-sweep}
spec:
  completionMode: Indexed
  completions: 1
  parallelism: 1
  # A pod that fails by accident is repeated, and continues from its report.
  backoffLimitPerIndex: 3
  podFailurePolicy:
    rules:
      # The machine was drained or pre-empted. That is no failure.
      - action: Ignore
        onPodConditions: [{type: DisruptionTarget}]
      # The shard is complete, but runs failed or proved nothing. A repetition would give the same result.
      - action: FailIndex
        onExitCodes: {containerName: sim, operator: In, values: [1, 3, 4]}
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
          # Required probes are checked in the merged report, because one shard may be too small to reach them.
          args:
            - sweep
            - --seeds=$(SEEDS)
            - --scenario=$(SCENARIO)
            - --workers=$(WORKERS)
            - --report=$(SWEEP)/shard-$(JOB_COMPLETION_INDEX).json
            - --resume
            - --artefacts=$(SWEEP)/artefacts
            - --probes=off
            - --allow-minor
          envFrom:
            - configMapRef: {name: sweep}
          env:
            - name: WORKERS
              valueFrom:
                resourceFieldRef: {resource: limits.cpu}
          resources:
            requests: {cpu: "4", memory: 4Gi}
            limits: {cpu: "4", memory: 8Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: sweeps, mountPath: /sweeps}
      volumes:
        - name: sweeps
          persistentVolumeClaim: {claimName: sweeps}
