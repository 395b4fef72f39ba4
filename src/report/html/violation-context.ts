import { plural } from '../../lib/text.ts';
import type { HistoryEvent, Json } from '../../../checker/index.ts';
import type { TimelineOperation, ViolationTimelineData } from '../browser/data.ts';
import { formatDuration } from '../../lib/duration.ts';
import { formatProcess } from '../../results/operation-text.ts';
import type {
  NonLinearizableKeyReport,
  ReportedOperation,
  ReportedStaleRead,
} from '../../results/verdict.ts';
import { formatBriefOperation, truncateAndSanitize } from './texts.ts';

/** The number of operations shown after the last one that the verdict names. */
const TRAILING_OPERATIONS_MAX = 12;
/** The maximum number of counterexample operations. A longer counterexample loses its start. */
const COUNTEREXAMPLE_OPS_MAX = 200;
const LAST_LINEARIZED_OPS_MAX = 20;

/** The labels of the synthetic operation that summarizes the earlier history. */
const SYNTHETIC_OP_LABELS = { client: 'before', node: 'synthetic' } as const;

interface InvokeCompletionPair {
  readonly invoke: HistoryEvent;
  completion: HistoryEvent | undefined;
}

/** Collects the operations around one failed key from a stream of events, with bounded memory. */
export class NearbyOperationCollector {
  readonly #failure: NonLinearizableKeyReport;
  /** The stale read that the page presents for this key. */
  readonly #stale: ReportedStaleRead | undefined;
  readonly #othersMax: number;
  /** The operations that the verdict names, by invocation position. */
  readonly #named = new Map<number, InvokeCompletionPair | undefined>();
  readonly #pending = new Map<number | string, InvokeCompletionPair>();
  #others: InvokeCompletionPair[] = [];
  readonly #lastNamed: number;
  #after = 0;
  #foundAgain: number | undefined;

  constructor(
    failure: NonLinearizableKeyReport,
    stale: ReportedStaleRead | undefined,
    othersMax: number,
  ) {
    this.#failure = failure;
    this.#stale = stale;
    this.#othersMax = othersMax;
    for (const { id } of listVerdictOperations(failure, stale)) this.#named.set(id, undefined);
    this.#lastNamed = Math.max(...this.#named.keys());
  }

  recordEvent(event: HistoryEvent): void {
    const { process, index, type } = event;
    if (type !== 'invoke') {
      const events = this.#pending.get(process);
      this.#pending.delete(process);
      if (events === undefined) return;
      events.completion = event;
      if (type === 'ok') this.#checkIfMissedWriteSeen(events.invoke, event);
      return;
    }
    const events: InvokeCompletionPair = { invoke: event, completion: undefined };
    this.#pending.set(process, events);
    if (index > this.#lastNamed && ++this.#after > TRAILING_OPERATIONS_MAX) return;
    if (this.#named.has(index)) {
      this.#named.set(index, events);
      return;
    }
    this.#others.push(events);
    if (this.#others.length > 2 * this.#othersMax + TRAILING_OPERATIONS_MAX) {
      this.#others = this.#others.slice(-this.#othersMax);
    }
  }

  /** Describes whether other operations saw the write that the stalest read missed. */
  get missedWriteVisibilityText(): string | undefined {
    const worst = this.#stale;
    if (worst === undefined) return undefined;
    const value = truncateAndSanitize(JSON.stringify(worst.newerValue), 80);
    return this.#foundAgain === undefined
      ? `No operation that started after the write was acknowledged found ${value}.`
      : 'The write was not lost permanently: an operation that started after its acknowledgement ' +
          `found ${value}, line ${this.#foundAgain}.`;
  }

  /** Records the first later read or successful compare-and-set that saw the missed write. */
  #checkIfMissedWriteSeen(invoke: HistoryEvent, { value, applied }: HistoryEvent): void {
    const worst = this.#stale;
    if (worst === undefined || this.#foundAgain !== undefined) return;
    const isSwap = invoke.f === 'cas' && Array.isArray(invoke.value) && applied !== false;
    if (!isSwap && invoke.f !== 'read' && invoke.f !== 'get') return;
    const found = isSwap ? (invoke.value as readonly Json[])[0] : value;
    const acknowledged = worst.overwrittenBy.returnTime;
    if (acknowledged === null || invoke.time <= acknowledged) return;
    if (JSON.stringify(found) === JSON.stringify(worst.newerValue)) {
      this.#foundAgain = invoke.index + 1;
    }
  }

  buildViolationTimeline(faults: ViolationTimelineData['faults']): ViolationTimelineData {
    const failure = this.#failure;
    const { key, couldNotPlace, stuck, counterexample } = failure;
    const parts = (counterexample?.operations ?? []).slice(-COUNTEREXAMPLE_OPS_MAX);
    const proof = new Map(parts.map((part) => [part.id, part]));
    const operations = new Map<number, TimelineOperation>();
    for (const events of this.#others.slice(-this.#othersMax - TRAILING_OPERATIONS_MAX)) {
      operations.set(events.invoke.index, operationFromHistory(events));
    }
    for (const operation of listVerdictOperations(failure, this.#stale)) {
      const { id } = operation;
      const part = proof.get(id);
      const completion = this.#named.get(id)?.completion;
      const end = completion?.index ?? part?.returnIndex ?? part?.recordedReturnIndex ?? null;
      const isWeak = part?.isWeak === true && id !== couldNotPlace.id;
      const isProof = part?.isWeak === false || id === couldNotPlace.id;
      const endNs = operation.returnTime ?? completion?.time ?? null;
      const shown = { ...operationFromVerdict(operation), end, endNs, isProof, isWeak };
      operations.set(id, part?.isOwn === true ? { ...shown, ...SYNTHETIC_OP_LABELS } : shown);
    }
    const shown = [...operations.values()].toSorted((a, b) => a.begin - b.begin);
    const from = shown[0]?.begin ?? 0;
    const to = Math.max(...shown.map(({ begin, end }) => end ?? begin));
    return {
      key: key === null ? '(the object)' : truncateAndSanitize(key),
      explanation: truncateAndSanitize(failure.sentence, 1_000),
      notes: listViolationNotes(failure),
      operations: shown,
      order: stuck.lastPlaced.slice(-LAST_LINEARIZED_OPS_MAX).map(historyLineOf),
      culprit: historyLineOf(couldNotPlace),
      faults: faults.filter(({ begin, end }) => begin <= to && (end ?? Infinity) >= from),
    };
  }
}

/** Lists the operations that the verdict names, which the page always shows. */
function listVerdictOperations(
  { counterexample, stuck, couldNotPlace }: NonLinearizableKeyReport,
  worst: ReportedStaleRead | undefined,
): readonly ReportedOperation[] {
  return [
    ...(worst === undefined ? [] : [worst.overwrittenBy, worst.read]),
    ...stuck.lastPlaced.slice(-LAST_LINEARIZED_OPS_MAX),
    couldNotPlace,
    ...(counterexample?.operations ?? []).slice(-COUNTEREXAMPLE_OPS_MAX),
  ];
}

/** Returns the history line of an operation, or a negative number for a synthetic operation. */
function historyLineOf({ line, id }: ReportedOperation): number {
  return line > 0 ? line : -1 - Math.abs(id);
}

function operationFromVerdict(
  operation: ReportedOperation,
): Omit<TimelineOperation, 'end' | 'endNs' | 'isProof' | 'isWeak'> {
  const { id, key, description, node, servedBy, outcome, invokeTime } = operation;
  const isServedElsewhere = servedBy !== null && servedBy !== node;
  return {
    line: historyLineOf(operation),
    client: formatProcess(operation),
    text: truncateAndSanitize(key === null ? description : description.replace(` of ${key}`, '')),
    node: `${node ?? '?'}${isServedElsewhere ? ` → ${servedBy}` : ''}`,
    outcome,
    begin: id,
    beginNs: invokeTime,
  };
}

function operationFromHistory({ invoke, completion }: InvokeCompletionPair): TimelineOperation {
  const { index, process, node = '?', time } = invoke;
  const type = completion?.type ?? 'info';
  const outcome = type === 'ok' || type === 'fail' ? type : 'info';
  const servedBy = completion?.servedBy ?? node;
  const output: Json | undefined = outcome === 'ok' ? completion?.value : undefined;
  return {
    line: index + 1,
    client: `process ${process}`,
    text: formatBriefOperation(invoke, output, completion?.applied !== false),
    node: truncateAndSanitize(servedBy === node ? node : `${node} → ${servedBy}`, 80),
    outcome,
    begin: index,
    end: completion?.index ?? null,
    beginNs: time,
    endNs: completion?.time ?? null,
    isProof: false,
    isWeak: false,
  };
}

function listViolationNotes(failure: NonLinearizableKeyReport): readonly string[] {
  const { counterexample, stuck, couldNotPlace, staleReadsTotal, staleReads } = failure;
  const notes: string[] = [];
  const proof = (counterexample?.operations ?? []).filter(({ isWeak }) => !isWeak).length;
  if (counterexample !== null && counterexample.before !== null) {
    notes.push(`The earlier history left ${counterexample.before}.`);
  }
  if (proof > 1) {
    const minimal = counterexample?.isMinimal === true;
    notes.push(
      `${minimal ? 'Minimal counterexample' : 'Counterexample'}: ${proof} operations that ` +
        'cannot be linearized, regardless of all others.',
    );
  }
  const rejected = stuck.rejection === null ? '' : `: ${stuck.rejection}`;
  const after =
    stuck.placed === 0
      ? ''
      : ` after a valid linearization of ${plural(stuck.placed, 'operation')}`;
  notes.push(`Cannot be linearized${after}: ${couldNotPlace.description}${rejected}.`);
  if (stuck.note !== null) notes.push(stuck.note);
  const [worst] = staleReads;
  if (worst !== undefined && staleReadsTotal > 1) {
    const by = worst.staleByNs === null ? '' : ` is ${formatDuration(worst.staleByNs)} stale and`;
    const stalest = `the stalest${by} is in line ${worst.read.line}`;
    notes.push(`Proven stale reads of this key: ${staleReadsTotal}; ${stalest}.`);
  }
  return notes.map((note) => truncateAndSanitize(note, 1_000));
}
