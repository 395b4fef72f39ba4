import { PORT_CALLS, type PortCall } from '../node-ports.ts';

// Each table maps a coverage counter to the smallest cluster in which its event can occur.

const NODES_MIN_BY_RAFT_COUNTER = {
  // Steps of the Raft core
  'pre-vote-started': 2, // a node started a pre-vote
  'pre-vote-failed': 2, // a pre-vote timed out and was repeated
  'pre-vote-refused': 2, // a node rejected a pre-vote
  'pre-vote-refused-older-log': 2, // a pre-vote was rejected because the candidate's log is behind
  'pre-vote-refused-disturbance': 2, // a pre-vote was rejected because a leader is active
  'election-started': 1, // a candidate started a new term
  'election-won': 1, // a candidate was elected
  'election-failed': 2, // an election timed out
  'split-vote': 3, // two candidates failed in a term without a leader
  'candidate-gave-way': 3, // a candidate became a follower of its term's leader
  'vote-granted': 2, // a node voted for another node
  'vote-refused-older-log': 3, // a vote was rejected because the candidate's log is behind
  'vote-refused-given-already': 3, // a vote was rejected because the node had already voted
  'vote-refused-disturbance': 3, // a vote was rejected because a leader is active
  'vote-refused-older-term': 3, // a vote request had an old term
  'stepped-down-without-quorum': 2, // a leader stepped down after losing contact with a quorum
  'stepped-down-for-higher-term': 2, // a leader saw a higher term
  'conflict-truncated': 3, // a follower truncated conflicting entries
  'entry-truncated': 3, // an entry was removed by a truncation
  'append-rejected': 2, // an append did not match the follower's log
  'append-of-older-term': 3, // a node received an append of an old term
  'append-repeated': 2, // an append repeated the end of the follower's log
  'append-older': 2, // an append repeated earlier entries of the log
  'probe-after-rejection': 2, // a leader probed for a follower's match index
  'probe-after-disconnection': 2, // a leader lost a connection to a follower
  'append-batched': 2, // an append carried several entries
  'append-pipelined': 2, // an append was sent before the previous response
  'older-term-committed-with-newer': 2, // an older-term entry was committed with a current one
  'figure-8': 3, // a later leader replicated an older-term entry to a majority (Raft §5.4.2)
  'read-round-opened': 2, // a leader started a quorum round for reads
  'read-round-joined': 2, // one quorum round confirmed several reads
  'read-waited-for-own-commit': 2, // a read waited for the leader's first commit in its term
  'read-refused-leadership-lost': 2, // a read was rejected because its node lost leadership
  'read-refused-leader-lost': 2, // a follower read was rejected because no leader confirmed it
  'read-index-asked': 2, // a follower requested a read index
  'read-index-refused': 2, // a read index request reached a non-leader
  'read-index-batched': 2, // one read index confirmed several reads
  'follower-read-served': 2, // a follower served a linearizable read
  'follower-read-committed': 2, // a follower advanced its commit index from a read index response
  'lease-read-served': 1, // a leader confirmed a read by its lease
  'lease-read-at-follower': 2, // a leader confirmed a follower's read by its lease
  'lease-lapsed-fell-back': 2, // a lease read needed a quorum round because there was no lease
  'lease-given-up': 2, // a lease read fell back to a quorum round during a leadership transfer
  'transfer-completed': 2, // a leadership transfer completed
  'transfer-aborted': 2, // a leadership transfer was aborted
  'transfer-refused': 2, // a leadership transfer was rejected
  'transfer-election-won': 2, // the target of a transfer was elected
  'transfer-vote-overrode': 2, // a node voted for a transfer target although its leader was active
  'timeout-now-late': 2, // a transfer target ignored a late TimeoutNow
  'refused-while-transferring': 2, // a proposal was rejected during a leadership transfer
  'proposals-together': 1, // a leader appended several proposals in one step
  'proposal-refused': 2, // a proposal was rejected by a non-leader
  'proposal-replaced': 3, // another entry was committed at a proposal's index

  // Membership changes (Raft §6)
  'learner-added': 1, // a leader added new members as learners
  'learner-caught-up': 1, // learners caught up and entered a joint configuration
  'learner-given-up': 1, // a change was aborted because learners lagged
  'configuration-appended': 1, // a leader appended a configuration
  'configuration-committed': 1, // a leader committed a configuration that is not joint
  'configuration-rolled-back': 3, // a configuration was truncated with its entry
  'joint-committed': 2, // a leader committed a joint configuration
  'committed-by-both-majorities': 2, // an entry was committed in a joint configuration
  'elected-while-joint': 2, // a leader was elected in a joint configuration
  'elected-without-own-vote': 2, // a node was elected to commit a configuration that removes it
  'change-finished-by-new-leader': 2, // a new leader completed its predecessor's membership change
  'change-refused': 1, // a membership change was rejected
  'change-confirmed': 1, // a node acknowledged a membership change
  'change-left-unknown': 2, // a membership change had an unknown outcome
  'leader-removed-itself': 2, // a leader committed its removal and stepped down
  'node-joined-empty': 2, // an empty node received its first configuration
  'removed-node-asked-for-vote': 2, // a removed node requested a vote
  'vote-for-unknown-candidate': 2, // a node voted for a candidate outside its configuration

  // Client requests
  'request-forwarded': 2, // a node forwarded a request to the leader
  'request-without-leader': 2, // a request arrived while no leader was known
  'forwarded-answer-lost': 2, // a forwarded request timed out
  'request-timed-out': 1, // a request that was not forwarded timed out
  'request-lost-with-node': 1, // a node stopped with a request pending
  'session-retry-answered': 1, // a retried session request succeeded

  // Applied entries, each counted once per cluster
  'cas-not-applied': 1, // a CAS did not find its expected value
  'session-opened': 1, // a client opened a session
  'session-expired': 1, // an idle session expired
  'session-refused': 1, // a write had an expired session or an old sequence number
  'duplicate-entry-applied-once': 1, // a duplicate session entry in the log had no effect
  'lock-granted': 1, // a lock was granted
  'lock-refused': 1, // a lock was requested while held
  'lock-expired': 1, // an unreleased lock expired
  'txn-succeeded': 1, // the conditions of a transaction held
  'txn-failed-branch': 1, // the conditions of a transaction failed

  // Log writes, stops and starts
  'group-commit': 1, // one sync made the records of several steps durable
  'segment-rotated': 1, // a log started a new segment
  restarted: 1, // a node restarted
  'torn-tail-cut': 1, // recovery truncated a torn write
  killed: 1, // a process was killed, keeping the page cache
  'power-failure': 1, // a node lost power
  'stopped-by-disk': 1, // a node stopped on a disk error
  'start-failed': 1, // a start failed on a disk error
  'start-refused': 1, // a node refused to start on a damaged disk
  'crashed-in-recovery': 1, // a node went down during recovery

  // Snapshots
  'snapshot-taken': 1, // a node wrote a snapshot of its state
  'snapshot-abandoned': 1, // taking or receiving a snapshot was aborted
  'log-compacted': 1, // a log was compacted after a snapshot
  'segment-removed': 1, // a log segment covered by a snapshot was removed
  'snapshot-restored': 1, // a node started from a snapshot
  'snapshot-replaced-log-at-start': 2, // recovery found a snapshot that was ahead of the log
  'snapshot-sent': 2, // a leader began to send a snapshot
  'snapshot-resumed': 2, // an interrupted snapshot transfer resumed
  'snapshot-older-ignored': 2, // a node ignored a snapshot at or below its commit index
  'snapshot-received': 2, // a follower stored a complete snapshot
  'snapshot-installed': 2, // a follower installed a snapshot
  'snapshot-damaged-fell-back': 3, // recovery skipped a damaged snapshot for older data
  'snapshot-damaged-on-the-way': 3, // a follower received a damaged snapshot
  'crash-while-snapshotting': 1, // a node went down while it wrote a snapshot
  'crash-while-receiving': 2, // a node went down while it received a snapshot
  'crash-while-installing': 2, // a node went down between storing a snapshot and resetting its log
} as const;

const NODES_MIN_BY_FAULT_COUNTER = {
  // Disks
  'torn-none': 1, // a power failure lost an unsynced write
  'torn-prefix': 1, // a power failure kept a prefix of an unsynced write
  'torn-whole': 1, // an unsynced write survived a power failure
  'torn-holes': 1, // a power failure left an unsynced write with holes
  'name-kept': 1, // an unsynced directory change survived a power failure
  'name-lost': 1, // a power failure undid a directory change
  'cache-kept': 1, // unsynced data stayed in the page cache after a kill
  'ghost-read': 1, // a read returned bytes that a failed sync had dropped
  'cache-evicted': 1, // the page cache evicted bytes that a failed sync had dropped
  'sync-failed': 1, // the sync of a file failed
  'directory-sync-failed': 1, // the sync of a directory failed
  'read-failed': 1, // a read failed
  'allocation-failed': 1, // preallocating a segment failed
  'disk-full': 1, // an append found the disk full
  'bit-flipped': 3, // a bit of synced data flipped
  'directory-copied': 2, // a node started on a copy of another node's directory
  'directory-given-back': 2, // a node got its own directory back
  'directory-lost': 3, // a node lost its directory and started empty

  // Network, clocks and processes
  'connection-made': 2, // a node connected to a peer
  'connection-reset': 2, // a connection was reset
  'connection-half-open': 2, // a peer lost power without closing its connection
  'connection-stalled': 2, // a sender closed a stalled connection
  'dial-timed-out': 2, // a connection attempt timed out
  'message-lost': 2, // a message was lost
  'message-duplicated': 2, // a message arrived twice
  'message-overtaken': 2, // a message arrived out of order
  'message-held': 2, // a message waited for a cut to heal
  'message-dropped': 2, // a message was lost with its connection or its receiver
  'message-refused': 2, // a node closed a connection after an invalid message
  'node-paused': 1, // a process was paused
  'node-resumed': 1, // a paused process resumed
  'power-failure-while-down': 1, // a stopped node also lost its page cache
  'clock-jumped': 1, // a clock jumped ahead
  'clock-drifted': 1, // a clock started to drift
  'clock-steadied': 1, // a clock stopped drifting
  'crashed-at-port': 1, // a process died in a port call
  'fault-began': 1, // a scheduled fault started
  'fault-ended': 1, // a scheduled fault ended
} as const;

export type EnvironmentEventKind = keyof typeof NODES_MIN_BY_FAULT_COUNTER;
export type CoverageName =
  | keyof typeof NODES_MIN_BY_RAFT_COUNTER
  | EnvironmentEventKind
  | CrashCounterName;
/** Counts the processes that died in one kind of port call. */
type CrashCounterName = `crashed-at-${PortCall}`;

const NODES_MIN_BY_CRASH_COUNTER = Object.fromEntries(
  PORT_CALLS.map((call) => [`crashed-at-${call}`, call === 'Network.send' ? 2 : 1]),
) as Record<CrashCounterName, number>;

/** All counters that a large search must reach. */
export const NODES_MIN_BY_COUNTER: Readonly<Record<CoverageName, number>> = {
  ...NODES_MIN_BY_RAFT_COUNTER,
  ...NODES_MIN_BY_FAULT_COUNTER,
  ...NODES_MIN_BY_CRASH_COUNTER,
};

export const COVERAGE_NAMES: readonly CoverageName[] = Object.keys(
  NODES_MIN_BY_COUNTER,
) as CoverageName[];

export type CoverageCounts = Record<CoverageName, number>;
