# A bundle of kafka-1 every night. Both volumes must be usable on the machine of that pod.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: kraftlens-bundles
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: {storage: 10Gi}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: kraftlens-nightly
spec:
  schedule: "30 2 * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      # A pod that cannot be scheduled must fail the Job, or it would block all later nights.
      activeDeadlineSeconds: 3600
      template:
        spec:
          restartPolicy: Never
          # Two pods can share a ReadWriteOnce volume only on one machine.
          affinity:
            podAffinity:
              requiredDuringSchedulingIgnoredDuringExecution:
                - topologyKey: kubernetes.io/hostname
                  labelSelector:
                    matchLabels: {statefulset.kubernetes.io/pod-name: kafka-1}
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
              args:
                - bundle
                - /var/lib/kafka/data
                - --server-properties=/etc/kafka/kafka-1.properties
                # The name only has to be unique: bundles are ordered by their content.
                - --out=/backups/kafka/$(POD_NAME).tar.gz
              env:
                - name: POD_NAME
                  valueFrom:
                    fieldRef: {fieldPath: metadata.name}
              securityContext:
                readOnlyRootFilesystem: true
                allowPrivilegeEscalation: false
                capabilities: {drop: [ALL]}
              volumeMounts:
                - {name: data, mountPath: /var/lib/kafka, readOnly: true}
                - {name: config, mountPath: /etc/kafka, readOnly: true}
                - {name: bundles, mountPath: /backups/kafka}
          volumes:
            - name: data
              # Read-only here too, so that fsGroup does not change the files of a running Kafka.
              persistentVolumeClaim: {claimName: data-kafka-1, readOnly: true}
            - name: config
              configMap: {name: kafka-config}
            - name: bundles
              persistentVolumeClaim: {claimName: kraftlens-bundles}
