# A sweep as an Indexed Job, one shard per pod (Kubernetes 1.29 or later). When all pods have ended:
#
#   kubectl logs --selector job-name=seaworthy --tail=-1 | grep '^{' | seaworthy merge - --html sweep.html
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
  # A pod that was evicted is started again.
  podFailurePolicy:
    rules:
      - action: Ignore
        onPodConditions: [{ type: DisruptionTarget, status: "True" }]
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      containers:
        - name: sweep
          image: registry.example.com/seaworthy:0.1.7 # Your build of the Containerfile.
          # The log mixes both outputs, so --quiet keeps progress out of the result.
          args: [sweep, --seeds=0..0, --swarm-seeds=10000, --shard=auto/16, --jobs=4, --format=json, --quiet]
          resources:
            requests: { cpu: 4, memory: 2Gi }
          securityContext:
            runAsNonRoot: true
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
            seccompProfile: { type: RuntimeDefault }
