import type { HistoryEvent } from '../../../checker/index.ts';
import type { ViolationTimelineData } from '../browser/data.ts';
import { failuresInOrder, type JudgeVerdict, worstStaleRead } from '../../results/verdict.ts';
import { isReservedReader } from '../../results/reserved-readers.ts';
import { readHistoryChunks } from '../history-chunks.ts';
import { type FaultSpan, recordFaultEvent, toTimelineFault } from './fault-spans.ts';
import { TimeLatencyHistogram } from './operation-buckets.ts';
import { NearbyOperationCollector } from './violation-context.ts';

/** The maximum number of failed keys on the page. `verdict.json` may list more. */
const SHOWN_VIOLATIONS_MAX = 50;
/** The maximum number of surrounding operations, in total and per key. */
const CONTEXT_OPERATIONS_MAX = 6_000;
const CONTEXT_OPS_PER_KEY_MAX = 200;

export interface HistoryScanResult {
  readonly cells: TimeLatencyHistogram;
  readonly violations: readonly ViolationTimelineData[];
  readonly faults: readonly FaultSpan[];
  /** Whether other operations saw the write that the stalest read missed. */
  readonly fateOfMissedWrite: string | undefined;
  readonly problem: string | undefined;
}

/** Collects everything that the page needs in one pass over the history, with bounded memory. */
export async function readHistoryForPage(
  history: string | undefined,
  verdict: JudgeVerdict | undefined,
): Promise<HistoryScanResult> {
  const failures =
    verdict === undefined ? [] : failuresInOrder(verdict).slice(0, SHOWN_VIOLATIONS_MAX);
  const each = Math.min(
    CONTEXT_OPS_PER_KEY_MAX,
    Math.ceil(CONTEXT_OPERATIONS_MAX / Math.max(1, failures.length)),
  );
  const contexts = new Map(
    failures.map((failure) => [
      failure.key,
      new NearbyOperationCollector(failure, verdict && worstStaleRead(verdict, failure.key), each),
    ]),
  );
  const cells = new TimeLatencyHistogram();
  const faults: FaultSpan[] = [];
  const pending = new Map<number, HistoryEvent>();
  const recordEvent = (event: HistoryEvent): void => {
    if (event.process === 'nemesis') return recordFaultEvent(faults, event);
    if (contexts.size > 0) contexts.get(event.key ?? null)?.recordEvent(event);
    if (isReservedReader(event.process)) return;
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
  const violations = [...contexts.values()].map((each) =>
    each.buildViolationTimeline(timelineFaults),
  );
  const [first] = contexts.values();
  return {
    cells,
    violations,
    faults,
    fateOfMissedWrite: first?.missedWriteVisibilityText,
    problem,
  };
}
