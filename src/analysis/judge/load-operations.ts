import type { EngineName, Model } from '../../../checker/index.ts';
import type { Reading } from '../histories/read.ts';
import { UserError } from '../../lib/user-error.ts';
import type { ModelInterpretation } from '../../results/interpretation.ts';
import type { ModelChoice, ModelledHistory } from './choose-model.ts';
import type { Choice } from './interpretation.ts';
import type { Logs } from './logs.ts';

/** What the user or a run says about a history. */
export interface LoadRequest {
  /** The name of the history in messages. */
  readonly name: string;
  readonly choice: Choice<string | Model>;
  /** True if a run recorded the history. Its shape is then known. */
  readonly isOfRun: boolean;
  readonly reading: Reading;
  /** Only a model has engines. */
  readonly engine?: EngineName | undefined;
}

/** Operations that a model checks for linearizability. */
export interface LoadedOperations {
  readonly type: 'operations';
  readonly interpretation: ModelInterpretation;
  /** The options with which the files give these operations again. */
  readonly reading: Reading;
  readonly modelled: ModelledHistory;
  /** The same history if each clock may be off by so much. */
  withSlack(slackNs: number): ModelledHistory;
}

/** The options for the reader. A custom model and a run define their values, so nothing is inferred for them. */
export function readingFor({ choice, isOfRun, reading }: LoadRequest, model?: Model): Reading {
  // Custom models may check the response to a write. Built-in models do not.
  if (typeof choice.model === 'object') return { ...reading, isAnswerApart: true };
  if (isOfRun) return reading;
  const mayBeTransactional = model?.functions.includes('txn') ?? true;
  return { isIndependent: 'auto', isTransactional: mayBeTransactional && 'auto', ...reading };
}

/** Reads a history for a model. @throws like `loadHistory` */
export async function loadForModel(
  logs: Logs,
  { name, isOfRun }: LoadRequest,
  reading: Reading,
  choice: Omit<ModelChoice, 'firstStates'> = {},
): Promise<LoadedOperations> {
  const { withModel } = await import('./choose-model.ts');
  const merged = await logs.read(reading);
  if (merged.shape?.hasCompletionsOnly === true) throw noRealTime(name, 'linearizability');
  const withSlack = (slackNs: number): ModelledHistory =>
    logs.guard(() =>
      withModel(name, merged.ordered(slackNs), { ...choice, firstStates: reading.firstStates }),
    );
  const modelled = withSlack(0);
  const interpretation = {
    type: 'linearizability',
    model: modelled.model.name,
    isIndependent: merged.shape?.isIndependent ?? false,
    decidedBy: choice.model === undefined ? 'shape' : isOfRun ? 'run' : 'user',
  } as const;
  return { type: 'operations', interpretation, reading: merged.reading, modelled, withSlack };
}

export function noRealTime(name: string, property: string): UserError {
  return new UserError({
    kind: 'usage',
    code: 'GONG-E391',
    what: `${name} does not say when its transactions started`,
    why: `${property} depends on real time, which needs an invocation before each completion, and times in merged logs`,
    fix: 'pass a level without real time, such as --isolation serializable, or record an invoke before each completion',
  });
}
