import { includesIsolation } from '../../../../checker/startup.ts';
import type { MergedHistory } from '../../histories/merged.ts';
import type { HistoryReadSettings, InitialStates } from '../../histories/read.ts';
import {
  notTransactionsError,
  type TransactionReadResult,
  convertToTransactions,
} from '../../histories/transactions.ts';
import { usageError } from '../../../lib/failure-message.ts';
import type { UserError } from '../../../lib/user-error.ts';
import type { IsolationCheckMode } from '../../../results/interpretation.ts';
import { STRICT_SERIALIZABLE } from '../interpretation.ts';
import {
  type LoadedOperations,
  loadOperationsForModel,
  noRealTimeError,
  makeReadOptions,
} from '../load-operations.ts';
import type { HistoryFiles, LoadRequest } from '../history-files.ts';
import { hasNilRead, inferZeroMeaning, needsMultiRegisterModel } from './shape.ts';
import type { Json } from '../../../../checker/index.ts';
import { InitialTxnKeyStates, makeUnusedKeysNote } from '../cell-states.ts';

const ELLE_NIL_NOTE =
  'a read of nil means that the key was absent, as in Elle; if it means an unknown result, as in ' +
  'Knossos, pass --nil unknown';

/** A transaction history that is ready for isolation checking. */
export interface LoadedTransactions {
  readonly type: 'transactions';
  readonly interpretation: IsolationCheckMode;
  readonly read: TransactionReadResult;
  withClockError(slackNs: number): Promise<TransactionReadResult>;
  /** Whether the file format treats a nil read as "unknown value", unlike the isolation checker. */
  formatReadsNilAsUnknown(): Promise<boolean>;
  /** Loads the same history as operations of the model `multi-register`. */
  asOperations(): Promise<LoadedOperations>;
}

/**
 * Reads a history that may contain transactions. Unless the user requested isolation checking
 * (`isRequired`), its shape may still select a model. Throws like `loadHistory`.
 */
export async function loadTransactions(
  logs: HistoryFiles,
  request: LoadRequest,
  isRequired: boolean,
): Promise<LoadedOperations | LoadedTransactions> {
  const { name, engine, reading } = request;
  const { guard } = logs;
  const byModel = makeReadOptions(request);
  // In Elle histories, a read of nil means that the key was absent.
  const byElle = async (): Promise<HistoryReadSettings> => ({
    ...byModel,
    ...((await logs.treatsNilReadAsUnknown(reading)) && { nil: 'absent' }),
    ...(isRequired && { isTransactional: true }),
  });
  const convert = async (merged: MergedHistory, slackNs: number) => {
    const ordered = await guard(() => merged.orderByTime(slackNs));
    return convertToTransactions(ordered, guard);
  };
  let hasEventKeys = false;
  let read = await logs.tryFastReader(reading);
  if (read === undefined) {
    const merged = await logs.read(await byElle());
    if (!isRequired && merged.shape?.isTransactional !== true)
      return loadOperationsForModel(logs, request, byModel);
    const converted = await convert(merged, 0);
    if ('message' in converted) {
      const isMisspelled = merged.shape?.hasMisspelledSteps === true;
      if (isRequired || isMisspelled || converted.hasLists || converted.isMismatch === true)
        throw notTransactionsError(name, converted);
      // Other steps, such as comparisons, may belong to a model like `txn-kv`.
      return loadOperationsForModel(logs, request, { ...byModel, isTransactional: false });
    }
    [read, hasEventKeys] = [converted, merged.hasKeys];
  }
  const { history } = read;
  if (!isRequired && history.hasRegisters === true) {
    const hasModelFlag = engine !== undefined || reading.nil === 'unknown';
    if (
      hasModelFlag ||
      (await guard(() => needsMultiRegisterModel(name, history, reading, hasEventKeys)))
    ) {
      // The notation decides the meaning of nil, whichever checker the values select.
      const settings =
        history.hasElleWrites && reading.nil === undefined ? await byElle() : byModel;
      const isZeroValue =
        inferZeroMeaning(history) === 'value' && !(await logs.treatsNilReadAsUnknown(settings));
      const loaded = await loadOperationsForModel(logs, request, settings, { isZeroValue });
      const isNilAssumed = settings.nil !== reading.nil && hasNilRead(history);
      return isNilAssumed ? { ...loaded, violationNote: ELLE_NIL_NOTE } : loaded;
    }
  }
  return {
    type: 'transactions',
    interpretation: chooseIsolationCheck(request, read, isRequired),
    read: withInitialState(read, reading.firstStates, hasEventKeys),
    async withClockError(slackNs) {
      const apart = await convert(await logs.read(await byElle()), slackNs);
      if ('message' in apart) throw notTransactionsError(name, apart);
      return withInitialState(apart, reading.firstStates, hasEventKeys);
    },
    formatReadsNilAsUnknown: () => logs.treatsNilReadAsUnknown(reading),
    asOperations: async () =>
      loadOperationsForModel(logs, request, await byElle(), { isZeroValue: true }),
  };
}

/** Determines the isolation check. Throws GONG-E391 or GONG-E392 if the flags do not apply. */
function chooseIsolationCheck(
  request: LoadRequest,
  { history }: TransactionReadResult,
  isRequired: boolean,
): IsolationCheckMode {
  const { name, choice, engine } = request;
  const { isolation = STRICT_SERIALIZABLE, allow } = choice;
  const objects = history.hasRegisters === true ? 'registers' : 'lists';
  if (engine !== undefined) throw inapplicableFlagError('--engine', name);
  if (request.reading.nil === 'unknown') throw inapplicableFlagError('--nil unknown', name);
  if (history.appended.length > 0 && (choice.objects ?? objects) !== objects) {
    throw usageError({
      code: 'GONG-E392',
      what: `--model names a workload on ${choice.objects}, but ${name} has transactions on ${objects}`,
      why: 'list-append appends to lists, and rw-register writes registers',
      fix: 'omit --model; Gong infers lists or registers from the transaction steps',
    });
  }
  const hasRealTime = history.lacksRealTime !== true;
  if (!hasRealTime && includesIsolation(isolation, 'strong-snapshot-isolation')) {
    throw noRealTimeError(name, isolation);
  }
  const decidedBy = isRequired ? 'user' : 'shape';
  return { type: 'isolation', isolation, ...(allow && { allow }), objects, hasRealTime, decidedBy };
}

function inapplicableFlagError(flag: string, name: string): UserError {
  return usageError({
    code: 'GONG-E392',
    what: `${flag} does not apply to ${name}, whose transactions are checked for isolation`,
    why: 'the flag applies only to linearizability checks',
    fix: `omit ${flag}`,
  });
}

/**
 * Adds the `--initial` states to a transaction history.
 *
 * @param hasEventKeys - true if each key is a pair of a database and a key within it
 * @throws UserError GONG-E276 if the initial state of a list is not an array
 */
function withInitialState(
  read: TransactionReadResult,
  states: InitialStates | undefined,
  hasEventKeys: boolean,
): TransactionReadResult {
  if (states === undefined) return read;
  const { history } = read;
  const { values, hasRegisters = false } = history;
  const cells = new InitialTxnKeyStates(states);
  const initial = new Map<number, readonly number[] | 'unknown'>();
  for (let key = 0; key < history.keys; key++) {
    const name = history.keyAt(key);
    const [database, cell] = hasEventKeys ? (name as readonly [string, Json]) : [undefined, name];
    const own = database === undefined ? undefined : states.byKey?.get(database);
    if (database !== undefined) cells.used.add(database);
    const first = cells.initialStateOfKey(cell, own ?? states.all, !hasRegisters);
    if (first?.type === 'unknown') initial.set(key, 'unknown');
    if (first?.type !== 'known' || first.state === null) continue;
    const { state } = first;
    if (!hasRegisters && !Array.isArray(state)) throw notAListError(state);
    const elements = hasRegisters ? [state] : (state as readonly Json[]);
    const ids = elements.map((element) => values.id(element));
    if (ids.length > 0) initial.set(key, ids);
  }
  const remarks = [...read.remarks, ...makeUnusedKeysNote(states, cells.used)];
  return { ...read, history: { ...history, initial }, remarks };
}

function notAListError(state: Json): UserError {
  return usageError({
    code: 'GONG-E276',
    what: `--initial ${JSON.stringify(state)} is not a list`,
    why: 'the transactions append to lists, so each initial state must be a list',
    fix: "pass a list, such as --initial '[0]' or --initial 'x=[1,2]'",
  });
}
