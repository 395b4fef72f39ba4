import type { JudgeVerdict } from '../../../results/verdict.ts';

/** One system with one setting: a row of the track record. */
export interface TrackRecordCase {
  readonly name: string;
  readonly target: string;
  /** The guarantee that the system's documentation gives for this setting. */
  readonly promise: string;
  /** Additional flags for `gong run`. */
  readonly flags: string;
  /** Operations per second; by default 300. */
  readonly rate?: number;
  /** The duration of a run that must pass (by default 20 s), or the time limit for a finding (60 s). */
  readonly seconds?: number;
  /** The number of seeds; by default 5 for a finding, and otherwise 10. */
  readonly seeds?: number;
  /** The anomaly that every run must find. Without it, every run must pass. */
  readonly finding?: ExpectedAnomaly;
}

interface ExpectedAnomaly {
  readonly name: string;
  /** Returns whether the verdict has this particular anomaly. */
  readonly isIn: (verdict: JudgeVerdict) => boolean;
  /** True if the isolation level allows the anomaly, so that the run exits 0. */
  readonly isAllowed?: boolean;
}

/** If writes overlap, the proof of a stale read may need two reads. */
const STALE_READS_FINDING: ExpectedAnomaly = {
  name: 'stale reads',
  isIn: ({ stale, failures }) =>
    stale.total > 0 ||
    failures.some(({ counterexample }) => counterexample?.operations.some(({ f }) => f === 'read')),
};

/** The old primary acknowledged a write that the new primary does not have. */
const LOST_WRITES_FINDING: ExpectedAnomaly = {
  name: 'lost writes',
  isIn: ({ failures }) =>
    failures.some(({ couldNotPlace: { node }, counterexample }) => {
      const proof = counterexample?.operations.filter(({ isWeak }) => !isWeak) ?? [];
      return node !== 'n1' && proof.some((one) => one.node === 'n1');
    }),
};

const TWO_LOCK_HOLDERS_FINDING: ExpectedAnomaly = {
  name: 'two holders',
  isIn: ({ failures }) =>
    failures.some(({ couldNotPlace: { f, applied } }) => f === 'acquire' && applied),
};

const TWO_CREATES_FINDING: ExpectedAnomaly = {
  name: 'two inserts of one key',
  isIn: ({ failures }) =>
    failures.some(({ couldNotPlace: { f, applied } }) => f === 'cas' && applied),
};

const LOST_UPDATES_FINDING: ExpectedAnomaly = {
  name: 'lost updates',
  isIn: ({ transactions }) =>
    transactions?.anomalies.some(({ name }) => name === 'lost-update') === true,
  isAllowed: true,
};

const FOLLOWER_FAULT_FLAGS = '--nemesis partition:follower,kill:follower,pause:follower';
/** Each kind of fault hits an API server, and the leader of etcd. */
export const KUBERNETES_FAULTS: string = ['partition', 'kill', 'pause']
  .map((kind) => `${kind}:role=apiserver,${kind}:leader`)
  .join(',');
const STALE_READS_PROMISE_TEXT = 'reads may be stale';

function makeFailoverCase(name: string, target: string): TrackRecordCase {
  // With these settings the old primary stops before the new one serves, so no read is merely stale.
  const settings = ['sentinels=3', 'minReplicas=1', 'downAfter=4s'];
  const set = settings.map((one) => `--set ${target}.${one}`).join(' ');
  return {
    name: `${name} with Sentinel`,
    target,
    promise: 'a failover may lose writes',
    flags: `${set} --read-mode primary --nemesis partition:leader`,
    finding: LOST_WRITES_FINDING,
  };
}

function makeCockroachCase(workload: string, promise: string): TrackRecordCase {
  return {
    name: `CockroachDB, \`${workload}\``,
    target: 'cockroachdb',
    promise,
    // The racing inserts of `register` have a case of their own.
    flags: `--cluster netns --workload ${workload} --no-absent-keys --nemesis partition:leader,kill:leader,pause:leader`,
    rate: 50,
    // Each fault lasts until the lease has expired, which extends the run.
    seconds: 18,
    seeds: 5,
  };
}

export const TRACK_RECORD_CASES: readonly TrackRecordCase[] = [
  {
    name: 'etcd',
    target: 'etcd',
    promise: 'linearizable',
    flags: '--nodes 3 --nemesis partition,kill,pause',
  },
  {
    name: 'etcd, `serializable`',
    target: 'etcd',
    promise: STALE_READS_PROMISE_TEXT,
    flags: '--nodes 3 --read-mode serializable --nemesis partition:leader',
    finding: STALE_READS_FINDING,
  },
  {
    name: 'Kubernetes, `consistent`',
    target: 'kubernetes',
    promise: 'linearizable',
    // A third of the requests wait for a silent etcd member, so the rate needs many clients.
    flags: `--nemesis ${KUBERNETES_FAULTS} --concurrency 30`,
    rate: 30,
    seconds: 35,
  },
  {
    name: 'Kubernetes, `cached`',
    target: 'kubernetes',
    promise: STALE_READS_PROMISE_TEXT,
    flags: '--read-mode cached --nemesis partition:role=apiserver',
    rate: 30,
    finding: STALE_READS_FINDING,
  },
  {
    name: 'Consul, `consistent`',
    target: 'consul',
    promise: 'linearizable',
    flags: '--nodes 3 --read-mode consistent --nemesis partition,kill',
  },
  {
    name: 'Consul, `stale`',
    target: 'consul',
    promise: STALE_READS_PROMISE_TEXT,
    flags: '--nodes 3 --read-mode stale --nemesis partition',
    finding: STALE_READS_FINDING,
  },
  {
    name: 'ZooKeeper with `sync`',
    target: 'zookeeper',
    promise: 'current under one leader',
    flags: FOLLOWER_FAULT_FLAGS,
  },
  {
    name: 'ZooKeeper, `quorum`',
    target: 'zookeeper',
    promise: 'linearizable',
    flags: '--read-mode quorum --nemesis partition:leader,kill:leader --nemesis-interval 8s',
    // The clients must catch up with their rate after each election.
    rate: 50,
  },
  {
    name: 'ZooKeeper without `sync`',
    target: 'zookeeper',
    promise: STALE_READS_PROMISE_TEXT,
    flags: '--read-mode local --nemesis slow:follower',
    finding: STALE_READS_FINDING,
  },
  {
    name: 'NATS, leader reads',
    target: 'nats',
    promise: 'current under one leader',
    flags: FOLLOWER_FAULT_FLAGS,
  },
  {
    name: 'NATS, leader killed',
    target: 'nats',
    promise: 'no write is lost',
    // An election takes up to nine seconds.
    flags: '--workload queue --nemesis kill:leader --nemesis-interval 20s',
  },
  {
    name: 'NATS, direct get',
    target: 'nats',
    promise: STALE_READS_PROMISE_TEXT,
    flags: '--read-mode direct --nemesis slow:follower',
    finding: STALE_READS_FINDING,
  },
  makeFailoverCase('Redis', 'redis'),
  makeFailoverCase('Valkey', 'valkey'),
  {
    name: '`redlock`, no persistence',
    target: 'redlock',
    promise: 'one holder, unless restarted',
    // A lock must be held through a restart, so locks do not expire and the key is not replaced.
    flags:
      '--set redlock.fsync=never --set workload.expiringShare=0 --key-ops 2000 --nemesis kill:majority',
    finding: TWO_LOCK_HOLDERS_FINDING,
  },
  {
    name: 'PostgreSQL alone',
    target: 'postgres',
    promise: 'linearizable',
    flags: '--nemesis kill,pause',
  },
  {
    name: 'PostgreSQL, async standby',
    target: 'postgres',
    promise: STALE_READS_PROMISE_TEXT,
    flags: '--nodes 3 --nemesis partition',
    finding: STALE_READS_FINDING,
  },
  {
    name: 'Patroni, `sync`',
    target: 'patroni',
    promise: 'a failover loses no write',
    flags: '--set patroni.replication=sync --nemesis partition:leader --nemesis-interval 20s',
  },
  {
    name: 'MariaDB alone',
    target: 'mariadb',
    promise: 'linearizable',
    flags: '--nemesis kill,pause',
  },
  {
    name: 'MariaDB with Galera',
    target: 'mariadb',
    promise: 'no lost update between nodes',
    // With one client for each node, transactions that overlap are on different nodes.
    flags: '--nodes 3 --concurrency 3 --isolation repeatable-read --set workload.length=12',
    finding: LOST_UPDATES_FINDING,
  },
  makeCockroachCase('register', 'linearizable'),
  makeCockroachCase('bank', 'serializable'),
  makeCockroachCase('list-append', 'serializable'),
  {
    name: 'CockroachDB, racing inserts',
    target: 'cockroachdb',
    promise: 'linearizable',
    // Only about one race in 50 shows the bug, and one node serves more races than a cluster.
    flags: '--nodes 1 --workload register --duration 3m',
    seconds: 180,
    finding: TWO_CREATES_FINDING,
  },
  {
    name: 'CockroachDB, `historical`',
    target: 'cockroachdb',
    promise: STALE_READS_PROMISE_TEXT,
    flags: '--read-mode historical',
    rate: 30,
    finding: STALE_READS_FINDING,
  },
];

/** Builds the arguments of `gong` for a case. */
export function buildRunArgs({
  target,
  flags,
  rate = 300,
  seconds = 20,
  finding,
}: TrackRecordCase): readonly string[] {
  const end = finding === undefined ? `--duration ${seconds}s` : '--stop-on-violation';
  return `run --target ${target} ${flags} --rate ${rate}/s ${end}`.split(' ');
}
