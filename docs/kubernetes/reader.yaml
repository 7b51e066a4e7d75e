# A pod that reads the nightly bundles.
apiVersion: v1
kind: Pod
metadata:
  name: kraftlens-reader
spec:
  restartPolicy: Never
  # If it were forgotten on another machine, the CronJob could not mount the volume.
  activeDeadlineSeconds: 3600
  securityContext:
    runAsNonRoot: true
    runAsUser: 1001
    runAsGroup: 1001
    fsGroup: 1001
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile: {type: RuntimeDefault}
  automountServiceAccountToken: false
  containers:
    - name: kraftlens
      image: example.com/kraftlens:0.2.0
      # Waits for input that never comes. The work is done with `kubectl exec`.
      args: [info, "-"]
      stdin: true
      securityContext:
        readOnlyRootFilesystem: true
        allowPrivilegeEscalation: false
        capabilities: {drop: [ALL]}
      volumeMounts:
        - {name: bundles, mountPath: /backups/kafka, readOnly: true}
  volumes:
    - name: bundles
      persistentVolumeClaim: {claimName: kraftlens-bundles, readOnly: true}
