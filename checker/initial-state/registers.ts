import type { Json, Operation } from '../history/history.ts';
import { asStringOrEmpty } from '../history/json.ts';
import type { Overwrite } from '../models/model.ts';
import {
  toConcurrentSetupStep,
  type Beginning,
  type Beginnings,
  type FirstOperation,
} from './setup.ts';
import { candidateInitialValues, type RegisterAccess } from './initial-values.ts';

type OperationEffectLookup = (operation: Operation) => Overwrite | undefined;

/** The initial states of a register: any value, set up by a write. */
export function registerInitialStates(overwriteOf: OperationEffectLookup): Beginnings {
  const write = (value: Json): FirstOperation => ({ f: 'write', input: value, output: value });
  return {
    at: (state) => (state === null ? [] : [[write(state)]]),
    any(operations) {
      const values = candidateInitialValues(
        operations.map((each) => toRegisterAccess(each, overwriteOf(each))),
      );
      const written = values.filter((value) => value !== null).map(write);
      // Null cannot be written, so an absent value needs a separate, empty setup.
      const nothing: readonly Beginning[] = values.includes(null) ? [[]] : [];
      return written.length === 0 ? nothing : [...nothing, toConcurrentSetupStep(written)];
    },
  };
}

/** The initial states of one key of a key-value store, which supports appends. */
export function kvInitialStates(overwriteOf: OperationEffectLookup): Beginnings {
  const put = (value: Json): FirstOperation =>
    value === null
      ? { f: 'delete', input: null, output: null }
      : { f: 'put', input: value, output: value };
  return {
    at: (state) => (state === null ? [] : [[put(state)]]),
    any(operations) {
      const appends = operations.filter(({ f }) => f === 'append');
      const informative =
        appends.length === 0 ? operations : dropRedundantReads(operations, overwriteOf);
      const demands = informative.map((operation): RegisterAccess => {
        const { f, output, outcome } = operation;
        // An empty result may mean an absent key or an empty string.
        const isEmpty = f === 'get' && outcome === 'ok' && output === '';
        const demand = toRegisterAccess(
          operation,
          isEmpty ? { requires: '' } : overwriteOf(operation),
        );
        const wants = demand.wants?.flatMap((value) =>
          stripAppendedSuffixes(value, operation, appends),
        );
        return {
          ...demand,
          ...(wants === undefined ? {} : { wants: isEmpty ? [null, ...wants] : wants }),
          isPartial: f === 'append',
        };
      });
      const values = candidateInitialValues(demands);
      return [
        values.length === 1 && values[0] === null ? [] : toConcurrentSetupStep(values.map(put)),
      ];
    },
  };
}

/** This many reads that certainly saw the initial value are enough to narrow it down. */
const INITIAL_VALUE_READS_MAX = 16;

/**
 * Leaves out reads that are not needed to find the initial value, because each costs a pass over the
 * appends: those invoked after it was overwritten, and all others once some have certainly seen it.
 */
function dropRedundantReads(
  operations: readonly Operation[],
  overwriteOf: OperationEffectLookup,
): readonly Operation[] {
  const writes = operations.filter((each) => overwriteOf(each)?.produces !== undefined);
  const initial = writes[0]?.invoke ?? Infinity;
  const overwritten = writes.reduce((first, each) => Math.min(first, each.return), Infinity);
  const certain = operations.filter((each) => each.f === 'get' && each.return < initial);
  const first = new Set(certain.slice(0, INITIAL_VALUE_READS_MAX));
  return operations.filter(
    (each) => each.f !== 'get' || (first.size > 0 ? first.has(each) : each.invoke < overwritten),
  );
}

function toRegisterAccess(operation: Operation, effect: Overwrite | undefined): RegisterAccess {
  const { f, invoke, return: end, outcome } = operation;
  const { requires, forbids, produces } = effect ?? {};
  // The result of a crashed read is unknown.
  const isKnown = outcome === 'ok' || (f !== 'read' && f !== 'get');
  return {
    invoke,
    return: end,
    ...(requires === undefined || !isKnown ? {} : { wants: [requires] }),
    ...(produces === undefined ? {} : { produces }),
    isOther: forbids !== undefined,
  };
}

/**
 * Returns the initial values that could lead to `found` through appends. The value includes all
 * appends acknowledged before the operation and none invoked after it.
 */
function stripAppendedSuffixes(
  found: Json,
  by: Operation,
  appends: readonly Operation[],
): readonly Json[] {
  if (typeof found !== 'string' || appends.length === 0) return [found];
  const before = appends.filter(({ invoke }) => invoke < by.return);
  const texts = new Set(before.map(({ input }) => asStringOrEmpty(input)));
  const lengths = [...new Set(Array.from(texts, ({ length }) => length))];
  const lengthOf = (each: readonly Operation[]): number =>
    each.reduce((sum, { input }) => sum + asStringOrEmpty(input).length, 0);
  const most = lengthOf(before);
  const least = lengthOf(before.filter((each) => each.return < by.invoke));
  const initial: Json[] = [];
  const fits = new Set([found.length]);
  for (let at = found.length; at >= Math.max(0, found.length - most); at--) {
    const isEnd =
      fits.has(at) ||
      lengths.some((length) => fits.has(at + length) && texts.has(found.slice(at, at + length)));
    if (!isEnd) continue;
    fits.add(at);
    if (found.length - at >= least) initial.push(found.slice(0, at));
  }
  // Appending to an absent key is also allowed.
  return initial.includes('') && before.length > 0 ? [...initial, null] : initial;
}
