# A sweep as an Indexed Job, one shard per pod (Kubernetes 1.29 or later). When all pods have ended:
#
#   kubectl logs --selector job-name=seaworthy --tail=-1 | grep '^{' | seaworthy merge - --html sweep.html
#
# The volume keeps the failures and the progress of all shards. Delete its claim before you test another build.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: seaworthy
spec:
  accessModes: [ReadWriteMany] # Needs a storage class that several nodes can mount.
  resources:
    requests: { storage: 10Gi }
---
apiVersion: batch/v1
kind: Job
metadata:
  name: seaworthy
spec:
  completionMode: Indexed
  completions: 16 # The N of --shard auto/N.
  parallelism: 16
  # A shard that finds a bug would find it again, and must not end the other shards.
  backoffLimitPerIndex: 0
  # A pod that was evicted is started again, and resumes its shard.
  podFailurePolicy:
    rules:
      - action: Ignore
        onPodConditions: [{ type: DisruptionTarget, status: "True" }]
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      securityContext:
        fsGroup: 65534 # The group of the image's user, who must be able to write to the volume.
      volumes:
        - name: out
          persistentVolumeClaim: { claimName: seaworthy }
      containers:
        - name: sweep
          image: registry.example.com/seaworthy:0.3.0 # Your build of the Containerfile.
          # The log mixes both outputs, so --quiet keeps progress out of the result.
          args: [sweep, --seeds=0..0, --swarm-seeds=10000, --shard=auto/16, --jobs=4, --resume, --format=json, --quiet]
          volumeMounts:
            - { name: out, mountPath: /work/seaworthy.out }
          resources:
            requests: { cpu: 4, memory: 2Gi }
          securityContext:
            runAsNonRoot: true
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
            seccompProfile: { type: RuntimeDefault }
