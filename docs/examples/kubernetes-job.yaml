# A nightly run on four pods. These commands remove the previous Job, and keep its results:
#   kubectl delete job/gong-night pod/gong-night-merge --ignore-not-found --cascade=foreground
#   kubectl apply -f kubernetes-job.yaml
#   kubectl wait job/gong-night --for 'jsonpath={.status.conditions[0].type}' --timeout 3h
# The wait also ends if the Job fails. A copy of one pod then merges the shards on the volume:
#   POD=$(kubectl get pods --selector job-name=gong-night --output name | head -n 1)
#   kubectl debug "$POD" --copy-to gong-night-merge --container gong --profile baseline \
#     -- node_modules/.bin/gong merge results
#   kubectl wait pod/gong-night-merge --for 'jsonpath={..terminated.exitCode}' --timeout 10m
#   kubectl logs gong-night-merge
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: gong-results
spec:
  # All pods write to this volume. Add a storageClassName if the default class lacks this mode.
  accessModes: [ReadWriteMany]
  resources:
    requests: { storage: 10Gi }
---
apiVersion: batch/v1
kind: Job
metadata:
  name: gong-night
spec:
  completionMode: Indexed
  completions: 4
  parallelism: 4
  # A failed pod has a finding, so it is not retried. The other pods continue.
  backoffLimitPerIndex: 0
  # A pod whose machine is lost restarts, and resumes its shard.
  podFailurePolicy:
    rules:
      - action: Ignore
        onPodConditions: [{ type: DisruptionTarget, status: 'True' }]
  template:
    spec:
      restartPolicy: Never
      containers:
        - name: gong
          # Your project, after `npm ci && npx gong --version`, which installs Gong's runtime.
          image: registry.example/my-store-tests:latest
          workingDir: /app
          # Kubernetes counts pods from 0, Gong from 1.
          command:
            - sh
            - -c
            - >-
              exec node_modules/.bin/gong nightly
              --shard "$((JOB_COMPLETION_INDEX + 1))/4"
              --results-dir "results/$JOB_COMPLETION_INDEX"
          resources:
            requests: { cpu: '2', memory: 4Gi }
          volumeMounts:
            - { name: results, mountPath: /app/results }
      volumes:
        # Later nightly runs plan from the logs in this volume.
        - name: results
          persistentVolumeClaim: { claimName: gong-results }
