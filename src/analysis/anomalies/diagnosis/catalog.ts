import type { AnomalyKind } from '../../../contracts/anomaly.ts';
import type { Diagnosis, DiagnosisName } from '../../../results/diagnosis.ts';

const FAILOVER_CAUSE =
  'the leader acknowledged before enough replicas had the write, or a node without the write took over (Raft §5.3, §5.4)';
const RESTART_CAUSE =
  'the nodes acknowledged before the write was durable (Raft Figure 2, persistent state)';
const CATCH_UP_CAUSE =
  'the node serves reads before it has applied all acknowledged writes (Raft §8, thesis §6.4)';

export const STORAGE_SITE_CAUSE =
  'the store changes its files in an unsafe order, ignores a failed file operation, or acknowledges a write before it makes the call';

/** The causes for a write that had long been acknowledged, and so replicated and stored. */
export const OLD_WRITE_CAUSES: Readonly<Record<'failover' | 'restart', string>> = {
  failover:
    "a node without the write took over (Raft §5.4), or the new leader's state had diverged, for example through an incomplete snapshot (Raft §7)",
  restart:
    'recovery discards stored data, for example through an incomplete snapshot or an early compaction (Raft §7), or the nodes never store the data',
};

/** Replaces the causes that need several nodes. */
export const SINGLE_NODE_CAUSES: Readonly<Partial<Record<DiagnosisName, string>>> = {
  'skipped-write':
    'the node lost the write in a recovery or a compaction, or a concurrent update overwrote it',
  'applied-twice': 'a client repeats a request, or recovery applies a part of the log again',
  'repeated-token': 'the token counter is not part of the durable state',
};

export const DIAGNOSIS_TEXTS: Readonly<
  Record<
    Exclude<
      DiagnosisName,
      | 'isolation-anomaly'
      | 'eventual-anomaly'
      | 'broken-invariant'
      | 'lease-timing'
      | 'listing-anomaly'
      | 'undiagnosed'
    >,
    { readonly title: string; readonly typicalCause: string }
  >
> = {
  'deposed-leader-read': {
    title: 'Stale read from a deposed leader',
    typicalCause:
      'the leader serves reads without confirming its leadership with a majority, or its lease lasts too long (Raft §8)',
  },
  'new-leader-read': {
    title: 'Stale read from a new leader',
    typicalCause:
      'the leader serves reads before it has the latest state (Raft §8: before it has committed an entry of its own term)',
  },
  'leader-read': {
    title: 'Stale read from the leader',
    typicalCause:
      'a cache serves the read, or the leader responds before it has applied the write (Raft §8)',
  },
  'follower-read': {
    title: 'Stale read from a follower',
    typicalCause:
      "the follower serves reads from a copy that lags (Raft §8, thesis §6.4: without waiting for the leader's commit index)",
  },
  'candidate-read': {
    title: 'Stale read from a candidate',
    typicalCause:
      'the node serves reads from its own copy during an election (Raft §8, thesis §6.4)',
  },
  'restarted-node-read': {
    title: 'Stale read from a restarted node that had not caught up',
    typicalCause: CATCH_UP_CAUSE,
  },
  'new-node-read': {
    title: 'Stale read from a new node that had not caught up',
    typicalCause: CATCH_UP_CAUSE,
  },
  'skipped-write': {
    title: 'Read that skips an acknowledged write',
    typicalCause:
      "the replicas applied different writes (Raft §5.3: a follower kept entries that conflict with the leader's)",
  },
  'replicas-diverged': {
    title: 'Replicas diverged',
    typicalCause:
      'a replica missed, reordered or added writes (Raft §5.3: entries that were never committed), or loaded an incomplete snapshot (Raft §7)',
  },
  'lost-in-failover': {
    title: 'Acknowledged writes lost in a failover',
    typicalCause: FAILOVER_CAUSE,
  },
  'lost-in-restart': {
    title: 'Acknowledged writes lost in a restart',
    typicalCause: RESTART_CAUSE,
  },
  'missing-after-failover': {
    title: 'Acknowledged write missing after a failover',
    typicalCause: FAILOVER_CAUSE,
  },
  'missing-after-restart': {
    title: 'Acknowledged write missing after a restart',
    typicalCause: RESTART_CAUSE,
  },
  'two-leaders': {
    title: 'Two leaders accepted writes',
    typicalCause: 'a leader acknowledges writes without a majority (Raft §5.2, §5.3)',
  },
  'applied-twice': {
    title: 'Write applied twice',
    typicalCause:
      'a client or a forwarding node repeats a request, and no session detects it (Raft §8)',
  },
  'delivered-twice': {
    title: 'Element delivered twice',
    typicalCause: 'an enqueue was applied twice, or a dequeue was lost (Raft §8)',
  },
  'event-repeated': {
    title: 'Watch received an event twice',
    typicalCause:
      'the watch resumed at an old revision after a snapshot or a reconnection, or the write was applied twice',
  },
  'failed-write-applied': {
    title: 'Failed write took effect',
    typicalCause:
      'the store or the client reports an unknown outcome as a failure, or reports the result of a retry (Raft §8)',
  },
  'value-never-written': {
    title: 'Value that no client wrote',
    typicalCause: 'data is corrupt, the client decodes it wrongly, or another writer uses the key',
  },
  'condition-ignored': {
    title: 'Create of an existing key, or update of an absent key',
    typicalCause:
      'the store skips the comparison, does not compare and write atomically, or has lost the earlier change; or the client omits the condition or misreads the response',
  },
  'two-lock-holders': {
    title: 'Two lock holders',
    typicalCause:
      'the store loses a grant, or does not check the holder when it grants or releases',
  },
  'foreign-release': {
    title: 'Lock released with the token of another grant',
    typicalCause: 'the store does not compare the token of a release with that of the holder',
  },
  'repeated-token': {
    title: 'Fencing token issued twice',
    typicalCause: 'the token counter is not part of the durable, replicated state',
  },
};

/** The texts of a pattern whose only evidence is that a compare-and-set was applied. */
export function withIgnoredCondition(name: 'failed-write-applied' | 'value-never-written'): {
  readonly title: string;
  readonly typicalCause: string;
} {
  const { title, typicalCause } = DIAGNOSIS_TEXTS[name];
  return {
    title: `${title}, or a compare-and-set ignored its condition`,
    typicalCause: `the store skips the comparison or the client omits the condition, for example on an absent key; or ${typicalCause}`,
  };
}

/** Every cause keeps the statements that hold only for Raft inside its citations. */
export function withoutRaft(diagnosis: Diagnosis): Diagnosis {
  const typicalCause = diagnosis.typicalCause?.replaceAll(/ \(Raft [^)]*\)/g, '') ?? null;
  return { ...diagnosis, typicalCause };
}

/** The titles of violations that fit no pattern. Each states no more than its kind does. */
export const UNDIAGNOSED_TITLES: Readonly<Record<AnomalyKind, string>> = {
  'value-never-written': 'Value that the writes do not explain',
  'lost-write': 'Acknowledged writes lost',
  'failed-write-visible': 'Value that the successful writes do not explain',
  duplicate: 'Duplicate',
  'two-holders': 'Two lock holders',
  'lost-update': 'Update of an overwritten value',
  'dirty-read': 'Read of a write that later disappeared',
  other: 'Operations without a legal order',
  'read-skew': 'Read skew',
  'long-fork': 'Long fork',
  'write-skew': 'Write skew',
  'stale-or-lost': 'Read that misses a write',
  'stale-read': 'Stale read',
};
