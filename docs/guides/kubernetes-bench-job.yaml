# A benchmark from four pods, which start their load in three minutes:
#   sed "s/UNIX_TIME/$(($(date +%s) + 180))/" kubernetes-bench-job.yaml | kubectl create -f -
# Afterwards, run `gong merge results/START` on the volume, where START is that time.
apiVersion: batch/v1
kind: Job
metadata:
  generateName: gong-bench-
spec:
  completionMode: Indexed
  completions: 4
  parallelism: 4
  # A pod that starts again would miss the schedule.
  backoffLimitPerIndex: 0
  template:
    spec:
      restartPolicy: Never
      containers:
        - name: gong
          # Your project, after `npm ci && npx gong --version`, which installs Gong's runtime.
          image: registry.example/my-store-tests:latest
          workingDir: /app
          env:
            - { name: START, value: 'UNIX_TIME' }
            - { name: ENDPOINTS, value: 'http://etcd-0.etcd:2379,http://etcd-1.etcd:2379' }
          # Kubernetes counts pods from 0, Gong from 1.
          command:
            - sh
            - -c
            - >-
              exec node_modules/.bin/gong bench --target etcd --endpoints "$ENDPOINTS"
              --operations ycsb-a --connections 64 --duration 60s --all-nodes
              --shard "$((JOB_COMPLETION_INDEX + 1))/4" --start-at "$START"
              --results-dir "results/$START/$JOB_COMPLETION_INDEX"
          resources:
            requests: { cpu: '2', memory: 2Gi }
          volumeMounts:
            - { name: results, mountPath: /app/results }
      volumes:
        # All pods write to this volume.
        - name: results
          persistentVolumeClaim: { claimName: gong-results }
