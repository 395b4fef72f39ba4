import type { HistoryEvent, IsolationLevel } from '../../../../checker/index.ts';
import { canonicalJson } from '../../../../checker/internal.ts';
import type { UnassessedAnomaly } from '../../../../checker/startup.ts';
import { getOrCreate } from '../../../lib/get-or-create.ts';
import {
  isReadStep,
  ordersWritesOfAllNodes,
  parseSteps,
  type TransactionStep,
} from '../../anomalies/committed-writes.ts';
import { AnomalyCounter } from './evidence.ts';

interface ValueWriters {
  /** The writers that are pending, or whose outcome is unknown. */
  open: number;
  /** The position of the last completion of a writer. */
  endedAt: number;
  readonly nodes: Set<string | undefined>;
}

interface KeyState {
  readonly writers: Map<string, ValueWriters>;
  /** The writers of any value. */
  readonly all: ValueWriters;
  /** The value of the writer that ended last, and the last completion of a writer of another value. */
  lastValue?: string;
  otherEndedAt: number;
  /** The invocation of the committed writer that began last, in total and in each session. */
  latest?: HistoryEvent;
  readonly latestOfSession: Map<HistoryEvent['process'], HistoryEvent>;
}

interface PendingTransaction {
  readonly invoke: HistoryEvent;
  /** For each step, `latest` at the time of the invocation. */
  readonly due: readonly (HistoryEvent | undefined)[];
}

/**
 * Finds reads in key groups that miss a committed write. A read is stale if every writer of its value
 * had ended before another writer began, which committed before the read began. This rule needs no
 * unique values, so it covers balances and deleted keys. A failed comparison is a read of any other
 * value than the expected one.
 */
export class StaleReadFinder {
  readonly #groups = new Map<string | undefined, Map<string, KeyState>>();
  readonly #pending = new Map<HistoryEvent['process'], PendingTransaction>();
  readonly #found: AnomalyCounter<
    'failed-comparison' | 'stale-read-process' | 'stale-read-realtime'
  >;
  readonly #ordersAllNodes: boolean;

  constructor(level: IsolationLevel) {
    this.#ordersAllNodes = ordersWritesOfAllNodes(level);
    this.#found = new AnomalyCounter({
      'failed-comparison': ['read-committed'],
      'stale-read-process': [
        this.#ordersAllNodes ? 'strong-session-snapshot-isolation' : 'read-atomic',
      ],
      'stale-read-realtime': ['strong-snapshot-isolation'],
    });
  }

  addEvent(event: HistoryEvent): void {
    if (event.process === 'nemesis') return;
    if (event.type === 'invoke') return this.#recordInvocation(event);
    const pending = this.#pending.get(event.process);
    this.#pending.delete(event.process);
    if (pending === undefined || event.type === 'info') return;
    const { invoke } = pending;
    const isCommitted = event.type === 'ok' && event.applied !== false;
    if (isCommitted) this.#checkReads(pending, event);
    for (const step of parseSteps(invoke.value)) {
      if (isReadStep(step)) continue;
      const [state, writers] = [this.#stateOf(invoke, step), this.#writersOf(invoke, step)];
      for (const each of [writers, state.all]) each.open--;
      // A read of an aborted write is another anomaly. A failed comparison has written nothing.
      if (event.applied === false) continue;
      const value = canonicalJson(step.value);
      if (value !== state.lastValue) state.otherEndedAt = state.all.endedAt;
      state.lastValue = value;
      for (const each of [writers, state.all]) {
        each.endedAt = event.index;
        each.nodes.add(invoke.node);
      }
      if (!isCommitted) continue;
      state.latestOfSession.set(invoke.process, invoke);
      if (invoke.index > (state.latest?.index ?? -1)) state.latest = invoke;
    }
    if (event.type === 'ok' && !isCommitted) this.#checkFailedComparison(pending);
  }

  list(): readonly UnassessedAnomaly[] {
    return this.#found.list();
  }

  #recordInvocation(invoke: HistoryEvent): void {
    const due = parseSteps(invoke.value).map((step) => {
      if (isReadStep(step)) return this.#stateOf(invoke, step).latest;
      for (const each of [this.#writersOf(invoke, step), this.#stateOf(invoke, step).all])
        each.open++;
      return undefined;
    });
    this.#pending.set(invoke.process, { invoke, due });
  }

  #checkReads({ invoke, due }: PendingTransaction, completion: HistoryEvent): void {
    const results = parseSteps(completion.value);
    for (const [i, asked] of parseSteps(invoke.value).entries()) {
      const [step, latest] = [asked.type === 'if' ? asked : results[i], due[i]];
      if (latest === undefined || step?.name !== asked.name) continue;
      const [state, value] = [this.#stateOf(invoke, step), canonicalJson(step.value)];
      const { open = 0, endedAt = -1, nodes = [] } = state.writers.get(value) ?? {};
      const isUnwritten = endedAt < 0 && step.value !== null;
      if (open > 0 || isUnwritten || endedAt >= latest.index) continue;
      const own = this.#findOwnOverwrite(state, invoke, endedAt, nodes);
      this.#found.record(
        own ? 'stale-read-process' : 'stale-read-realtime',
        `T1 read ${value} in ${step.name} of ${invoke.key}, although T2 had overwritten that value and committed before T1 began`,
        [{ ...invoke, value: completion.value ?? invoke.value }, own ?? latest],
      );
      return;
    }
  }

  /** The transaction is an anomaly if each of its conditions certainly held. */
  #checkFailedComparison({ invoke, due }: PendingTransaction): void {
    const missed: { readonly latest: HistoryEvent; readonly own: HistoryEvent | undefined }[] = [];
    const steps = parseSteps(invoke.value);
    if (steps.every(({ type }) => type !== 'if')) return;
    for (const [i, step] of steps.entries()) {
      if (step.type !== 'if') continue;
      const [state, value, latest] = [
        this.#stateOf(invoke, step),
        canonicalJson(step.value),
        due[i],
      ];
      if (state.all.open > (state.writers.get(value)?.open ?? 0)) return;
      const endedAt = value === state.lastValue ? state.otherEndedAt : state.all.endedAt;
      if (step.value === null && endedAt < 0) continue;
      if (latest === undefined || endedAt >= latest.index) return;
      missed.push({ latest, own: this.#findOwnOverwrite(state, invoke, endedAt, state.all.nodes) });
    }
    const [first] = missed;
    if (first === undefined) {
      const explanation = `a comparison of T1 failed in ${invoke.key}, although it expected absent keys, which no transaction had written`;
      return this.#found.record('failed-comparison', explanation, [invoke]);
    }
    const own = missed.every((one) => one.own !== undefined) ? first.own : undefined;
    this.#found.record(
      own ? 'stale-read-process' : 'stale-read-realtime',
      `a comparison of T1 failed in ${invoke.key}, although transactions such as T2 had committed the expected values before T1 began, and none had replaced them`,
      [invoke, own ?? first.latest],
    );
  }

  /** Returns the last write of the reader's session, if it replaced those that these nodes had ended by then. */
  #findOwnOverwrite(
    { latestOfSession }: KeyState,
    { process }: HistoryEvent,
    endedAt: number,
    nodes: Iterable<string | undefined>,
  ): HistoryEvent | undefined {
    const own = latestOfSession.get(process);
    if (own === undefined || endedAt >= own.index) return undefined;
    return this.#ordersAllNodes || [...nodes].every((node) => node === own.node) ? own : undefined;
  }

  #stateOf({ key }: HistoryEvent, { name }: TransactionStep): KeyState {
    const group = getOrCreate(this.#groups, key, () => new Map<string, KeyState>());
    return getOrCreate(group, name, () => ({
      writers: new Map(),
      all: makeWriters(),
      otherEndedAt: -1,
      latestOfSession: new Map(),
    }));
  }

  #writersOf(invoke: HistoryEvent, step: TransactionStep): ValueWriters {
    const { writers } = this.#stateOf(invoke, step);
    return getOrCreate(writers, canonicalJson(step.value), makeWriters);
  }
}

function makeWriters(): ValueWriters {
  return { open: 0, endedAt: -1, nodes: new Set() };
}
