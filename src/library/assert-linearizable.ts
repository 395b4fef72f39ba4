import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import {
  checkKey,
  checkModel,
  columnsOf,
  findMalformed,
  type Model,
  type ModelName,
  modelOf,
  MODELS,
  type Operation,
  type OwnModel,
  partition,
  Table,
} from '../../checker/index.ts';
import { startDefaultBudget, toStrictModel } from '../../checker/internal.ts';
import { buildInvalidKeyReport, oneEventPerLine } from '../analysis/judge/verdict.ts';
import { parseDuration } from '../lib/duration.ts';
import { describeViolation, renderViolationPage } from './violation.ts';
import { observesState, toOperations, withCheckedDeletes } from './recorded-operations.ts';
import { readCalls, type RecordedCall, type Recorder, requireKnownOptions } from './recorder.ts';

export interface AssertOptions<State = unknown> {
  /** A custom model, or the name of a built-in one. */
  readonly model: ModelName | OwnModel<State>;
  /** The time limit of the check. The default is `60s`. */
  readonly budget?: string | undefined;
  /** The path of an HTML page, which is written if the history is not linearizable. */
  readonly page?: string | undefined;
}

const MODELS_WITH_OWNERS: readonly unknown[] = ['reentrant-mutex', 'fenced-lock'];
/** The laws of a custom model are checked on this many calls of each function, and states. */
const LAW_CHECK = { calls: 4, states: 16 };

/**
 * Rejects unless the recorded history is linearizable. It also rejects if the check is undecided, or
 * if no successful operation has observed the state. Calls that are still pending count as unknown.
 */
export async function assertLinearizable<State>(
  history: Recorder<never>,
  options: AssertOptions<State>,
): Promise<void> {
  requireKnownOptions('assertLinearizable', { ...options }, ['model', 'budget', 'page']);
  const calls = readCalls(history);
  const mistaken = calls.find(({ mistake }) => mistake !== undefined);
  if (mistaken !== undefined) throw mistaken.mistake;
  const given = resolveModel(options?.model, calls);
  const timeNs = options.budget === undefined ? undefined : parseDuration(options.budget);
  if (options.budget !== undefined && timeNs === undefined)
    throw new TypeError(`the budget ${options.budget} is no duration such as 10s`);
  const operations = listKeyedOperations(calls, given);
  const model = withCheckedDeletes(given, operations);
  const budget = startDefaultBudget(timeNs);
  const lastEvent = calls.reduce(
    (last, one) => (one.outcome === 'ok' ? Math.max(last, one.return) : Math.max(last, one.invoke)),
    0,
  );
  const linesForTimes = Int32Array.from({ length: lastEvent + 1 }, (_, i) => oneEventPerLine(i));
  let undecided: string | undefined;
  for (const part of partition(operations).values()) {
    const table = new Table({ ...columnsOf(part), linesForTimes }, part);
    const verdict = checkKey(table, model, budget);
    if (verdict.valid === 'unknown') undecided ??= verdict.reason;
    if (verdict.valid !== false) continue;
    const failure = buildInvalidKeyReport(verdict, table, { model, lineOf: oneEventPerLine }, []);
    const page = options.page && savePage(options.page, renderViolationPage(failure));
    throw new Error(`${describeViolation(failure)}${page ? `\n\npage: ${page}` : ''}`);
  }
  if (undecided !== undefined) {
    throw new Error(
      `the check is undecided, because it ran out of ${undecided}; record fewer concurrent operations on each key, or raise the budget`,
    );
  }
  if (observesState(operations, model)) return;
  const succeeded = operations.filter(({ outcome }) => outcome === 'ok').length;
  throw new Error(
    `the history proves nothing: ${succeeded} of ${calls.length} operations succeeded, and none of them observed the state; await the calls, and record a read`,
  );
}

function resolveModel<State>(
  given: AssertOptions<State>['model'],
  calls: readonly RecordedCall[],
): Model {
  const isCustom =
    typeof given === 'object' && typeof given?.step === 'function' && !('malformed' in given);
  const model = isCustom ? modelOf(toRecorderModel(given)) : MODELS.get(given as string);
  if (model === undefined) {
    throw new TypeError(
      `the model must be a custom model with a step function, or one of the names ${[...MODELS.keys()].join(', ')}`,
    );
  }
  const seesProcess = isCustom ? given.seesProcess : MODELS_WITH_OWNERS.includes(model.structure);
  if (seesProcess === true && !calls.every(({ hasOwnProcess }) => hasOwnProcess))
    throw new TypeError(
      `the model ${model.name} distinguishes callers; pass { process } to record`,
    );
  if (!isCustom) return model;
  const samples = model.functions
    .flatMap((name) => calls.filter(({ f }) => f === name).slice(0, LAW_CHECK.calls))
    .map(({ f, input, process }) => ({ f, input, ...(seesProcess === true && { process }) }));
  // `step` may throw in a state that this history never reaches.
  const problem = checkModel(given, samples, LAW_CHECK).find(
    ({ law }) => law !== 'functions' && law !== 'step',
  );
  if (problem !== undefined) throw new TypeError(`in the model ${model.name}, ${problem.message}`);
  return model;
}

function toRecorderModel<State>(own: OwnModel<State>): OwnModel<State> {
  const strict = toStrictModel(own);
  const step: typeof own.step = (state, call) => {
    const outcomes = strict.step(state, call);
    if (Array.isArray(outcomes) && outcomes.some((one) => one?.applied === false))
      throw new Error('a recorded call has no flag applied; return an output such as false');
    return outcomes;
  };
  return Object.create(strict, { step: { value: step } }) as OwnModel<State>;
}

function listKeyedOperations(calls: readonly RecordedCall[], model: Model): readonly Operation[] {
  const operations = toOperations(calls, model);
  const malformed = model.keyOf && findMalformed(operations, model);
  if (malformed !== undefined) throw new TypeError(malformed.message);
  return operations.map((one) => {
    const own = model.keyOf?.(one);
    return own === undefined ? one : { ...one, key: [one.key ?? [], own].flat().join('/') };
  });
}

function savePage(file: string, html: string): string {
  try {
    mkdirSync(path.dirname(file), { recursive: true });
    writeFileSync(file, html);
    return path.resolve(file);
  } catch (error) {
    // The violation matters more than its page.
    return `not written (${String(error)})`;
  }
}
