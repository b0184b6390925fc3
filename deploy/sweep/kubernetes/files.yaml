# A pod to copy files from the volume of the sweeps. deploy/sweep/README.md has the commands.
apiVersion: v1
kind: Pod
metadata:
  name: files
  namespace: lockstep-sweep
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  securityContext:
    runAsNonRoot: true
    runAsUser: 65532
    runAsGroup: 65532
    seccompProfile: {type: RuntimeDefault}
  containers:
    - name: files
      image: busybox # kubectl cp needs tar
      command: [sleep, "3600"]
      securityContext:
        allowPrivilegeEscalation: false
        capabilities: {drop: [ALL]}
      volumeMounts:
        - {name: sweeps, mountPath: /sweeps, readOnly: true}
  volumes:
    - name: sweeps
      persistentVolumeClaim: {claimName: sweeps, readOnly: true}
