name: nightly
on:
  schedule:
    - cron: '41 1 * * *'
  workflow_dispatch:
permissions:
  contents: read
# Each branch has one log, so its runs take turns.
concurrency:
  group: nightly-${{ github.ref }}
  cancel-in-progress: false
jobs:
  night:
    runs-on: ubuntu-latest
    timeout-minutes: 150
    strategy:
      # One failed shard must not cancel the others.
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4]
    steps:
      # The history tells a fix from an old commit whose job runs again.
      - uses: actions/checkout@v6
        with: { persist-credentials: false, fetch-depth: 0 }
      - uses: actions/setup-node@v6
        with: { node-version: 24, cache: npm }
      - run: npm ci
      # The log of earlier nightly runs, from which this one is planned.
      - uses: actions/cache/restore@v5
        with:
          path: results/nights/log.jsonl
          key: nights:${{ github.ref_name }}:${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: 'nights:${{ github.ref_name }}:'
      - run: node src/cli/gong.mjs nightly --config .github/nights.json --shard ${{ matrix.shard }}/4
      - uses: actions/upload-artifact@v6
        if: always()
        with:
          name: night-${{ matrix.shard }}
          path: |
            results
            !results/latest
          retention-days: 30
  # The long forms of all tests and scenarios, and the performance limits.
  long-forms:
    runs-on: ubuntu-latest
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        command:
          - GONG_RUNS=all npm test
          - GONG_RUNS=all npm run test:system
          - npm run bench:limits -- --shard 1/4
          - npm run bench:limits -- --shard 2/4
          - npm run bench:limits -- --shard 3/4
          - npm run bench:limits -- --shard 4/4
          - npm run bench:detection -- rates
          - npm run bench:raft
          - npm run bench:failover
          - npm run bench:sim
          - npm run acceptance -- all --shard 1/6
          - npm run acceptance -- all --shard 2/6
          - npm run acceptance -- all --shard 3/6
          - npm run acceptance -- all --shard 4/6
          - npm run acceptance -- all --shard 5/6
          - npm run acceptance -- all --shard 6/6
    env:
      SYSTEMS: kubernetes,consul,zookeeper,nats,redis,valkey,postgres,mariadb,cockroachdb
    steps:
      # The scenario `upgrade` builds a released commit.
      - uses: actions/checkout@v6
        with: { persist-credentials: false, fetch-depth: 0 }
      - uses: actions/setup-node@v6
        with: { node-version: 24, cache: npm }
      # Only conda-forge has Kubernetes, CockroachDB, MinIO and SeaweedFS.
      - uses: mamba-org/setup-micromamba@v2
      - run: micromamba create --quiet --yes --prefix "$RUNNER_TEMP/s3" --channel conda-forge minio-server seaweedfs && echo "$RUNNER_TEMP/s3/bin" >> "$GITHUB_PATH"
      - run: sudo apt-get update && sudo apt-get install -y --no-install-recommends etcd-server iproute2 iptables python3-lmdb rocksdb-tools python3-pysyncobj go-dqlite openvswitch-common pgbouncer pgpool2 golang-go golang-github-hashicorp-raft-boltdb-dev
      - run: npm ci
      # Since 24.04, Ubuntu forbids the user namespaces of --cluster netns.
      - run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
      - run: node src/cli/gong.mjs target fetch ${SYSTEMS//,/ } etcd@3.4 etcd@3.5
      # The runner's image has Docker, Compose, Python and Chromium. Tests that need root or the
      # history collections, which are not in the repository, are reported as skipped.
      - run: ${{ matrix.command }}
        env:
          GONG_REQUIRE: etcd,docker,compose,python,engines,go,pysyncobj,dqlite,hashicorp,netns,seccomp,tracer,compilers,pgbouncer,pgpool,chromium,s3,${{ env.SYSTEMS }}
  # The current node must open the data of the released one.
  upgrade:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
        with: { persist-credentials: false, fetch-depth: 0 }
      - uses: actions/setup-node@v6
        with: { node-version: 24, cache: npm }
      - run: npm ci
      - run: node src/cli/gong.mjs run --workload churn --nemesis rolling:upgrade,partition,kill --from c8fea27 --to HEAD --duration 5m --rate 500/s
      - uses: actions/upload-artifact@v6
        if: failure()
        with:
          name: upgrade
          path: |
            results
            !results/latest
          retention-days: 30
  # Merges the shards into one summary, and one log for planning the next run.
  summary:
    needs: night
    if: always()
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v6
        with: { persist-credentials: false }
      - uses: actions/setup-node@v6
        with: { node-version: 24, cache: npm }
      - run: npm ci
      - uses: actions/download-artifact@v7
        with: { pattern: night-*, path: parts }
      # If only this job runs again, its shards lack the nights since.
      - uses: actions/cache/restore@v5
        with:
          path: results/nights/log.jsonl
          key: nights:${{ github.ref_name }}:${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: 'nights:${{ github.ref_name }}:'
      - run: node src/cli/gong.mjs merge parts
      # The log matters most after a failure.
      - uses: actions/cache/save@v5
        if: always()
        with:
          path: results/nights/log.jsonl
          key: nights:${{ github.ref_name }}:${{ github.run_id }}-${{ github.run_attempt }}
      - uses: actions/upload-artifact@v6
        if: always()
        with:
          name: night
          path: |
            results
            !results/latest
          retention-days: 30
