import type { HistoryEvent, Json } from '../../../checker/index.ts';
import type { TimelineOperation, ViolationTimelineData } from '../browser/data.ts';
import { formatBriefOperation, truncateAndSanitize } from './texts.ts';

/** The number of operations shown before and after each operation of the proof. */
const NEIGHBOURS_MAX = 8;

/** The subject of one timeline: a diagnosis or a failed key. */
export interface TimelineSubject extends Omit<ViolationTimelineData, 'operations' | 'faults'> {
  readonly key: string | null;
  /** The operations that are always shown, by invocation position, with their labels. */
  readonly named: ReadonlyMap<number, Partial<TimelineOperation>>;
  /** The operations that summarize the earlier history and are not in the file. */
  readonly synthetic: readonly TimelineOperation[];
}

/** Returns the lane of an invocation, such as `client 3`. */
export type ClientNamer = (invocation: HistoryEvent) => string;

interface InvokeCompletionPair {
  readonly invoke: HistoryEvent;
  completion: HistoryEvent | undefined;
}

/** Collects the operations of one timeline from the events of its key, with bounded memory. */
export class NearbyOperationCollector {
  readonly #subject: TimelineSubject;
  readonly #pending = new Map<number | string, InvokeCompletionPair>();
  readonly #kept: InvokeCompletionPair[] = [];
  #recent: InvokeCompletionPair[] = [];
  #trailing = 0;
  #othersLeft: number;

  constructor(subject: TimelineSubject, othersMax: number) {
    this.#subject = subject;
    this.#othersLeft = othersMax;
  }

  recordEvent(event: HistoryEvent): void {
    const { process, index, type } = event;
    if (type !== 'invoke') {
      const pair = this.#pending.get(process);
      this.#pending.delete(process);
      if (pair !== undefined) pair.completion = event;
      return;
    }
    const pair: InvokeCompletionPair = { invoke: event, completion: undefined };
    this.#pending.set(process, pair);
    const { named, states } = this.#subject;
    const role = named.get(index);
    // An order with states has all operations that matter, so only the proof gets neighbours.
    if (role !== undefined && states.length > 0 && role.isProof !== true) this.#kept.push(pair);
    else if (role !== undefined) {
      this.#keepOthers(this.#recent);
      this.#kept.push(pair);
      [this.#recent, this.#trailing] = [[], NEIGHBOURS_MAX];
    } else if (this.#trailing-- > 0) this.#keepOthers([pair]);
    else if (this.#recent.push(pair) > NEIGHBOURS_MAX) this.#recent.shift();
  }

  #keepOthers(pairs: readonly InvokeCompletionPair[]): void {
    if (this.#othersLeft < pairs.length) return;
    this.#othersLeft -= pairs.length;
    this.#kept.push(...pairs);
  }

  /** Returns undefined if the history contains none of the operations. */
  buildTimeline(
    faults: ViolationTimelineData['faults'],
    nameClient: ClientNamer,
  ): ViolationTimelineData | undefined {
    const { key: _, named, synthetic, ...texts } = this.#subject;
    if (this.#kept.length === 0) return undefined;
    const recorded = this.#kept.map((pair) => ({
      ...toTimelineOperation(pair, nameClient),
      ...named.get(pair.invoke.index),
    }));
    const operations = [...synthetic, ...recorded].toSorted((a, b) => a.begin - b.begin);
    const from = operations[0]?.begin ?? 0;
    const to = Math.max(...operations.map(({ begin, end }) => end ?? begin));
    const active = faults.filter(({ begin, end }) => begin <= to && (end ?? Infinity) >= from);
    return { ...texts, operations, faults: active };
  }
}

function toTimelineOperation(
  { invoke, completion }: InvokeCompletionPair,
  nameClient: ClientNamer,
): TimelineOperation {
  const { index, process, node = '?', time } = invoke;
  const type = completion?.type ?? 'info';
  const outcome = type === 'ok' || type === 'fail' ? type : 'info';
  const servedBy = completion?.servedBy ?? node;
  const output: Json | undefined = outcome === 'ok' ? completion?.value : undefined;
  return {
    line: index + 1,
    client: nameClient(invoke),
    process: typeof process === 'number' ? process : null,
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
