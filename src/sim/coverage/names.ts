export interface CounterDefinition {
  /** A one-line description of the counted event. */
  readonly description: string;
  /** The smallest cluster in which the event can occur. Defaults to 1. */
  readonly nodes?: number;
}

/** Counters derived from the steps of the Raft core. */
const RAFT_STEP_COUNTERS = {
  'pre-vote-started': { description: 'a node started a pre-vote', nodes: 2 },
  'pre-vote-failed': { description: 'a pre-vote timed out and was repeated', nodes: 2 },
  'pre-vote-refused': { description: 'a node rejected a pre-vote', nodes: 2 },
  'pre-vote-refused-older-log': {
    description: "a pre-vote was rejected because the candidate's log is behind",
    nodes: 2,
  },
  'pre-vote-refused-disturbance': {
    description: 'a pre-vote was rejected because a leader is active',
    nodes: 2,
  },
  'election-started': { description: 'a candidate started a new term' },
  'election-won': { description: 'a candidate was elected' },
  'election-failed': { description: 'an election timed out', nodes: 2 },
  'split-vote': { description: 'two candidates failed in a term without a leader', nodes: 3 },
  'candidate-gave-way': {
    description: "a candidate became a follower of its term's leader",
    nodes: 3,
  },
  'vote-granted': { description: 'a node voted for another node', nodes: 2 },
  'vote-refused-older-log': {
    description: "a vote was rejected because the candidate's log is behind",
    nodes: 3,
  },
  'vote-refused-given-already': {
    description: 'a vote was rejected because the node had already voted',
    nodes: 3,
  },
  'vote-refused-disturbance': {
    description: 'a vote was rejected because a leader is active',
    nodes: 3,
  },
  'vote-refused-older-term': { description: 'a vote request had an old term', nodes: 3 },
  'stepped-down-without-quorum': {
    description: 'a leader stepped down after losing contact with a quorum',
    nodes: 2,
  },
  'stepped-down-for-higher-term': { description: 'a leader saw a higher term', nodes: 2 },
  'conflict-truncated': { description: 'a follower truncated conflicting entries', nodes: 3 },
  'entry-truncated': { description: 'an entry was removed by a truncation', nodes: 3 },
  'append-rejected': { description: "an append did not match the follower's log", nodes: 2 },
  'append-of-older-term': { description: 'a node received an append of an old term', nodes: 3 },
  'append-repeated': { description: "an append repeated the end of the follower's log", nodes: 2 },
  'append-older': { description: 'an append repeated earlier entries of the log', nodes: 2 },
  'probe-after-rejection': {
    description: "a leader probed for a follower's match index",
    nodes: 2,
  },
  'probe-after-disconnection': {
    description: 'a leader lost a connection to a follower',
    nodes: 2,
  },
  'append-batched': { description: 'an append carried several entries', nodes: 2 },
  'append-pipelined': { description: 'an append was sent before the previous response', nodes: 2 },
  'older-term-committed-with-newer': {
    description: 'an entry of an older term was committed along with one of the current term',
    nodes: 2,
  },
  'figure-8': {
    description:
      'a later leader replicated an older-term entry to a majority, which must not commit it',
    nodes: 3,
  },
  'read-round-opened': { description: 'a leader started a quorum round for reads', nodes: 2 },
  'read-round-joined': { description: 'one quorum round confirmed several reads', nodes: 2 },
  'read-waited-for-own-commit': {
    description: "a read waited for the leader's first commit in its term",
    nodes: 2,
  },
  'read-refused-leadership-lost': {
    description: 'a read was rejected because its node lost leadership',
    nodes: 2,
  },
  'read-refused-leader-lost': {
    description: 'a follower read was rejected because no leader confirmed it',
    nodes: 2,
  },
  'read-index-asked': { description: 'a follower requested a read index', nodes: 2 },
  'read-index-refused': { description: 'a read index request reached a non-leader', nodes: 2 },
  'read-index-batched': { description: 'one read index confirmed several reads', nodes: 2 },
  'follower-read-served': { description: 'a follower served a linearizable read', nodes: 2 },
  'follower-read-committed': {
    description: 'a follower advanced its commit index from a read index response',
    nodes: 2,
  },
  'lease-read-served': { description: 'a leader confirmed a read by its lease' },
  'lease-read-at-follower': {
    description: "a leader confirmed a follower's read by its lease",
    nodes: 2,
  },
  'lease-lapsed-fell-back': {
    description: 'a lease read fell back to a quorum round because the leader had no lease',
    nodes: 2,
  },
  'lease-given-up': {
    description: 'a lease read fell back to a quorum round during a leadership transfer',
    nodes: 2,
  },
  'transfer-completed': { description: 'a leadership transfer completed', nodes: 2 },
  'transfer-aborted': { description: 'a leadership transfer was aborted', nodes: 2 },
  'transfer-refused': { description: 'a leadership transfer was rejected', nodes: 2 },
  'transfer-election-won': { description: 'the target of a transfer was elected', nodes: 2 },
  'transfer-vote-overrode': {
    description: 'a node voted for a transfer target although its leader was active',
    nodes: 2,
  },
  'timeout-now-late': { description: 'a transfer target ignored a late TimeoutNow', nodes: 2 },
  'refused-while-transferring': {
    description: 'a proposal was rejected during a leadership transfer',
    nodes: 2,
  },
  'proposals-together': { description: 'a leader appended several proposals in one step' },
  'proposal-refused': { description: 'a proposal was rejected by a non-leader', nodes: 2 },
  'proposal-replaced': {
    description: "another entry was committed at a proposal's index",
    nodes: 3,
  },
} as const;

/** Counters for membership changes (Raft §6). */
const MEMBERSHIP_COUNTERS = {
  'learner-added': { description: 'a leader added new members as learners' },
  'learner-caught-up': { description: 'learners caught up and entered a joint configuration' },
  'learner-given-up': { description: 'a change was aborted because learners lagged' },
  'configuration-appended': { description: 'a leader appended a configuration' },
  'configuration-committed': {
    description: 'a leader committed a configuration that is not joint',
  },
  'configuration-rolled-back': {
    description: 'a configuration was truncated with its entry',
    nodes: 3,
  },
  'joint-committed': { description: 'a leader committed a joint configuration', nodes: 2 },
  'committed-by-both-majorities': {
    description: 'an entry was committed in a joint configuration',
    nodes: 2,
  },
  'elected-while-joint': { description: 'a leader was elected in a joint configuration', nodes: 2 },
  'elected-without-own-vote': {
    description: 'a node was elected to commit a configuration that removes it',
    nodes: 2,
  },
  'change-finished-by-new-leader': {
    description: "a new leader completed its predecessor's membership change",
    nodes: 2,
  },
  'change-refused': { description: 'a membership change was rejected' },
  'change-confirmed': { description: 'a node acknowledged a membership change' },
  'change-left-unknown': {
    description: 'a membership change had an unknown outcome',
    nodes: 2,
  },
  'leader-removed-itself': {
    description: 'a leader committed its removal and stepped down',
    nodes: 2,
  },
  'node-joined-empty': { description: 'an empty node received its first configuration', nodes: 2 },
  'removed-node-asked-for-vote': {
    description: 'a removed node requested a vote',
    nodes: 2,
  },
  'vote-for-unknown-candidate': {
    description: 'a node voted for a candidate outside its configuration',
    nodes: 2,
  },
} as const;

/** Counters for client requests. */
const REQUEST_COUNTERS = {
  'request-forwarded': { description: 'a node forwarded a request to the leader', nodes: 2 },
  'request-without-leader': {
    description: 'a request arrived while no leader was known',
    nodes: 2,
  },
  'forwarded-answer-lost': { description: 'a forwarded request timed out', nodes: 2 },
  'request-timed-out': { description: 'a request that was not forwarded timed out' },
  'request-lost-with-node': { description: 'a node stopped with a request pending' },
  'session-retry-answered': {
    description: 'a retried session request succeeded',
  },
} as const;

/** Counters for applied entries. Each entry counts once per cluster. */
const APPLIED_ENTRY_COUNTERS = {
  'cas-not-applied': { description: 'a CAS did not find its expected value' },
  'session-opened': { description: 'a client opened a session' },
  'session-expired': { description: 'an idle session expired' },
  'session-refused': { description: 'a write had an expired session or an old sequence number' },
  'duplicate-entry-applied-once': {
    description: 'a duplicate session entry in the log had no effect',
  },
  'lock-granted': { description: 'a lock was granted' },
  'lock-refused': { description: 'a lock was requested while held' },
  'lock-expired': { description: 'an unreleased lock expired' },
  'txn-succeeded': { description: 'the conditions of a transaction held' },
  'txn-failed-branch': { description: 'the conditions of a transaction failed' },
} as const;

/** Counters for log writes, stops and starts. */
const LIFECYCLE_COUNTERS = {
  'group-commit': { description: 'one sync made the records of several steps durable' },
  'segment-rotated': { description: 'a log started a new segment' },
  restarted: { description: 'a node restarted' },
  'torn-tail-cut': { description: 'recovery truncated a torn write' },
  killed: { description: 'a process was killed, keeping the page cache' },
  'power-failure': { description: 'a node lost power' },
  'stopped-by-disk': { description: 'a node stopped on a disk error' },
  'start-failed': { description: 'a start failed on a disk error' },
  'start-refused': { description: 'a node refused to start on a damaged disk' },
  'crashed-in-recovery': { description: 'a node went down during recovery' },
} as const;

/** Counters for taking, sending and installing snapshots. */
const SNAPSHOT_COUNTERS = {
  'snapshot-taken': { description: 'a node wrote a snapshot of its state' },
  'snapshot-abandoned': { description: 'taking or receiving a snapshot was aborted' },
  'log-compacted': { description: 'a log was compacted after a snapshot' },
  'segment-removed': { description: 'a log segment covered by a snapshot was removed' },
  'snapshot-restored': { description: 'a node started from a snapshot' },
  'snapshot-replaced-log-at-start': {
    description: 'recovery found a snapshot that was ahead of the log',
    nodes: 2,
  },
  'snapshot-sent': { description: 'a leader began to send a snapshot', nodes: 2 },
  'snapshot-resumed': { description: 'an interrupted snapshot transfer resumed', nodes: 2 },
  'snapshot-older-ignored': {
    description: 'a node ignored a snapshot at or below its commit index',
    nodes: 2,
  },
  'snapshot-received': { description: 'a follower stored a complete snapshot', nodes: 2 },
  'snapshot-installed': { description: 'a follower installed a snapshot', nodes: 2 },
  'snapshot-damaged-fell-back': {
    description: 'recovery skipped a damaged snapshot for an older one or the log',
    nodes: 3,
  },
  'snapshot-damaged-on-the-way': {
    description: 'a follower received a damaged snapshot',
    nodes: 3,
  },
  'crash-while-snapshotting': { description: 'a node went down while it wrote a snapshot' },
  'crash-while-receiving': {
    description: 'a node went down while it received a snapshot',
    nodes: 2,
  },
  'crash-while-installing': {
    description: 'a node went down after storing a snapshot and before resetting its log',
    nodes: 2,
  },
} as const;

/** Counters for disk events. See `DISK_COUNTERS`. */
const DISK_EVENT_COUNTERS = {
  'torn-none': { description: 'a power failure lost an unsynced write' },
  'torn-prefix': { description: 'a power failure kept a prefix of an unsynced write' },
  'torn-whole': { description: 'an unsynced write survived a power failure' },
  'torn-holes': { description: 'a power failure left an unsynced write with holes' },
  'name-kept': { description: 'an unsynced directory change survived a power failure' },
  'name-lost': { description: 'a power failure undid a directory change' },
  'cache-kept': { description: 'unsynced data stayed in the page cache after a kill' },
  'ghost-read': { description: 'a read returned bytes that a failed sync had dropped' },
  'cache-evicted': { description: 'the page cache evicted bytes that a failed sync had dropped' },
  'sync-failed': { description: 'the sync of a file failed' },
  'directory-sync-failed': { description: 'the sync of a directory failed' },
  'read-failed': { description: 'a read failed' },
  'allocation-failed': { description: 'preallocating a segment failed' },
  'disk-full': { description: 'an append found the disk full' },
  'bit-flipped': { description: 'a bit of synced data flipped', nodes: 3 },
  'directory-copied': {
    description: "a node started on a copy of another node's directory",
    nodes: 2,
  },
  'directory-given-back': { description: 'a node got its own directory back', nodes: 2 },
  'directory-lost': { description: 'a node lost its directory and started empty', nodes: 3 },
} as const;

/** Counters for network, clock and process events. */
const MACHINE_EVENT_COUNTERS = {
  'connection-made': { description: 'a node connected to a peer', nodes: 2 },
  'connection-reset': { description: 'a connection was reset', nodes: 2 },
  'connection-half-open': {
    description: 'a peer lost power without closing its connection',
    nodes: 2,
  },
  'connection-stalled': { description: 'a sender closed a stalled connection', nodes: 2 },
  'dial-timed-out': { description: 'a connection attempt timed out', nodes: 2 },
  'message-lost': { description: 'a message was lost', nodes: 2 },
  'message-duplicated': { description: 'a message arrived twice', nodes: 2 },
  'message-overtaken': { description: 'a message arrived out of order', nodes: 2 },
  'message-held': { description: 'a message waited for a cut to heal', nodes: 2 },
  'message-dropped': {
    description: 'a message was lost with its connection or its receiver',
    nodes: 2,
  },
  'message-refused': {
    description: 'a node closed a connection after an invalid message',
    nodes: 2,
  },
  'node-paused': { description: 'a process was paused' },
  'node-resumed': { description: 'a paused process resumed' },
  'power-failure-while-down': { description: 'a stopped node also lost its page cache' },
  'clock-jumped': { description: 'a clock jumped ahead' },
  'clock-drifted': { description: 'a clock started to drift' },
  'clock-steadied': { description: 'a clock stopped drifting' },
  'crashed-at-port': { description: 'a process died in a port call' },
  'fault-began': { description: 'a scheduled fault started' },
  'fault-ended': { description: 'a scheduled fault ended' },
} as const;

/** One counter per port call, derived from the `call` of a `crashed-at-port` event. */
const CRASH_POINT_COUNTERS = {
  'crashed-at-Disk.list': { description: 'a process died while it listed its files' },
  'crashed-at-Disk.read': { description: 'a process died while it read a file' },
  'crashed-at-Disk.append': { description: 'a process died in an append' },
  'crashed-at-Disk.sync': { description: 'a process died in a sync' },
  'crashed-at-Disk.rename': { description: 'a process died in a rename' },
  'crashed-at-Disk.remove': { description: 'a process died while it removed a file' },
  'crashed-at-Disk.syncDirectory': { description: 'a process died in the sync of its directory' },
  'crashed-at-Network.send': { description: 'a process died while it sent a message', nodes: 2 },
  'crashed-at-Scheduler.wakeAt': { description: 'a process died while it set its timer' },
  'crashed-at-Scheduler.soon': { description: 'a process died while it scheduled its next turn' },
  'crashed-at-Disk.readAt': { description: 'a process died while it read a snapshot chunk' },
  'crashed-at-Disk.allocate': { description: 'a process died while it preallocated a segment' },
} as const;

export type EnvironmentEventKind =
  keyof typeof DISK_EVENT_COUNTERS | keyof typeof MACHINE_EVENT_COUNTERS;

export type CoverageName =
  | keyof typeof RAFT_STEP_COUNTERS
  | keyof typeof MEMBERSHIP_COUNTERS
  | keyof typeof REQUEST_COUNTERS
  | keyof typeof APPLIED_ENTRY_COUNTERS
  | keyof typeof LIFECYCLE_COUNTERS
  | keyof typeof SNAPSHOT_COUNTERS
  | keyof typeof CRASH_POINT_COUNTERS
  | EnvironmentEventKind;

/** All counters that a large search must reach, by name. */
export const COVERAGE_COUNTERS: Readonly<Record<CoverageName, CounterDefinition>> = {
  ...RAFT_STEP_COUNTERS,
  ...MEMBERSHIP_COUNTERS,
  ...REQUEST_COUNTERS,
  ...APPLIED_ENTRY_COUNTERS,
  ...LIFECYCLE_COUNTERS,
  ...SNAPSHOT_COUNTERS,
  ...DISK_EVENT_COUNTERS,
  ...MACHINE_EVENT_COUNTERS,
  ...CRASH_POINT_COUNTERS,
};

export const COVERAGE_NAMES: readonly CoverageName[] = Object.keys(
  COVERAGE_COUNTERS,
) as CoverageName[];
