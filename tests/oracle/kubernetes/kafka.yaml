# A locked-down StatefulSet on the volumes of a real cluster. A shell takes the place of Kafka.
# Until its volume is repaired, kafka-2 crashes, and so does the init container of kafka-3.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: kafka
spec:
  replicas: 3
  ordinals: {start: 1}
  podManagementPolicy: Parallel
  persistentVolumeClaimRetentionPolicy: {whenScaled: Delete}
  selector:
    matchLabels: {app: kafka}
  template:
    metadata:
      labels: {app: kafka}
    spec:
      # Longer than the drill waits, so that a debug container that ignores SIGTERM fails it.
      terminationGracePeriodSeconds: 3600
      securityContext: {fsGroup: 1001, fsGroupChangePolicy: OnRootMismatch}
      initContainers:
        - name: init
          image: busybox:1
          command: [sh, -ec, '[ $HOSTNAME != kafka-3 ] || ls -d /var/lib/kafka/data/*.kraftlens-*']
          # The user is set here and not for the pod, so a debug container does not inherit it.
          securityContext: &restricted
            runAsNonRoot: true
            runAsUser: 1001
            runAsGroup: 1001
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
            seccompProfile: {type: RuntimeDefault}
          volumeMounts: &mounts
            - {name: data, mountPath: /var/lib/kafka}
            - {name: config, mountPath: /etc/kafka}
            - {name: tmp, mountPath: /tmp}
      containers:
        - name: kafka
          image: busybox:1
          command:
            - sh
            - -ec
            - |
              trap exit TERM
              head -c 6000000 /dev/zero > /tmp/filler || true
              [ $HOSTNAME != kafka-2 ] || ls -d /var/lib/kafka/data/*.kraftlens-*
              sleep inf &
              wait
          securityContext: *restricted
          volumeMounts: *mounts
      volumes:
        - name: config
          configMap: {name: kafka-config}
        - name: tmp
          emptyDir: {medium: Memory, sizeLimit: 5Mi}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
