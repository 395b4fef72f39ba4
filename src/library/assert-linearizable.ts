import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { MessageChannel } from 'node:worker_threads';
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
  type Outcome,
  type KeyVerdict,
  type OwnModel,
  partition,
  Table,
} from '../../checker/index.ts';
import {
  checkEachKey,
  createObjectNamer,
  startDefaultBudget,
  toStrictModel,
} from '../../checker/internal.ts';
import { withOptionalWorkLimit } from '../analysis/judge/model-watchdog.ts';
import {
  buildInvalidKeyReport,
  oneEventPerLine,
  toReportedOperation,
} from '../analysis/judge/verdict.ts';
import { parseDuration } from '../lib/duration.ts';
import type { NonLinearizableKeyReport } from '../results/verdict.ts';
import { formatCallSite } from './call-site.ts';
import {
  CONCURRENT_CALLS_MAX,
  describeViolation,
  POSITION_NOUN,
  renderViolationPage,
  type Violation,
} from './violation.ts';
import { findCoverageGaps, WITHHELD_RESULT } from './coverage.ts';
import { toOperations, withCheckedDeletes } from './recorded-operations.ts';
import { readCalls, type RecordedCall, type Recorder, requireKnownOptions } from './recorder.ts';

export interface AssertOptions<State = unknown> {
  /** A custom model, or the name of a built-in one. */
  readonly model: ModelName | OwnModel<State>;
  /** The time limit of the check. The default is `60s`. */
  readonly budget?: string | undefined;
  /** The path of an HTML page, which is written if the history is not linearizable. */
  readonly page?: string | undefined;
  /**
   * Rejects instead of warning if a call is still pending, or if no call that changes the state is
   * known to have succeeded.
   */
  readonly strict?: boolean | undefined;
}

const MODELS_WITH_OWNERS: readonly unknown[] = ['reentrant-mutex', 'fenced-lock'];
/** The laws of a custom model are checked on this many calls of each function, and states. */
const LAW_CHECK = { calls: 4, states: 16 };

/**
 * Rejects unless the recorded history is linearizable. It also rejects if the check is undecided, if
 * no successful operation has observed the state, or if every call that changes the state failed.
 * Calls that are still pending count as unknown, and cause a warning.
 */
export async function assertLinearizable<State>(
  history: Recorder<never>,
  options: AssertOptions<State>,
): Promise<void> {
  requireKnownOptions('assertLinearizable', { ...options }, ['model', 'budget', 'page', 'strict']);
  if (!['boolean', 'undefined'].includes(typeof options?.strict))
    throw new TypeError('the option strict must be true or false');
  const calls = readCalls(history);
  if (calls.some(({ isPending }) => isPending)) await settlePromises();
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
  const parts = Array.from(partition(operations).values(), (part) => ({
    part,
    table: new Table({ ...columnsOf(part), linesForTimes, lineNoun: POSITION_NOUN }, part),
  }));
  const checked = checkEachKey(parts, model, ({ table }, its) => checkKey(table, its, budget));
  for (const [{ part, table }, verdict] of checked) {
    if (verdict.valid === 'unknown') undecided ??= describeUndecided(verdict, model, calls);
    if (verdict.valid !== false) continue;
    const context = { model, lineOf: oneEventPerLine };
    const failure = buildInvalidKeyReport(verdict, table, context, []);
    const violation: Violation = {
      failure,
      concurrent: listConcurrent(part, failure).map((one) => ({
        ...toReportedOperation(one, context, table.columns),
        isWeak: true,
        isOwn: false,
        returnIndex: null,
        recordedReturnIndex: Number.isFinite(one.return) ? one.return : null,
      })),
      locate: (id) => formatCallSite(calls.find(({ invoke }) => invoke === id)?.site ?? {}),
    };
    const page = options.page && savePage(options.page, renderViolationPage(violation));
    throw new Error(`${describeViolation(violation)}${page ? `\n\npage: ${page}` : ''}`);
  }
  if (undecided !== undefined) throw new Error(undecided);
  const gaps = findCoverageGaps(calls, operations, model);
  if (gaps.length === 0) return;
  const reasons = gaps.map(({ message }) => message).join('\n');
  if (gaps.some(({ isFatal }) => isFatal))
    throw new Error(`the history proves nothing: ${reasons}`);
  if (options.strict === true) throw new Error(`the history proves too little: ${reasons}`);
  process.emitWarning(`the history is linearizable, but proves little: ${reasons}`, {
    type: 'GongWarning',
    detail: 'Pass { strict: true } to assertLinearizable to make this a failure.',
  });
}

function describeUndecided(
  { reason, progress: { stoppedAt }, counter }: Extract<KeyVerdict, { valid: 'unknown' }>,
  model: Model,
  calls: ReturnType<typeof readCalls>,
): string {
  const lines = [
    `the check is undecided, because it ran out of ${reason}; record fewer concurrent operations on each key, or raise the budget`,
  ];
  if (stoppedAt !== undefined) {
    const { operation, rejection } = stoppedAt;
    const site = formatCallSite(calls.find(({ invoke }) => invoke === operation.id)?.site ?? {});
    const place = `${POSITION_NOUN} ${oneEventPerLine(operation.id)}${site ? ` (${site})` : ''}`;
    lines.push(`no order that was tried got past ${place}: ${model.describe(operation)}`);
    if (rejection !== undefined) lines.push(`after the longest legal order: ${rejection}`);
  }
  if (counter?.type === 'wrong')
    lines.push(`the model's counter is declared wrongly: ${counter.problem}`);
  return lines.join('\n');
}

/** Returns the overlapping changes and the last concurrent calls that the counterexample lacks. */
function listConcurrent(
  operations: readonly Operation[],
  { counterexample, couldNotPlace, explanation }: NonLinearizableKeyReport,
): readonly Operation[] {
  const parts = counterexample?.operations.filter(({ isOwn }) => !isOwn) ?? [];
  const ids = new Set(parts.map(({ id }) => id));
  const start = parts[0]?.id ?? couldNotPlace.id;
  const end = operations.find(({ id }) => id === couldNotPlace.id)?.return ?? start;
  const isChange = ({ id }: Operation): boolean =>
    explanation?.changes.some((one) => one.operation.id === id && one.overlaps.length > 0) === true;
  return operations
    .filter(
      (one) => !ids.has(one.id) && (isChange(one) || (one.invoke < end && one.return > start)),
    )
    .toSorted((a, b) => Number(isChange(a)) - Number(isChange(b)))
    .slice(-CONCURRENT_CALLS_MAX);
}

/**
 * Waits until the promises that can settle now have done so. A message arrives only after all
 * microtasks, and fake timers do not hold it back.
 */
function settlePromises(): Promise<void> {
  const { port1: receiver, port2: sender } = new MessageChannel();
  return new Promise((resolve) => {
    receiver.once('close', resolve).on('message', () => receiver.close());
    sender.postMessage(null, []);
  });
}

function resolveModel<State>(
  given: AssertOptions<State>['model'],
  calls: readonly RecordedCall[],
): Model {
  const isCustom =
    typeof given === 'object' && typeof given?.step === 'function' && !('malformed' in given);
  const model = isCustom
    ? modelOf(toRecorderModel(given), withOptionalWorkLimit())
    : MODELS.get(given as string);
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
    return Array.isArray(outcomes) ? outcomes.map(withGuardedPredicate<State>) : outcomes;
  };
  return Object.create(strict, { step: { value: step } }) as OwnModel<State>;
}

/** A predicate with a parameter examines the result, whatever it would make of an invented one. */
function withGuardedPredicate<State>(outcome: Outcome<State>): Outcome<State> {
  const predicate = outcome?.output;
  if (typeof predicate !== 'function' || predicate.length === 0) return outcome;
  return { ...outcome, output: (result) => result !== WITHHELD_RESULT && predicate(result) };
}

function listKeyedOperations(calls: readonly RecordedCall[], model: Model): readonly Operation[] {
  const operations = toOperations(calls, model);
  const malformed = model.keyOf && findMalformed(operations, model);
  if (malformed !== undefined) throw new TypeError(malformed.message);
  const nameObject = createObjectNamer(model);
  return nameObject ? operations.map((one) => ({ ...one, key: nameObject(one) })) : operations;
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
