/** The definition of a coverage counter. */
export interface Counter {
  /** A one-line description of the counted event. */
  readonly says: string;
  /** The smallest cluster in which the event can occur. Defaults to 1. */
  readonly nodes?: number;
}

/** Counters derived from the steps of the Raft core. */
const STEPS = {
  'pre-vote-started': { says: 'a node started a pre-vote', nodes: 2 },
  'pre-vote-failed': { says: 'a pre-vote timed out and was repeated', nodes: 2 },
  'pre-vote-refused': { says: 'a node rejected a pre-vote', nodes: 2 },
  'pre-vote-refused-older-log': {
    says: "a pre-vote was rejected because the candidate's log is behind",
    nodes: 2,
  },
  'pre-vote-refused-disturbance': {
    says: 'a pre-vote was rejected because a leader is active',
    nodes: 2,
  },
  'election-started': { says: 'a candidate started a new term' },
  'election-won': { says: 'a candidate was elected' },
  'election-failed': { says: 'an election timed out', nodes: 2 },
  'split-vote': { says: 'two candidates failed in a term without a leader', nodes: 3 },
  'candidate-gave-way': { says: "a candidate became a follower of its term's leader", nodes: 3 },
  'vote-granted': { says: 'a node voted for another node', nodes: 2 },
  'vote-refused-older-log': {
    says: "a vote was rejected because the candidate's log is behind",
    nodes: 3,
  },
  'vote-refused-given-already': {
    says: 'a vote was rejected because the node had already voted',
    nodes: 3,
  },
  'vote-refused-disturbance': {
    says: 'a vote was rejected because a leader is active',
    nodes: 3,
  },
  'vote-refused-older-term': { says: 'a vote request had an old term', nodes: 3 },
  'stepped-down-without-quorum': {
    says: 'a leader stepped down after losing contact with a quorum',
    nodes: 2,
  },
  'stepped-down-for-higher-term': { says: 'a leader saw a higher term', nodes: 2 },
  'conflict-truncated': { says: 'a follower truncated conflicting entries', nodes: 3 },
  'entry-truncated': { says: 'an entry was removed by a truncation', nodes: 3 },
  'append-rejected': { says: "an append did not match the follower's log", nodes: 2 },
  'append-of-older-term': { says: 'a node received an append of an old term', nodes: 3 },
  'append-repeated': { says: "an append repeated the end of the follower's log", nodes: 2 },
  'append-older': { says: 'an append repeated earlier entries of the log', nodes: 2 },
  'probe-after-rejection': { says: "a leader probed for a follower's match index", nodes: 2 },
  'probe-after-disconnection': { says: 'a leader lost a connection to a follower', nodes: 2 },
  'append-batched': { says: 'an append carried several entries', nodes: 2 },
  'append-pipelined': { says: 'an append was sent before the previous response', nodes: 2 },
  'older-term-committed-with-newer': {
    says: 'an entry of an older term was committed along with one of the current term',
    nodes: 2,
  },
  'figure-8': {
    says: 'a later leader replicated an older-term entry to a majority, which must not commit it',
    nodes: 3,
  },
  'read-round-opened': { says: 'a leader started a quorum round for reads', nodes: 2 },
  'read-round-joined': { says: 'one quorum round confirmed several reads', nodes: 2 },
  'read-waited-for-own-commit': {
    says: "a read waited for the leader's first commit in its term",
    nodes: 2,
  },
  'read-refused-leadership-lost': {
    says: 'a read was rejected because its node lost leadership',
    nodes: 2,
  },
  'read-refused-leader-lost': {
    says: 'a follower read was rejected because no leader confirmed it',
    nodes: 2,
  },
  'read-index-asked': { says: 'a follower requested a read index', nodes: 2 },
  'read-index-refused': { says: 'a read index request reached a non-leader', nodes: 2 },
  'read-index-batched': { says: 'one read index confirmed several reads', nodes: 2 },
  'follower-read-served': { says: 'a follower served a linearizable read', nodes: 2 },
  'follower-read-committed': {
    says: 'a follower advanced its commit index from a read index response',
    nodes: 2,
  },
  'lease-read-served': { says: 'a leader confirmed a read by its lease' },
  'lease-read-at-follower': {
    says: "a leader confirmed a follower's read by its lease",
    nodes: 2,
  },
  'lease-lapsed-fell-back': {
    says: 'a lease read fell back to a quorum round because the leader had no lease',
    nodes: 2,
  },
  'lease-given-up': {
    says: 'a lease read fell back to a quorum round during a leadership transfer',
    nodes: 2,
  },
  'transfer-completed': { says: 'a leadership transfer completed', nodes: 2 },
  'transfer-aborted': { says: 'a leadership transfer was aborted', nodes: 2 },
  'transfer-refused': { says: 'a leadership transfer was rejected', nodes: 2 },
  'transfer-election-won': { says: 'the target of a transfer was elected', nodes: 2 },
  'transfer-vote-overrode': {
    says: 'a node voted for a transfer target although its leader was active',
    nodes: 2,
  },
  'timeout-now-late': { says: 'a transfer target ignored a late TimeoutNow', nodes: 2 },
  'refused-while-transferring': {
    says: 'a proposal was rejected during a leadership transfer',
    nodes: 2,
  },
  'proposals-together': { says: 'a leader appended several proposals in one step' },
  'proposal-refused': { says: 'a proposal was rejected by a non-leader', nodes: 2 },
  'proposal-replaced': { says: "another entry was committed at a proposal's index", nodes: 3 },
} as const;

/** Counters for membership changes (Raft §6). */
const MEMBERSHIP = {
  'learner-added': { says: 'a leader added new members as learners' },
  'learner-caught-up': { says: 'learners caught up and entered a joint configuration' },
  'learner-given-up': { says: 'a change was aborted because learners lagged' },
  'configuration-appended': { says: 'a leader appended a configuration' },
  'configuration-committed': { says: 'a leader committed a configuration that is not joint' },
  'configuration-rolled-back': { says: 'a configuration was truncated with its entry', nodes: 3 },
  'joint-committed': { says: 'a leader committed a joint configuration', nodes: 2 },
  'committed-by-both-majorities': {
    says: 'an entry was committed in a joint configuration',
    nodes: 2,
  },
  'elected-while-joint': { says: 'a leader was elected in a joint configuration', nodes: 2 },
  'elected-without-own-vote': {
    says: 'a node was elected to commit a configuration that removes it',
    nodes: 2,
  },
  'change-finished-by-new-leader': {
    says: "a new leader completed its predecessor's membership change",
    nodes: 2,
  },
  'change-refused': { says: 'a membership change was rejected' },
  'change-confirmed': { says: 'a node acknowledged a membership change' },
  'change-left-unknown': {
    says: 'a membership change had an unknown outcome',
    nodes: 2,
  },
  'leader-removed-itself': { says: 'a leader committed its removal and stepped down', nodes: 2 },
  'node-joined-empty': { says: 'an empty node received its first configuration', nodes: 2 },
  'removed-node-asked-for-vote': {
    says: 'a removed node requested a vote',
    nodes: 2,
  },
  'vote-for-unknown-candidate': {
    says: 'a node voted for a candidate outside its configuration',
    nodes: 2,
  },
} as const;

/** Counters for client requests. */
const REQUESTS = {
  'request-forwarded': { says: 'a node forwarded a request to the leader', nodes: 2 },
  'request-without-leader': { says: 'a request arrived while no leader was known', nodes: 2 },
  'forwarded-answer-lost': { says: 'a forwarded request timed out', nodes: 2 },
  'request-timed-out': { says: 'a request that was not forwarded timed out' },
  'request-lost-with-node': { says: 'a node stopped with a request pending' },
  'session-retry-answered': {
    says: 'a retried session request succeeded',
  },
} as const;

/** Counters for applied entries. Each entry counts once per cluster. */
const ENTRIES = {
  'cas-not-applied': { says: 'a CAS did not find its expected value' },
  'session-opened': { says: 'a client opened a session' },
  'session-expired': { says: 'an idle session expired' },
  'session-refused': { says: 'a write had an expired session or an old sequence number' },
  'duplicate-entry-applied-once': {
    says: 'a duplicate session entry in the log had no effect',
  },
  'lock-granted': { says: 'a lock was granted' },
  'lock-refused': { says: 'a lock was requested while held' },
  'lock-expired': { says: 'an unreleased lock expired' },
  'txn-succeeded': { says: 'the conditions of a transaction held' },
  'txn-failed-branch': { says: 'the conditions of a transaction failed' },
} as const;

/** Counters for log writes, stops and starts. */
const LIVES = {
  'group-commit': { says: 'one sync made the records of several steps durable' },
  'segment-rotated': { says: 'a log started a new segment' },
  restarted: { says: 'a node restarted' },
  'torn-tail-cut': { says: 'recovery truncated a torn write' },
  killed: { says: 'a process was killed, keeping the page cache' },
  'power-failure': { says: 'a node lost power' },
  'stopped-by-disk': { says: 'a node stopped on a disk error' },
  'start-failed': { says: 'a start failed on a disk error' },
  'start-refused': { says: 'a node refused to start on a damaged disk' },
  'crashed-in-recovery': { says: 'a node went down during recovery' },
} as const;

/** Counters for taking, sending and installing snapshots. */
const SNAPSHOTS = {
  'snapshot-taken': { says: 'a node wrote a snapshot of its state' },
  'snapshot-abandoned': { says: 'taking or receiving a snapshot was aborted' },
  'log-compacted': { says: 'a log was compacted after a snapshot' },
  'segment-removed': { says: 'a log segment covered by a snapshot was removed' },
  'snapshot-restored': { says: 'a node started from a snapshot' },
  'snapshot-replaced-log-at-start': {
    says: 'recovery found a snapshot that was ahead of the log',
    nodes: 2,
  },
  'snapshot-sent': { says: 'a leader began to send a snapshot', nodes: 2 },
  'snapshot-resumed': { says: 'an interrupted snapshot transfer resumed', nodes: 2 },
  'snapshot-older-ignored': {
    says: 'a node ignored a snapshot at or below its commit index',
    nodes: 2,
  },
  'snapshot-received': { says: 'a follower stored a complete snapshot', nodes: 2 },
  'snapshot-installed': { says: 'a follower installed a snapshot', nodes: 2 },
  'snapshot-damaged-fell-back': {
    says: 'recovery skipped a damaged snapshot for an older one or the log',
    nodes: 3,
  },
  'snapshot-damaged-on-the-way': {
    says: 'a follower received a damaged snapshot',
    nodes: 3,
  },
  'crash-while-snapshotting': { says: 'a node went down while it wrote a snapshot' },
  'crash-while-receiving': { says: 'a node went down while it received a snapshot', nodes: 2 },
  'crash-while-installing': {
    says: 'a node went down after storing a snapshot and before resetting its log',
    nodes: 2,
  },
} as const;

/** Counters for disk events. See `DISK_COUNTERS`. */
const DISKS = {
  'torn-none': { says: 'a power failure lost an unsynced write' },
  'torn-prefix': { says: 'a power failure kept a prefix of an unsynced write' },
  'torn-whole': { says: 'an unsynced write survived a power failure' },
  'torn-holes': { says: 'a power failure left an unsynced write with holes' },
  'name-kept': { says: 'an unsynced directory change survived a power failure' },
  'name-lost': { says: 'a power failure undid a directory change' },
  'cache-kept': { says: 'unsynced data stayed in the page cache after a kill' },
  'ghost-read': { says: 'a read returned bytes that a failed sync had dropped' },
  'cache-evicted': { says: 'the page cache evicted bytes that a failed sync had dropped' },
  'sync-failed': { says: 'the sync of a file failed' },
  'directory-sync-failed': { says: 'the sync of a directory failed' },
  'read-failed': { says: 'a read failed' },
  'allocation-failed': { says: 'preallocating a segment failed' },
  'disk-full': { says: 'an append found the disk full' },
  'bit-flipped': { says: 'a bit of synced data flipped', nodes: 3 },
  'directory-copied': { says: "a node started on a copy of another node's directory", nodes: 2 },
  'directory-given-back': { says: 'a node got its own directory back', nodes: 2 },
  'directory-lost': { says: 'a node lost its directory and started empty', nodes: 3 },
} as const;

/** Counters for network, clock and process events. */
const MACHINES = {
  'connection-made': { says: 'a node connected to a peer', nodes: 2 },
  'connection-reset': { says: 'a connection was reset', nodes: 2 },
  'connection-half-open': { says: 'a peer lost power without closing its connection', nodes: 2 },
  'connection-stalled': { says: 'a sender closed a stalled connection', nodes: 2 },
  'dial-timed-out': { says: 'a connection attempt timed out', nodes: 2 },
  'message-lost': { says: 'a message was lost', nodes: 2 },
  'message-duplicated': { says: 'a message arrived twice', nodes: 2 },
  'message-overtaken': { says: 'a message arrived out of order', nodes: 2 },
  'message-held': { says: 'a message waited for a cut to heal', nodes: 2 },
  'message-dropped': { says: 'a message was lost with its connection or its receiver', nodes: 2 },
  'message-refused': {
    says: 'a node closed a connection after an invalid message',
    nodes: 2,
  },
  'node-paused': { says: 'a process was paused' },
  'node-resumed': { says: 'a paused process resumed' },
  'power-failure-while-down': { says: 'a stopped node also lost its page cache' },
  'clock-jumped': { says: 'a clock jumped ahead' },
  'clock-drifted': { says: 'a clock started to drift' },
  'clock-steadied': { says: 'a clock stopped drifting' },
  'crashed-at-port': { says: 'a process died in a port call' },
  'fault-began': { says: 'a scheduled fault started' },
  'fault-ended': { says: 'a scheduled fault ended' },
} as const;

/** One counter per port call, derived from the `call` of a `crashed-at-port` event. */
const CRASHES = {
  'crashed-at-Disk.list': { says: 'a process died while it listed its files' },
  'crashed-at-Disk.read': { says: 'a process died while it read a file' },
  'crashed-at-Disk.append': { says: 'a process died in an append' },
  'crashed-at-Disk.sync': { says: 'a process died in a sync' },
  'crashed-at-Disk.rename': { says: 'a process died in a rename' },
  'crashed-at-Disk.remove': { says: 'a process died while it removed a file' },
  'crashed-at-Disk.syncDirectory': { says: 'a process died in the sync of its directory' },
  'crashed-at-Network.send': { says: 'a process died while it sent a message', nodes: 2 },
  'crashed-at-Scheduler.wakeAt': { says: 'a process died while it set its timer' },
  'crashed-at-Scheduler.soon': { says: 'a process died while it scheduled its next turn' },
  'crashed-at-Disk.readAt': { says: 'a process died while it read a snapshot chunk' },
  'crashed-at-Disk.allocate': { says: 'a process died while it preallocated a segment' },
} as const;

/** The kinds of `EnvironmentEvent`. */
export type HappeningKind = keyof typeof DISKS | keyof typeof MACHINES;

export type CoverageName =
  | keyof typeof STEPS
  | keyof typeof MEMBERSHIP
  | keyof typeof REQUESTS
  | keyof typeof ENTRIES
  | keyof typeof LIVES
  | keyof typeof SNAPSHOTS
  | keyof typeof CRASHES
  | HappeningKind;

/** All counters that a large search must reach, by name. */
export const COVERAGE: Readonly<Record<CoverageName, Counter>> = {
  ...STEPS,
  ...MEMBERSHIP,
  ...REQUESTS,
  ...ENTRIES,
  ...LIVES,
  ...SNAPSHOTS,
  ...DISKS,
  ...MACHINES,
  ...CRASHES,
};

export const COVERAGE_NAMES: readonly CoverageName[] = Object.keys(COVERAGE) as CoverageName[];
