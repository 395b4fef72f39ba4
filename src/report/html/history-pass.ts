import type { HistoryEvent } from '../../../checker/index.ts';
import type { ViolationTimelineData } from '../browser/data.ts';
import { FIRST_RESERVED_PROCESS, isReservedClient } from '../../results/reserved-clients.ts';
import { readHistoryChunks } from '../history-chunks.ts';
import { type FaultSpan, recordFaultEvent, toTimelineFault } from './fault-spans.ts';
import { TimeLatencyHistogram } from './operation-buckets.ts';
import {
  type ClientNamer,
  NearbyOperationCollector,
  type TimelineSubject,
} from './violation-context.ts';

/** The maximum number of surrounding operations, in total and per timeline. */
const CONTEXT_OPERATIONS_MAX = 6_000;
const CONTEXT_OPS_PER_TIMELINE_MAX = 200;

interface RunClients {
  /** The number of clients, as the manifest has it. */
  readonly concurrency: unknown;
  /** Infinity if the run had no final reads. */
  readonly finalReadsNs: number;
}

export interface HistoryScanResult {
  readonly cells: TimeLatencyHistogram;
  readonly violations: readonly ViolationTimelineData[];
  readonly faults: readonly FaultSpan[];
  readonly problem: string | undefined;
}

/** Collects everything that the page needs in one pass over the history, with bounded memory. */
export async function readHistoryForPage(
  history: string | undefined,
  subjects: readonly TimelineSubject[],
  { concurrency, finalReadsNs }: RunClients,
): Promise<HistoryScanResult> {
  const nameClient = makeClientNamer({ concurrency, finalReadsNs });
  const othersMax = Math.min(
    CONTEXT_OPS_PER_TIMELINE_MAX,
    Math.ceil(CONTEXT_OPERATIONS_MAX / Math.max(1, subjects.length)),
  );
  const collectors = subjects.map((subject) => new NearbyOperationCollector(subject, othersMax));
  const collectorsByKey = Map.groupBy(collectors, (_, i) => subjects[i]?.key);
  const cells = new TimeLatencyHistogram(finalReadsNs);
  const faults: FaultSpan[] = [];
  const pending = new Map<number, HistoryEvent>();
  const recordEvent = (event: HistoryEvent): void => {
    if (event.process === 'nemesis') return recordFaultEvent(faults, event);
    for (const each of collectorsByKey.get(event.key ?? null) ?? []) each.recordEvent(event);
    if (isReservedClient(event.process)) return;
    if (event.type === 'invoke') {
      pending.set(event.process, event);
      return;
    }
    const invoke = pending.get(event.process);
    pending.delete(event.process);
    if (invoke !== undefined) cells.recordOperation(invoke, event);
  };
  let problem: string | undefined;
  for await (const chunk of history === undefined ? [] : readHistoryChunks(history)) {
    for (const event of chunk.events) recordEvent(event);
    problem = chunk.problem;
  }
  const timelineFaults = faults.map(toTimelineFault);
  const violations = collectors.flatMap(
    (each) => each.buildTimeline(timelineFaults, nameClient) ?? [],
  );
  return { cells, violations, faults, problem };
}

/**
 * Names the client behind a process id. After an operation with unknown outcome, a client adds the
 * number of clients to its id.
 */
function makeClientNamer({ concurrency, finalReadsNs }: RunClients): ClientNamer {
  return ({ process, time, node }) => {
    if (time >= finalReadsNs) return `final reads ${node ?? ''}`.trim();
    if (typeof process !== 'number' || typeof concurrency !== 'number') return `process ${process}`;
    if (isReservedClient(process)) return `extra client ${process - FIRST_RESERVED_PROCESS}`;
    return `client ${process % concurrency}`;
  };
}
