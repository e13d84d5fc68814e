# A fuzzing campaign in 20 shards. See docs/test/many-machines.md.
#
# Push Castaway's image to your registry and enter its name in the file. Next, create a ReadWriteMany
# PersistentVolumeClaim named campaign that user 65532 can write to, and start the Job:
#
#   kubectl create -f examples/ci/job.yaml
#
# The Job fails if any shard finds a violation. Each shard saves its progress in its own directory on the volume, so it
# can resume if its pod is evicted.
#
# This file has run against Kubernetes 1.34's API server and Job controller, but not with Castaway's image, a real
# kubelet, or a real volume.
apiVersion: batch/v1
kind: Job
metadata:
  generateName: castaway-
spec:
  completionMode: Indexed
  completions: 20
  parallelism: 20
  backoffLimitPerIndex: 3 # after a kill or an I/O error, a new pod resumes the shard
  podFailurePolicy:
    rules:
      - action: Ignore # an eviction does not count as an attempt
        onPodConditions: [{type: DisruptionTarget}]
      - action: FailIndex # a finding or invalid input would only repeat; the other shards continue
        onExitCodes: {operator: In, values: [1, 2]}
  template:
    spec:
      restartPolicy: Never
      securityContext: {runAsNonRoot: true, runAsUser: 65532, fsGroup: 65532}
      containers:
        - name: shard
          image: castaway # build it from the Dockerfile, and push it to your registry
          command:
            - sh
            - -ec
            - |
              export CASTAWAY_SHARD="$JOB_COMPLETION_INDEX/20"
              export CASTAWAY_FIRST_SEED=$((0x${JOB_UID%%-*})) # the same in all pods, and new for each Job
              exec castaway fuzz --quiet --jobs 1 --out "/campaign/$JOB_UID/$JOB_COMPLETION_INDEX"
          env:
            - name: CASTAWAY_FOR
              value: 6h
            - name: JOB_UID
              valueFrom:
                fieldRef: {fieldPath: "metadata.labels['batch.kubernetes.io/controller-uid']"}
          resources: {requests: {cpu: "1"}, limits: {cpu: "1"}}
          volumeMounts: [{name: campaign, mountPath: /campaign}]
      volumes:
        - name: campaign
          persistentVolumeClaim: {claimName: campaign} # must be ReadWriteMany: the pods run on several nodes
