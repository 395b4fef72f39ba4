import { collectDefaultMetrics, Counter, Gauge, Histogram, Registry } from 'prom-client';
import type { Input, LogIndex, Ready, Role, Term } from '../core/types.ts';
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
  readonly #fsync: Histogram;
  readonly #append: Histogram;
  readonly #batch: Histogram;
  readonly #leaderGap: Histogram;
  /** The time of this follower's last leader contact; undefined without a leader. */
  #leaderHeardMs: number | undefined;
  #elections = { started: 0, won: 0 };
  #leaderChanges = 0;
  #last: Pick<Ready, 'role' | 'term' | 'leader'> | undefined;
  /** The last index and the append time of each step's uncommitted proposals. */
  #appended: { readonly index: LogIndex; readonly atMs: number }[] = [];

  constructor() {
    const registers = [this.#registry];
    this.#fsync = new Histogram({
      name: 'gong_raft_fsync_seconds',
      help: 'the duration of fsync calls',
      buckets: FSYNC_LATENCY_BUCKETS,
      registers,
    });
    this.#append = new Histogram({
      name: 'gong_raft_append_seconds',
      help: 'the time from appending entries on the leader to committing them',
      buckets: APPEND_LATENCY_BUCKETS,
      registers,
    });
    this.#batch = new Histogram({
      name: 'gong_raft_batch_entries',
      help: 'the number of log entries per WAL write',
      buckets: BATCH_SIZE_BUCKETS,
      registers,
    });
    this.#leaderGap = new Histogram({
      name: 'gong_raft_leader_gap_seconds',
      help: 'the time between consecutive messages from the leader, measured on followers',
      buckets: LEADER_MESSAGE_GAP_BUCKETS,
      registers,
    });
    // The default event loop monitor would wake the node 100 times per second.
    collectDefaultMetrics({ register: this.#registry, eventLoopMonitoringPrecision: 100 });
  }

  readonly observer: DriverObserver = {
    restored() {},
    applied() {},
    snapshot() {},
    stepped: (inputs, ready) => {
      this.#onCoreStep(ready);
      this.#observeLeaderContact(inputs, ready);
    },
    written: (_file, _end, records) => {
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
  read(sources: MetricSources): void {
    this.#registerLogMetrics(sources);
    this.#registerQueueMetrics(sources);
    this.#registerRequestMetrics(sources);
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

  #observeLeaderContact(inputs: readonly Input[], { role, leader }: Ready): void {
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

  #registerLogMetrics({ status }: MetricSources): void {
    this.#registerGauge('term', 'the current term', () => status().term);
    this.#registerGauge(
      'commit_index',
      'the index of the last entry known to be committed',
      () => status().commitIndex,
    );
    this.#registerGauge(
      'applied_index',
      'the index of the last applied entry',
      () => status().lastApplied,
    );
    this.#registerGauge(
      'log_first_index',
      'the index of the first entry in the log',
      () => status().log.firstIndex,
    );
    this.#registerGauge(
      'log_last_index',
      'the index of the last entry in the log',
      () => status().log.lastIndex,
    );
    this.#registerLabelledGauge('role', '1 for the current role of this node', 'role', () =>
      Object.fromEntries(RAFT_ROLES.map((role) => [role, Number(status().role === role)])),
    );
    this.#registerLabelledCounter(
      'elections_total',
      'the elections that this node started and won',
      'event',
      () => this.#elections,
    );
    this.#registerCounter(
      'leader_changes_total',
      'the number of leader changes that this node has seen',
      () => this.#leaderChanges,
    );
    this.#registerCounter(
      'wal_batches_total',
      'the number of WAL writes',
      () => status().walBatches,
    );
    this.#registerGauge(
      'wal_segments',
      'the number of WAL segment files',
      () => status().walSegments,
    );
    this.#registerSnapshotMetrics(status);
  }

  #registerSnapshotMetrics(status: MetricSources['status']): void {
    this.#registerGauge('snapshot_index', 'the last log index of the newest snapshot', () => {
      return status().snapshot.lastIndex;
    });
    this.#registerGauge(
      'snapshot_bytes',
      'the size of the newest snapshot',
      () => status().snapshot.bytes,
    );
    this.#registerGauge(
      'snapshot_slice_cpu_seconds_max',
      'the longest CPU time of one snapshot slice',
      () => {
        return status().snapshot.sliceCpuNsMax / 1e9;
      },
    );
    this.#registerLabelledCounter(
      'snapshots_total',
      'the snapshots taken and installed',
      'event',
      () => {
        const { taken, installed } = status().snapshot;
        return { taken, installed };
      },
    );
  }

  #registerQueueMetrics({ status, peers, clients }: MetricSources): void {
    this.#registerLabelledGauge(
      'queue_length',
      'the length of each internal queue',
      'queue',
      () => {
        const { queues, pending } = status();
        return { ...queues, requests: pending, http: clients.pending };
      },
    );
    this.#registerLabelledGauge(
      'peer_queue_bytes',
      'the bytes queued for sending to each peer',
      'peer',
      () => Object.fromEntries<number>(peers.queuedBytes),
    );
    this.#registerGauge('peer_connections', 'the number of open incoming peer connections', () => {
      return peers.connections.open;
    });
    this.#registerLabelledCounter(
      'peer_connections_closed_total',
      'the incoming peer connections that this node closed, by reason',
      'reason',
      () => peers.connections.closed,
    );
  }

  #registerRequestMetrics({ status, clients }: MetricSources): void {
    this.#registerLabelledCounter(
      'requests_total',
      'client requests by outcome',
      'outcome',
      () => status().requests,
    );
    this.#registerLabelledCounter(
      'reads_total',
      'reads handled by this node, by consistency',
      'mode',
      () => status().reads,
    );
    this.#registerLabelledCounter(
      'clients_refused_total',
      'client requests and connections rejected before they reached the store',
      'reason',
      () => ({ ...clients.counts }),
    );
  }

  #registerGauge(name: string, help: string, read: () => number): void {
    const collect = (): void => gauge.set(read());
    const gauge: Gauge = new Gauge({ ...this.#metricOptions(name, help), collect });
  }

  #registerLabelledGauge(
    name: string,
    help: string,
    label: string,
    read: () => ValuesByLabel,
  ): void {
    const collect = (): void => {
      gauge.reset();
      for (const [value, count] of Object.entries(read())) gauge.set({ [label]: value }, count);
    };
    const gauge: Gauge = new Gauge({ ...this.#metricOptions(name, help, label), collect });
  }

  /** Exports a count that is maintained elsewhere by resetting the counter at each scrape. */
  #registerCounter(name: string, help: string, read: () => number): void {
    const collect = (): void => {
      counter.reset();
      counter.inc(read());
    };
    const counter: Counter = new Counter({ ...this.#metricOptions(name, help), collect });
  }

  #registerLabelledCounter(
    name: string,
    help: string,
    label: string,
    read: () => ValuesByLabel,
  ): void {
    const collect = (): void => {
      counter.reset();
      for (const [value, count] of Object.entries(read())) counter.inc({ [label]: value }, count);
    };
    const counter: Counter = new Counter({ ...this.#metricOptions(name, help, label), collect });
  }

  #metricOptions(name: string, help: string, ...labelNames: string[]) {
    return { name: `gong_raft_${name}`, help, labelNames, registers: [this.#registry] };
  }
}
