import type { NodeId } from '../../raft/core/types.ts';
import { ViolationError } from '../violation.ts';

/** The invariants that are checked after every event of a simulated run. */
export const INVARIANT_DESCRIPTIONS = {
  'election-safety': {
    section: 'Raft §5.2, Figure 3',
    description: 'at most one leader is elected in a term',
  },
  'leader-append-only': {
    section: 'Raft §5.3, Figure 3',
    description: 'a leader never overwrites or deletes entries of its own log',
  },
  'log-matching': {
    section: 'Raft §5.3, Figure 3',
    description: 'two logs with an entry of the same index and term are equal up to that entry',
  },
  'leader-completeness': {
    section: 'Raft §5.4, Figure 3',
    description: 'a committed entry is in the log of every leader of a later term',
  },
  'state-machine-safety': {
    section: 'Raft §5.4.3, Figure 3',
    description: 'no two nodes ever commit or apply different entries at the same index',
  },
  'committed-by-leader': {
    section: 'Raft §5.3, Figure 2 (AppendEntries)',
    description: 'a follower commits only entries that a leader has committed',
  },
  'acknowledgement-on-disk': {
    section: 'Raft §5.3, Figure 2 (persistent state)',
    description: "an entry that a follower acknowledges is on its disk and matches the leader's",
  },
  'acknowledged-on-majority-of-disks': {
    section: 'Raft §5.3, §8, Figure 2 (persistent state)',
    description: 'a committed entry is on the disks of a majority and stays there',
  },
  'applied-never-back': {
    section: 'Raft Figure 2 (lastApplied)',
    description: 'between restarts a node applies only committed entries, in order and once each',
  },
  'commit-never-back': {
    section: 'Raft Figure 2 (commitIndex)',
    description: "a node's commit index never decreases between restarts",
  },
  'disk-term-never-back': {
    section: 'Raft §5.1, Figure 2 (currentTerm)',
    description: "a node's durable term never decreases, even across restarts",
  },
  'vote-kept': {
    section: 'Raft §5.2, Figure 2 (votedFor)',
    description: 'a vote is durable before it is sent, and a restart does not change it',
  },
  'vote-for-complete-log': {
    section: 'Raft §5.4.1',
    description:
      "a vote goes only to a candidate whose log is at least as up-to-date as the voter's",
  },
  'synced-found-again': {
    section: 'Raft §5.1, Figure 2 (persistent state)',
    description: 'a restarted node recovers everything that was synced to its disk',
  },
  'read-confirmed': {
    section: 'Raft §8, thesis §6.4',
    description:
      'a linearizable read is served only after a majority has confirmed the leader since the read arrived',
  },
  'read-reflects-acknowledged': {
    section: 'Raft §8, thesis §6.4',
    description:
      'a linearizable read reflects everything that was acknowledged before it reached a node',
  },
  'applied-alike': {
    section: 'Raft §2 (replicated state machines)',
    description: 'an entry has the same effect and result on every node',
  },
  'session-once': {
    section: 'thesis §6.3',
    description:
      "a session's write takes effect at most once, and every retry gets the first response",
  },
  'lock-fenced': {
    section: 'Chubby (Burrows 2006) §2.4',
    description: 'a lock is never granted while it is held, and each grant has a greater token',
  },
  'one-change-at-a-time': {
    section: 'Raft §6, Figure 11; thesis §4.1',
    description:
      'the majorities of consecutive configurations overlap, and a change starts from a committed one',
  },
  'elected-by-quorum': {
    section: 'Raft §5.2, §6',
    description: 'a leader has the votes of a quorum of the configuration in its log',
  },
  'who-left-leads-no-more': {
    section: 'Raft §6',
    description: 'a leader steps down once a configuration without it is committed',
  },
  'confirmed-change-was-made': {
    section: 'Raft §6',
    description:
      'a membership change is confirmed only if exactly those voters were committed after the request',
  },
  'snapshot-of-committed': {
    section: 'Raft §7',
    description: 'a snapshot covers exactly the committed entries up to its last index',
  },
  'snapshot-found-again': {
    section: 'Raft §7',
    description: 'a node starts from the newest undamaged snapshot on its disk',
  },
  'snapshot-is-the-state': {
    section: 'Raft §7, §5.4.3',
    description: 'a snapshot holds the same state as applying the log',
  },
  'sent-snapshot-is-whole': {
    section: 'Raft §7',
    description:
      'a follower receives a damaged snapshot only if a disk was damaged, even if the sender changes',
  },
  'compacted-behind-snapshot': {
    section: 'Raft §7',
    description: 'entries are compacted only after a snapshot that covers them is durable',
  },
  'log-bounded': {
    section: 'Raft §7',
    description:
      'the in-memory log stays within a small multiple of `raft.snapshot…Bytes` under any load',
  },
  'own-directory': {
    section: 'Raft Figure 2 (persistent state)',
    description: "no node starts on a copy of another node's directory",
  },
  'lease-exclusive': {
    section: 'thesis §6.4.1',
    description: 'no leader serves a lease read after another leader was elected in a later term',
  },
  'node-failed': {
    section: 'assertions in the Raft node',
    description: 'a node exits only if its disk failed or was damaged',
  },
} as const;

/** Reports a violated invariant with the nodes involved and an explanation. */
export type ViolationCallback = (
  invariant: keyof typeof INVARIANT_DESCRIPTIONS,
  nodes: readonly NodeId[],
  explanation: string,
) => void;

/** The simulation services that invariants use. */
export interface SimClockAndAbort {
  /** Returns the simulated time in nanoseconds. */
  now(): number;
  /** Ends the run after the current event. */
  abortRun(error: Error): void;
}

/** Creates a reporter that ends the run at the first violation and ignores its consequences. */
export function makeViolationReporter(sim: SimClockAndAbort): ViolationCallback {
  let hasBroken = false;
  return (invariant, nodes, sentence) => {
    if (hasBroken) return;
    hasBroken = true;
    const { section } = INVARIANT_DESCRIPTIONS[invariant];
    sim.abortRun(new ViolationError({ invariant, section, sentence, atNs: sim.now(), nodes }));
  };
}
