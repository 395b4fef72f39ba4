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
 * unique values, so it covers balances and deleted keys.
 */
export class StaleReadFinder {
  readonly #groups = new Map<string | undefined, Map<string, KeyState>>();
  readonly #pending = new Map<HistoryEvent['process'], PendingTransaction>();
  readonly #found: AnomalyCounter<'stale-read-process' | 'stale-read-realtime'>;
  readonly #ordersAllNodes: boolean;

  constructor(level: IsolationLevel) {
    this.#ordersAllNodes = ordersWritesOfAllNodes(level);
    this.#found = new AnomalyCounter({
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
      writers.open--;
      // A read of an aborted write is another anomaly. A failed comparison has written nothing.
      if (event.applied === false) continue;
      writers.endedAt = event.index;
      writers.nodes.add(invoke.node);
      if (!isCommitted) continue;
      state.latestOfSession.set(invoke.process, invoke);
      if (invoke.index > (state.latest?.index ?? -1)) state.latest = invoke;
    }
  }

  list(): readonly UnassessedAnomaly[] {
    return this.#found.list();
  }

  #recordInvocation(invoke: HistoryEvent): void {
    const due = parseSteps(invoke.value).map((step) => {
      if (isReadStep(step)) return this.#stateOf(invoke, step).latest;
      this.#writersOf(invoke, step).open++;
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
      const own = state.latestOfSession.get(invoke.process);
      const isOrdered = this.#ordersAllNodes || [...nodes].every((node) => node === own?.node);
      const missesOwn = own !== undefined && endedAt < own.index && isOrdered;
      this.#found.record(
        missesOwn ? 'stale-read-process' : 'stale-read-realtime',
        `T1 read ${value} in ${step.name} of ${invoke.key}, although T2 had overwritten that value and committed before T1 began`,
        [{ ...invoke, value: completion.value ?? invoke.value }, missesOwn ? own : latest],
      );
      return;
    }
  }

  #stateOf({ key }: HistoryEvent, { name }: TransactionStep): KeyState {
    const group = getOrCreate(this.#groups, key, () => new Map<string, KeyState>());
    return getOrCreate(group, name, () => ({ writers: new Map(), latestOfSession: new Map() }));
  }

  #writersOf(invoke: HistoryEvent, step: TransactionStep): ValueWriters {
    const { writers } = this.#stateOf(invoke, step);
    return getOrCreate(writers, canonicalJson(step.value), () => ({
      open: 0,
      endedAt: -1,
      nodes: new Set(),
    }));
  }
}
