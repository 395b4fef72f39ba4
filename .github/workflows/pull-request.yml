name: pull request
on:
  pull_request:
permissions:
  contents: read
concurrency:
  group: pull-request-${{ github.ref }}
  cancel-in-progress: true
jobs:
  style:
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v6
        with: { persist-credentials: false }
      - uses: actions/setup-node@v6
        with: { node-version: 24, cache: npm }
      - run: npm ci
      - run: npm run check:format
      - run: npm run check:lint
      - run: npm run check:types
  tests:
    runs-on: ubuntu-latest
    timeout-minutes: 120
    env:
      SYSTEMS: consul,zookeeper,nats,redis,valkey,postgres,mariadb
    steps:
      - uses: actions/checkout@v6
        with: { persist-credentials: false }
      - uses: actions/setup-node@v6
        with: { node-version: 24, cache: npm }
      - run: sudo apt-get update && sudo apt-get install -y --no-install-recommends etcd-server iproute2 iptables
      - run: npm ci
      # Since 24.04, Ubuntu forbids the user namespaces of --cluster netns.
      - run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
      - run: node src/cli/gong.mjs target fetch ${SYSTEMS//,/ } etcd@3.4 etcd@3.5
      # The runner's image has Docker, Compose, Python and Chromium. Tests that need root or the
      # history collections, which are not in the repository, are reported as skipped.
      - run: npm test
      - run: npm run test:system
        env:
          GONG_REQUIRE: etcd,docker,compose,python,netns,seccomp,tracer,chromium,${{ env.SYSTEMS }}
