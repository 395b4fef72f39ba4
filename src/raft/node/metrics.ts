import { collectDefaultMetrics, Counter, Gauge, Histogram, Registry } from 'prom-client';
import type { RaftCoreInput, LogIndex, Ready, Role, Term } from '../core/types.ts';
import type { DriverStatus } from '../driver/driver.ts';
import type { Disk, DriverObserver } from '../driver/ports.ts';
import type { RejectedRequestCounts } from './client-server.ts';
import type { Transport } from './transport.ts';

/** The components whose counters are read at scrape time. */
export interface MetricSources {
  readonly status: () => DriverStatus;
  readonly peers: Pick<Transport, 'connections' | 'queuedBytes'>;
  readonly clients: { readonly counts: RejectedRequestCounts; readonly pending: number };
}

type ValuesByLabel = Readonly<Record<string, number>>;

/** The help text and label of each metric. A name with `_total` is a counter, any other a gauge. */
const METRIC_HELP_AND_LABELS = {
  term: ['the current term'],
  commit_index: ['the index of the last entry known to be committed'],
  applied_index: ['the index of the last applied entry'],
  log_first_index: ['the index of the first entry in the log'],
  log_last_index: ['the index of the last entry in the log'],
  role: ['1 for the current role of this node', 'role'],
  elections_total: ['the elections that this node started and won', 'event'],
  leader_changes_total: ['the number of leader changes that this node has seen'],
  wal_batches_total: ['the number of WAL writes'],
  wal_segments: ['the number of WAL segment files'],
  snapshot_index: ['the last log index of the newest snapshot'],
  snapshot_bytes: ['the size of the newest snapshot'],
  snapshot_slice_cpu_seconds_max: ['the longest CPU time of one snapshot slice'],
  snapshots_total: ['the snapshots taken and installed', 'event'],
  queue_length: ['the length of each internal queue', 'queue'],
  peer_queue_bytes: ['the bytes queued for sending to each peer', 'peer'],
  peer_connections: ['the number of open incoming peer connections'],
  peer_connections_closed_total: [
    'the incoming peer connections that this node closed, by reason',
    'reason',
  ],
  requests_total: ['client requests by outcome', 'outcome'],
  reads_total: ['reads handled by this node, by consistency', 'mode'],
  clients_refused_total: [
    'client requests and connections rejected before they reached the store',
    'reason',
  ],
} satisfies Record<string, [help: string, label?: string]>;

const RAFT_ROLES: readonly Role[] = ['follower', 'pre-candidate', 'candidate', 'leader'];
/** Bucket bounds in seconds, from a disk that ignores fsync to one that is failing. */
const FSYNC_LATENCY_BUCKETS = [
  0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.1, 0.5, 2,
];
const APPEND_LATENCY_BUCKETS = [
  0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 5,
];
/** Bucket bounds from 1 ms to 10 s in steps of 25 %, which is fine enough for quantiles. */
const LEADER_MESSAGE_GAP_BUCKETS = Array.from({ length: 42 }, (_, i) =>
  Number((0.001 * 1.25 ** i).toPrecision(3)),
);
const BATCH_SIZE_BUCKETS = [1, 2, 4, 8, 16, 32, 64, 128, 256, 1024];

/**
 * The node's Prometheus metrics. Frequent events cost one increment, and everything else is read at
 * scrape time. Each step and each fsync reads the clock.
 */
export class NodeMetrics {
  readonly #registry = new Registry();
  readonly #fsync = this.#registerHistogram(
    'fsync_seconds',
    'the duration of fsync calls',
    FSYNC_LATENCY_BUCKETS,
  );
  readonly #append = this.#registerHistogram(
    'append_seconds',
    'the time from appending entries on the leader to committing them',
    APPEND_LATENCY_BUCKETS,
  );
  readonly #batch = this.#registerHistogram(
    'batch_entries',
    'the number of log entries per WAL write',
    BATCH_SIZE_BUCKETS,
  );
  readonly #leaderGap = this.#registerHistogram(
    'leader_gap_seconds',
    'the time between consecutive messages from the leader, measured on followers',
    LEADER_MESSAGE_GAP_BUCKETS,
  );
  /** The time of this follower's last leader contact; undefined without a leader. */
  #leaderHeardMs: number | undefined;
  #elections = { started: 0, won: 0 };
  #leaderChanges = 0;
  #last: Pick<Ready, 'role' | 'term' | 'leader'> | undefined;
  /** The last index and the append time of each step's uncommitted proposals. */
  #appended: { readonly index: LogIndex; readonly atMs: number }[] = [];

  constructor() {
    // The default event loop monitor would wake the node 100 times per second.
    collectDefaultMetrics({ register: this.#registry, eventLoopMonitoringPrecision: 100 });
  }

  readonly observer: DriverObserver = {
    onStep: (inputs, ready) => {
      this.#onCoreStep(ready);
      this.#observeLeaderContact(inputs, ready);
    },
    onBatchWritten: (_file, _end, records) => {
      let entries = 0;
      for (const record of records) entries += record.entries?.length ?? 0;
      if (entries > 0) this.#batch.observe(entries);
    },
  };

  /** Wraps a disk so that each sync is timed. */
  instrumentDisk(disk: Disk): Disk {
    return {
      ...disk,
      sync: (name) => {
        const began = performance.now();
        const syncing = disk.sync(name);
        return syncing.then(() => this.#fsync.observe((performance.now() - began) / 1000));
      },
    };
  }

  /** Registers the metrics that are read at scrape time. Call it once. */
  registerSources({ status, peers, clients }: MetricSources): void {
    const add = this.#registerScraped.bind(this);
    add('term', () => status().term);
    add('commit_index', () => status().commitIndex);
    add('applied_index', () => status().lastApplied);
    add('log_first_index', () => status().log.firstIndex);
    add('log_last_index', () => status().log.lastIndex);
    add('role', () =>
      Object.fromEntries(RAFT_ROLES.map((role) => [role, Number(status().role === role)])),
    );
    add('elections_total', () => this.#elections);
    add('leader_changes_total', () => this.#leaderChanges);
    add('wal_batches_total', () => status().walBatches);
    add('wal_segments', () => status().walSegments);
    add('snapshot_index', () => status().snapshot.lastIndex);
    add('snapshot_bytes', () => status().snapshot.bytes);
    add('snapshot_slice_cpu_seconds_max', () => status().snapshot.sliceCpuNsMax / 1e9);
    add('snapshots_total', () => {
      const { taken, installed } = status().snapshot;
      return { taken, installed };
    });
    add('queue_length', () => {
      const { queues, pending } = status();
      return { ...queues, requests: pending, http: clients.pending };
    });
    add('peer_queue_bytes', () => Object.fromEntries<number>(peers.queuedBytes));
    add('peer_connections', () => peers.connections.open);
    add('peer_connections_closed_total', () => peers.connections.closed);
    add('requests_total', () => status().requests);
    add('reads_total', () => status().reads);
    add('clients_refused_total', () => ({ ...clients.counts }));
  }

  get names(): readonly string[] {
    return this.#registry
      .getMetricsAsArray()
      .map(({ name }) => name)
      .filter((name) => name.startsWith('gong_'));
  }

  async scrape(): Promise<{ readonly type: string; readonly text: string }> {
    return { type: this.#registry.contentType, text: await this.#registry.metrics() };
  }

  #onCoreStep(ready: Ready): void {
    const last = this.#last;
    const { role, term, leader } = ready;
    if (last?.role !== role || last.term !== term || last.leader !== leader) {
      this.#last = { role, term, leader };
      this.#countElection(role, term, last);
      if (leader !== undefined && leader !== last?.leader) this.#leaderChanges += 1;
    }
    const own = ready.accepted.at(-1);
    if (own !== undefined) this.#appended.push({ index: own.index, atMs: performance.now() });
    if (this.#appended.length > 0) this.#observeCommitLatency(ready);
  }

  #observeLeaderContact(inputs: readonly RaftCoreInput[], { role, leader }: Ready): void {
    if (role !== 'follower' || leader === undefined) {
      this.#leaderHeardMs = undefined;
      return;
    }
    const isHeard = inputs.some((input) => input.type === 'message' && input.from === leader);
    if (!isHeard) return;
    const now = performance.now();
    if (this.#leaderHeardMs !== undefined) {
      this.#leaderGap.observe((now - this.#leaderHeardMs) / 1000);
    }
    this.#leaderHeardMs = now;
  }

  #countElection(role: Role, term: Term, last: Pick<Ready, 'role' | 'term'> | undefined): void {
    const isOfTerm = role === 'candidate' || role === 'leader';
    if (isOfTerm && term !== last?.term) this.#elections.started += 1;
    if (role === 'leader' && (last?.role !== 'leader' || last.term !== term)) {
      this.#elections.won += 1;
    }
  }

  #observeCommitLatency(ready: Ready): void {
    // Entries that a later leader commits are not timed here.
    if (ready.role !== 'leader') this.#appended = [];
    for (let oldest = this.#appended[0]; oldest !== undefined; oldest = this.#appended[0]) {
      if (oldest.index > ready.commitIndex) return;
      this.#append.observe((performance.now() - oldest.atMs) / 1000);
      this.#appended.shift();
    }
  }

  #registerHistogram(name: string, help: string, buckets: number[]): Histogram {
    return new Histogram({ name: `gong_raft_${name}`, help, buckets, registers: [this.#registry] });
  }

  /** The values are maintained elsewhere, so the metric is reset and refilled at each scrape. */
  #registerScraped(
    name: keyof typeof METRIC_HELP_AND_LABELS,
    read: () => number | ValuesByLabel,
  ): void {
    const [help, label] = METRIC_HELP_AND_LABELS[name];
    const options = {
      name: `gong_raft_${name}`,
      help,
      labelNames: label === undefined ? [] : [label],
      registers: [this.#registry],
      collect: (): void => {
        const values = read();
        metric.reset();
        if (label === undefined) return metric.inc(Number(values));
        for (const [key, value] of Object.entries(values)) metric.inc({ [label]: key }, value);
      },
    };
    const metric: Pick<Counter, 'reset' | 'inc'> = name.endsWith('_total')
      ? new Counter(options)
      : new Gauge(options);
  }
}
