import type { Model } from '../../../checker/index.ts';
import type { HistoryReadSettings } from '../histories/read.ts';
import { UserError } from '../../lib/user-error.ts';
import type { LinearizabilityCheckMode } from '../../results/interpretation.ts';
import type { ModelBindingOptions, HistoryWithModel } from './choose-model.ts';
import type { HistoryFiles, LoadRequest } from './history-files.ts';

/** Operations that a model checks for linearizability. */
export interface LoadedOperations {
  readonly type: 'operations';
  readonly interpretation: LinearizabilityCheckMode;
  /** The read options that reproduce these operations. */
  readonly reading: HistoryReadSettings;
  readonly modelled: HistoryWithModel;
  /** An assumption of the reader that may have caused a violation. */
  readonly violationNote?: string;
  /** Returns the history with each operation widened by a clock error of `slackNs`. */
  withClockError(slackNs: number): Promise<HistoryWithModel>;
}

/** Returns the reader options. The shape is not inferred for a custom model or a Gong run. */
export function makeReadOptions(
  { choice, isFromRun, reading }: LoadRequest,
  model?: Model,
): HistoryReadSettings {
  // Custom models may check the response to a write. Built-in models do not.
  if (typeof choice.model === 'object') return { ...reading, isAnswerApart: true };
  if (isFromRun) return reading;
  const mayBeTransactional = model?.functions.includes('txn') ?? true;
  return { isIndependent: 'auto', isTransactional: mayBeTransactional && 'auto', ...reading };
}

/** Reads a history for a linearizability check. Throws like `loadHistory`. */
export async function loadOperationsForModel(
  logs: HistoryFiles,
  { name, isFromRun }: LoadRequest,
  reading: HistoryReadSettings,
  choice: Omit<ModelBindingOptions, 'firstStates'> = {},
): Promise<LoadedOperations> {
  const { bindModel, findKeyValueAliases } = await import('./choose-model.ts');
  const asNamed = await logs.read(reading);
  const aliases = findKeyValueAliases(asNamed.functions, choice.model);
  const functions = { ...aliases, ...reading.mapping?.functions };
  // The name of a function decides which fields hold its argument and its result.
  const merged =
    aliases === undefined
      ? asNamed
      : await logs.read({ ...reading, mapping: { ...reading.mapping, functions } });
  if (merged.shape?.hasCompletionsOnly === true) throw noRealTimeError(name, 'linearizability');
  const withClockError = (slackNs: number): Promise<HistoryWithModel> =>
    logs.guard(() =>
      bindModel(name, merged.orderByTime(slackNs), { ...choice, firstStates: reading.firstStates }),
    );
  const modelled = await withClockError(0);
  const interpretation = {
    type: 'linearizability',
    model: modelled.model.name,
    isIndependent: merged.shape?.isIndependent ?? false,
    decidedBy: choice.model === undefined ? 'shape' : isFromRun ? 'run' : 'user',
  } as const;
  return { type: 'operations', interpretation, reading: merged.reading, modelled, withClockError };
}

export function noRealTimeError(name: string, property: string): UserError {
  return new UserError({
    kind: 'usage',
    code: 'GONG-E391',
    what: `${name} does not record when its transactions started`,
    why:
      `${property} depends on real time, which requires an invocation before each completion, ` +
      'and timestamps in merged logs',
    fix:
      'pass a level that ignores real time, such as --isolation serializable, or record an ' +
      'invoke before each completion',
  });
}
