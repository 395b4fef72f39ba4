import { dirname } from 'node:path';
import type { HistoryEvent } from '../../../../checker/index.ts';
import { getOrCreate } from '../../../lib/get-or-create.ts';
import { runPaths } from '../../../results/paths.ts';
import type { JudgeVerdict } from '../../../results/verdict.ts';
import { listFinalRoundsNs, readClusterEvents } from '../../anomalies/cluster-events.ts';
import {
  CommittedWrites,
  isReadStep,
  listFinalKeys,
  parseSteps,
  type Transaction,
} from '../../anomalies/committed-writes.ts';
import { isInvokedIn, listFinalRounds, wereRepeated } from '../../anomalies/convergence.ts';
import type { AnalysisBudget } from '../analysis-budget.ts';
import { AnomalyCounter } from './evidence.ts';
import type { EventBatches } from './key-groups.ts';
import {
  addAnomalies,
  type IsolationCheckSpec,
  isolationVerdict,
  partialVerdict,
} from './verdict.ts';

type TimedTransaction = Transaction & { readonly invokeTime: number };

/**
 * Adds the committed writes that the repeated final reads of a run never reflected. Most levels let a
 * read be stale, so their dependency graphs accept a loss, although no level permits one.
 *
 * @param readEvents - called only if the cluster log names keys with missing writes
 */
export async function addLostWrites(
  verdict: JudgeVerdict,
  task: IsolationCheckSpec,
  readEvents: () => EventBatches,
  budget: AnalysisBudget,
): Promise<JudgeVerdict> {
  const log = await readClusterEvents(runPaths(dirname(task.path)).cluster);
  const keys = new Set(log.flatMap((one) => (one.type === 'missing-writes' ? one.keys : [])));
  const [finalReadsNs, ...auditRoundsNs] = listFinalRoundsNs(log);
  const { transactions: result } = verdict;
  if (keys.size === 0 || finalReadsNs === undefined || result === undefined) return verdict;
  const timings = { readNs: verdict.readNs, elapsedNs: verdict.elapsedNs, torn: verdict.torn };
  const history = new SuspectKeyHistory(keys, new CommittedWrites(task.isolation), finalReadsNs);
  for await (const events of readEvents()) {
    for (const event of events) history.addEvent(event);
    const reason = budget.findStopReason();
    if (reason === undefined) continue;
    return verdict.valid === true ? partialVerdict(task, result, { ...timings, reason }) : verdict;
  }
  history.recordPending();
  const found = new AnomalyCounter({ 'lost-write': ['read-uncommitted'] });
  for (const [key, all] of history.finalReads) {
    for (const round of listFinalRounds(finalReadsNs, auditRoundsNs)) {
      const reads = all.filter((read) => isInvokedIn(round, read));
      const missed = wereRepeated(reads) ? history.writes.findMissedByAll(key, reads) : undefined;
      if (missed === undefined) continue;
      const { name, write } = missed;
      const where = name === key ? key : `${name} of ${key}`;
      found.record(
        'lost-write',
        `T1 wrote ${write.value} to ${where} and committed, but none of ${reads.length} final reads, the last of which is T2, reflects that`,
        [write.id, reads.at(-1)?.id].flatMap((id) => history.shown.get(id) ?? []),
      );
      break;
    }
  }
  const lost = found.list();
  return lost.length === 0 ? verdict : isolationVerdict(task, addAnomalies(result, lost), timings);
}

/** Collects the writes and the final reads of some keys. */
class SuspectKeyHistory {
  readonly writes: CommittedWrites;
  readonly finalReads = new Map<string, TimedTransaction[]>();
  /** The invocations by their index, with the results of their reads. */
  readonly shown = new Map<number | undefined, HistoryEvent>();
  readonly #keys: ReadonlySet<string>;
  readonly #finalReadsNs: number;
  readonly #pending = new Map<HistoryEvent['process'], HistoryEvent>();

  constructor(keys: ReadonlySet<string>, writes: CommittedWrites, finalReadsNs: number) {
    this.writes = writes;
    this.#keys = keys;
    this.#finalReadsNs = finalReadsNs;
  }

  addEvent(event: HistoryEvent): void {
    if (event.process === 'nemesis') return;
    const invoke = this.#pending.get(event.process);
    this.#pending.delete(event.process);
    if (event.type === 'invoke') this.#pending.set(event.process, event);
    else if (invoke !== undefined) this.#record(invoke, event.type === 'info' ? undefined : event);
  }

  /** A transaction without a completion has an unknown outcome. */
  recordPending(): void {
    for (const invoke of this.#pending.values()) this.#record(invoke, undefined);
  }

  #record(invoke: HistoryEvent, end: HistoryEvent | undefined): void {
    const { index, key, node, value: input, time: invokeTime } = invoke;
    const keys = listFinalKeys({ key, input }).filter((one) => this.#keys.has(one));
    if (keys.length === 0) return;
    const applied = end?.type === 'ok' && end.applied !== false;
    const transaction: TimedTransaction = {
      id: index,
      key,
      node,
      input,
      output: end?.value ?? null,
      outcome: end === undefined ? 'info' : 'ok',
      applied,
      invoke: index,
      return: end?.index ?? Infinity,
      invokeTime,
    };
    if (!parseSteps(input).every(isReadStep)) this.writes.record(transaction);
    else if (!applied || invokeTime < this.#finalReadsNs) return;
    else for (const one of keys) getOrCreate(this.finalReads, one, () => []).push(transaction);
    this.shown.set(index, { ...invoke, value: transaction.output ?? input });
  }
}
