# A benchmark from four pods, which start their load in three minutes.
# These commands remove the previous Job, and keep its results:
#   kubectl delete job/gong-bench pod/gong-bench-merge --ignore-not-found --cascade=foreground
#   sed "s/UNIX_TIME/$(($(date +%s) + 180))/" kubernetes-bench-job.yaml | kubectl apply -f -
#   kubectl wait job/gong-bench --for 'jsonpath={.status.conditions[0].type}' --timeout 15m
# The wait also ends if the Job fails. A copy of one pod then merges the shards on the volume:
#   POD=$(kubectl get pods --selector job-name=gong-bench --output name | head -n 1)
#   kubectl debug "$POD" --copy-to gong-bench-merge --container gong --profile baseline \
#     -- node_modules/.bin/gong merge 'results/$(START)'
#   kubectl wait pod/gong-bench-merge --for 'jsonpath={..terminated.exitCode}' --timeout 10m
#   kubectl logs gong-bench-merge
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: gong-bench-results
spec:
  # All pods write to this volume. Add a storageClassName if the default class lacks this mode.
  accessModes: [ReadWriteMany]
  resources:
    requests: { storage: 10Gi }
---
apiVersion: batch/v1
kind: Job
metadata:
  name: gong-bench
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
        - name: results
          persistentVolumeClaim: { claimName: gong-bench-results }
