# A nightly run on four pods: kubectl create -f kubernetes-job.yaml
apiVersion: batch/v1
kind: Job
metadata:
  generateName: gong-night-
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
        # Later nightly runs plan from the logs in this volume. All pods write to it.
        - name: results
          persistentVolumeClaim: { claimName: gong-results }
