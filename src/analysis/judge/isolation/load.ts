import { includesIsolation } from '../../../../checker/startup.ts';
import type { MergedHistory } from '../../histories/merged.ts';
import type { Reading } from '../../histories/read.ts';
import {
  noTransactions,
  type ReadTransactions,
  transactionsIn,
} from '../../histories/transactions.ts';
import { UserError } from '../../../lib/user-error.ts';
import type { IsolationInterpretation } from '../../../results/interpretation.ts';
import { STRICT } from '../interpretation.ts';
import {
  type LoadedOperations,
  loadForModel,
  type LoadRequest,
  noRealTime,
  readingFor,
} from '../load-operations.ts';
import type { Logs } from '../logs.ts';
import { withInitialState } from './initial-state.ts';
import { meaningOfZero, needsModel } from './shape.ts';

/** Transactions that are checked for isolation. */
export interface LoadedTransactions {
  readonly type: 'transactions';
  readonly interpretation: IsolationInterpretation;
  readonly read: ReadTransactions;
  withSlack(slackNs: number): Promise<ReadTransactions>;
  /** Whether the format takes a read of nil for one without a result, which isolation does not. */
  overridesNil(): Promise<boolean>;
  /** The same history for the model `multi-register`. */
  asOperations(): Promise<LoadedOperations>;
}

/**
 * Reads a history that may have transactions. Unless the user asked for isolation, its shape may
 * still call for a model.
 *
 * @param isRequired - true if the user asked for isolation
 * @throws like `loadHistory`
 */
export async function loadTransactions(
  logs: Logs,
  request: LoadRequest,
  isRequired: boolean,
): Promise<LoadedOperations | LoadedTransactions> {
  const { name, engine, reading } = request;
  const { guard } = logs;
  const byModel = readingFor(request);
  // For Elle a read of nil found its key absent.
  const byElle = async (): Promise<Reading> => ({
    ...byModel,
    ...((await logs.isNilUnknown(reading)) && { nil: 'absent' }),
    ...(isRequired && { isTransactional: true }),
  });
  const convert = (merged: MergedHistory, slackNs: number): ReturnType<typeof transactionsIn> =>
    transactionsIn(
      guard(() => merged.ordered(slackNs)),
      guard,
    );
  let hasEventKeys = false;
  let read = await logs.readPlain(reading);
  if (read === undefined) {
    const merged = await logs.read(await byElle());
    if (!isRequired && merged.shape?.isTransactional !== true)
      return loadForModel(logs, request, byModel);
    const converted = await convert(merged, 0);
    if ('message' in converted) {
      if (isRequired || converted.hasLists) throw noTransactions(name, converted);
      // Other steps, such as comparisons, may be those of a model.
      return loadForModel(logs, request, { ...byModel, isTransactional: false });
    }
    [read, hasEventKeys] = [converted, merged.hasKeys];
  }
  const { history } = read;
  if (!isRequired && history.hasRegisters === true) {
    const hasModelFlag = engine !== undefined || reading.nil === 'unknown';
    if (hasModelFlag || guard(() => needsModel(name, history, { reading, hasEventKeys }))) {
      const isZeroValue = meaningOfZero(history) === 'value' && !(await logs.isNilUnknown(reading));
      return loadForModel(logs, request, byModel, { isZeroValue });
    }
  }
  return {
    type: 'transactions',
    interpretation: interpret(request, read, isRequired),
    read: withInitialState(read, reading.firstStates, hasEventKeys),
    async withSlack(slackNs) {
      const apart = await convert(await logs.read(await byElle()), slackNs);
      if ('message' in apart) throw noTransactions(name, apart);
      return withInitialState(apart, reading.firstStates, hasEventKeys);
    },
    overridesNil: () => logs.isNilUnknown(reading),
    asOperations: async () => loadForModel(logs, request, await byElle(), { isZeroValue: true }),
  };
}

/** @throws UserError GONG-E391 or GONG-E392 if the history cannot be checked as the flags say */
function interpret(
  request: LoadRequest,
  { history }: ReadTransactions,
  isRequired: boolean,
): IsolationInterpretation {
  const { name, choice, engine } = request;
  const { isolation = STRICT } = choice;
  const objects = history.hasRegisters === true ? 'registers' : 'lists';
  if (engine !== undefined) throw notApplicable('--engine', name);
  if (request.reading.nil === 'unknown') throw notApplicable('--nil unknown', name);
  if (history.appended.length > 0 && (choice.objects ?? objects) !== objects) {
    throw new UserError({
      kind: 'usage',
      code: 'GONG-E392',
      what: `--model names a workload on ${choice.objects}, but ${name} has transactions on ${objects}`,
      why: 'list-append appends to lists, and rw-register writes registers',
      fix: 'leave --model out: the steps show which of the two a history has',
    });
  }
  const hasRealTime = history.lacksRealTime !== true;
  if (!hasRealTime && includesIsolation(isolation, 'strong-snapshot-isolation')) {
    throw noRealTime(name, isolation);
  }
  return {
    type: 'isolation',
    isolation,
    objects,
    hasRealTime,
    decidedBy: isRequired ? 'user' : 'shape',
  };
}

function notApplicable(flag: string, name: string): UserError {
  return new UserError({
    kind: 'usage',
    code: 'GONG-E392',
    what: `${flag} does not apply to ${name}, whose transactions are checked for isolation`,
    why: 'that flag is for histories that a model checks for linearizability',
    fix: `leave ${flag} out`,
  });
}
