# A pod with the volumes of the stopped pod KAFKA_POD. Give it none of Kafka's labels.
apiVersion: v1
kind: Pod
metadata:
  name: repair-KAFKA_POD
  labels: {app: kraftlens-repair}
spec:
  restartPolicy: Never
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
        - {name: data, mountPath: /var/lib/kafka}
        - {name: config, mountPath: /etc/kafka, readOnly: true}
  volumes:
    - name: data
      persistentVolumeClaim: {claimName: data-KAFKA_POD}
    - name: config
      # For files that you saved in a Secret, write `secret: {secretName: NAME}` instead.
      configMap: {name: kafka-config}
