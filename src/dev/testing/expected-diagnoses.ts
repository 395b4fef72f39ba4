import type { Diagnosis } from '../../results/diagnosis.ts';

/** The share of the cases that must get a diagnosis other than `undiagnosed`. */
export const SPECIFIC_SHARE_MIN = 0.8;

const FAILOVER = ['missing-after-failover', 'lost-in-failover', 'two-leaders'];
const RESTART = ['missing-after-restart', 'lost-in-restart'];

/**
 * The correct diagnoses of each planted bug that `gong run --defect` finds. The timing of a run
 * decides which one comes first. For an isolation anomaly, the entry is the name of the anomaly.
 * An empty list means that no pattern fits the bug.
 */
export const PLANTED_BUG_DIAGNOSES: Readonly<Record<string, readonly string[]>> = {
  'stale-leader-read': ['deposed-leader-read'],
  'keep-conflicting-entries': ['skipped-write', 'missing-after-failover'],
  'commit-without-quorum': [...FAILOVER, 'skipped-write'],
  'read-before-applied': ['follower-read', 'leader-read'],
  // The client receives the result of the second application, which may be a refusal.
  'retry-applied-twice': ['applied-twice', 'failed-write-applied'],
  'lock-granted-while-held': ['two-lock-holders'],
  'lock-released-by-others': ['foreign-release', 'two-lock-holders'],
  'token-starts-again': ['repeated-token'],
  'forwarded-twice': ['applied-twice'],
  'sync-that-lies': RESTART,
  'names-not-synced': RESTART,
  // These two break a threshold of availability, and cause no violation.
  'commit-needs-everybody': [],
  'reads-need-everybody': [],
  'client-loses-writes': [],
  'client-reads-old-values': ['follower-read', 'leader-read'],
  'txn-g0': ['G0'],
  'txn-g1a': ['G1a'],
  'txn-g1b': ['G1b'],
  'txn-g1c': ['G1c'],
  'txn-g-single': ['G-single'],
  'txn-long-fork': ['G-nonadjacent'],
  'txn-g2-item': ['G2-item'],
  'txn-lost-update': ['lost-update'],
  'txn-dirty-update': ['dirty-update'],
  'txn-internal': ['internal'],
  'txn-incompatible-order': ['incompatible-order'],
  'txn-duplicates': ['duplicate-elements'],
  'txn-session': ['G-single-process', 'G-nonadjacent-process', 'G2-item-process'],
  'txn-real-time': ['G-single-realtime', 'G-nonadjacent-realtime', 'G2-item-realtime'],
};

/** The same for the rows of the track record that have a finding, by target. */
export const REAL_SYSTEM_DIAGNOSES: Readonly<Record<string, readonly string[]>> = {
  etcd: ['follower-read', 'candidate-read', 'deposed-leader-read'],
  // An API server reports no role, so most of its stale reads fit no pattern.
  kubernetes: ['restarted-node-read'],
  consul: ['follower-read', 'candidate-read', 'deposed-leader-read'],
  zookeeper: ['follower-read'],
  nats: ['follower-read'],
  postgres: ['follower-read'],
  // The old primary may return the missed write later, which makes the read a stale read.
  redis: [...FAILOVER, 'new-leader-read'],
  valkey: [...FAILOVER, 'new-leader-read'],
  redlock: ['two-lock-holders'],
  // The run allows the lost updates of Galera, and therefore has no violation.
  mariadb: [],
  // A historical read is equally old on every node. Racing inserts both succeed.
  cockroachdb: ['follower-read', 'leader-read', 'condition-ignored'],
};

/**
 * Compares the diagnoses of a run with its row. A store that breaks an isolation level shows several
 * anomalies, so any of them may be the expected one. Otherwise the first specific diagnosis counts.
 */
export function rateDiagnoses(
  diagnoses: readonly Diagnosis[],
  expected: readonly string[],
): 'specific' | 'unspecific' | 'wrong' {
  const first = diagnoses.find(({ name }) => name !== 'undiagnosed');
  if (first === undefined) return 'unspecific';
  const names =
    first.anomaly === undefined ? [first.name] : diagnoses.map(({ anomaly }) => anomaly);
  return expected.some((name) => names.includes(name)) ? 'specific' : 'wrong';
}
