import { MODELS, type HistoryEvent, type Model } from '../../checker/index.ts';
import { streamHistoryEvents } from '../analysis/histories/events.ts';
import { UserError } from '../lib/user-error.ts';
import type { JudgeVerdict, CounterexampleOperation } from '../results/verdict.ts';

/**
 * Corrects a stored verdict that has no `recordedReturnIndex`. Such a verdict gives every weak
 * operation of a counterexample an unknown outcome, whatever was recorded. The recorded outcomes are
 * read from the history. A weak operation whose outcome cannot be read is left out, since the proof
 * does not depend on it.
 *
 * @param history - path of the history of the run; it may be missing or damaged
 */
export async function repairLegacyVerdictOutcomes(
  verdict: JudgeVerdict,
  history: string,
): Promise<JudgeVerdict> {
  const parts = verdict.failures.flatMap(({ counterexample }) => counterexample?.operations ?? []);
  const ids = new Set(parts.filter(lacksRecordedOutcome).map(({ id }) => id));
  if (ids.size === 0) return verdict;
  const completions = await readCompletions(history, ids);
  const model = MODELS.get(verdict.model);
  const correct = (part: CounterexampleOperation): readonly CounterexampleOperation[] => {
    if (!lacksRecordedOutcome(part)) return [part];
    const completion = completions.get(part.id);
    if (completion === undefined || model === undefined) return [];
    return [
      completion?.type === 'ok'
        ? withRecordedCompletion(part, completion, model)
        : { ...part, recordedReturnIndex: null },
    ];
  };
  const failures = verdict.failures.map((failure) => {
    const { counterexample } = failure;
    if (!counterexample) return failure;
    const operations = counterexample.operations.flatMap(correct);
    return { ...failure, counterexample: { ...counterexample, operations } };
  });
  return { ...verdict, failures };
}

function lacksRecordedOutcome({
  isWeak,
  isOwn,
  recordedReturnIndex,
}: CounterexampleOperation): boolean {
  return isWeak && !isOwn && recordedReturnIndex === undefined;
}

/** Returns the completions of operations by id, with null for those that never completed. */
async function readCompletions(
  history: string,
  ids: ReadonlySet<number>,
): Promise<ReadonlyMap<number, HistoryEvent | null>> {
  const completions = new Map<number, HistoryEvent | null>();
  const pending = new Map<HistoryEvent['process'], number>();
  try {
    for await (const events of streamHistoryEvents(history)) {
      for (const event of events) {
        const id = pending.get(event.process);
        if (id !== undefined) completions.set(id, event);
        pending.delete(event.process);
        if (ids.has(event.index)) pending.set(event.process, event.index);
      }
      if (completions.size === ids.size) break;
    }
    for (const id of pending.values()) completions.set(id, null);
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
  }
  return completions;
}

function withRecordedCompletion(
  part: CounterexampleOperation,
  completion: HistoryEvent,
  model: Model,
): CounterexampleOperation {
  const { index, time: returnTime, value: output, applied = true, servedBy } = completion;
  const result = { outcome: 'ok', output, applied, returnTime } as const;
  const description = model.describe({
    ...part,
    ...result,
    key: part.key ?? undefined,
    invoke: part.id,
    return: index,
    invokeTime: part.invokeTime ?? 0,
    node: part.node ?? undefined,
    servedBy,
  });
  return { ...part, ...result, description, recordedReturnIndex: index };
}
