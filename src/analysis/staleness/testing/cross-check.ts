import {
  checkKey,
  columnsOf,
  MODELS,
  operationsOf,
  pair,
  partition,
  type HistoryEvent,
  type Model,
  type PairedHistory,
} from '../../../../checker/index.ts';
import { assert, defined } from '../../../lib/assert.ts';
import { SESSION_GUARANTEES, type Guarantee, type GuaranteeResult } from '../guarantees.ts';
import { measureStaleness, type StalenessMeasurements } from '../measure.ts';
import {
  buildRegisterCallHistory,
  satisfiableGuarantees,
  smallestAtomicityDelta,
  smallestAtomicityK,
  type RegisterCallHistory,
} from './oracle.ts';
import { randomHistory, type Call, type RandomHistory } from './random-history.ts';

/**
 * Compares `measureStaleness` with the oracle and with the checker on the seeds from 0 to
 * `histories - 1`.
 *
 * @returns how often each result occurred, by labels such as `k = 2` and `readYourWrites: broken`
 * @throws at the first disagreement, with its seed
 */
export function crossCheckStaleness(histories: number): ReadonlyMap<string, number> {
  const counts = new Map<string, number>();
  for (let seed = 0; seed < histories; seed++) {
    const history = randomHistory(seed);
    try {
      for (const label of compareWithOracle(history))
        counts.set(label, (counts.get(label) ?? 0) + 1);
    } catch (cause) {
      throw new Error(`seed ${seed}: ${String(cause)}\n${JSON.stringify(history)}`, { cause });
    }
  }
  return counts;
}

function compareWithOracle(history: RandomHistory): readonly string[] {
  const { calls, times, initial } = history;
  const model = defined(MODELS.get(history.model), 'the model is unknown');
  const paired = toPairedHistory(history);
  const columns = {
    ...columnsOf(paired.operations, paired.refused),
    processNames: new Map(calls.map(({ process, session }) => [process, `client ${session}`])),
    ...(calls[0]?.interval && { furtherProcesses: { from: 0, of: new Float64Array(0) } }),
    ...(times === undefined ? { linesForTimes: new Int32Array(2 * calls.length) } : {}),
  };
  const measured = measureStaleness(columns, model, { initialOf: () => initial });
  const registers = [...Map.groupBy(calls, ({ key }) => key).values()].map((its) =>
    buildRegisterCallHistory(its, initial),
  );
  const isLinearizable = isAcceptedByChecker(paired, model, history);
  assert((measured.delta?.value === 0) === isLinearizable, 'Δ = 0 agrees with the checker');
  assert((measured.k.value === 1) === isLinearizable, 'k = 1 agrees with the checker');
  const k = registers.reduce((most, register) => Math.max(most, smallestAtomicityK(register)), 1);
  const orders = registers.map((register) => satisfiableGuarantees(register, false));
  assert(orders.includes(undefined) === (k === Infinity), 'the two oracles agree');
  return [
    compareKAtomicity(measured, k),
    compareDeltaAtomicity(measured, registers, times, k),
    ...SESSION_GUARANTEES.map((name) => {
      const result = measured.guarantees[name];
      return `${name}: ${compareGuarantee(name, result, registers, orders)}`;
    }),
  ];
}

function compareKAtomicity({ k: { value, isExact } }: StalenessMeasurements, k: number): string {
  if (k <= 2 || k === Infinity) {
    assert(isExact && (value ?? Infinity) === k, `k is exactly ${k}`);
    return k === Infinity ? 'k: none' : `k = ${k}`;
  }
  assert(!isExact && value !== null && value >= 3 && value <= k, `k is a lower bound of ${k}`);
  return 'k > 2';
}

function compareDeltaAtomicity(
  { delta }: StalenessMeasurements,
  registers: readonly RegisterCallHistory[],
  times: readonly number[] | undefined,
  k: number,
): string {
  if (times === undefined && k > 1 && k < Infinity) {
    assert(delta === undefined, 'Δ is unknown without times');
    return 'Δ: no times';
  }
  const least = registers.reduce(
    (most, register) => Math.max(most, smallestAtomicityDelta(register, times ?? [])),
    0,
  );
  assert(delta?.isExact === true && (delta.value ?? Infinity) === least, `Δ is exactly ${least}`);
  if (least === Infinity) return 'Δ: none';
  return least === 0 ? 'Δ = 0' : least > 2 ** 53 ? 'Δ > 2^53 ns' : 'Δ > 0';
}

/** @param orders - per register, from `satisfiableGuarantees` */
function compareGuarantee(
  name: Guarantee,
  { tested, broken, undecided }: GuaranteeResult,
  registers: readonly RegisterCallHistory[],
  orders: readonly (ReadonlySet<Guarantee> | undefined)[],
): string {
  if (orders.some((satisfied) => satisfied?.has(name) === false)) {
    assert(broken > 0 && broken <= tested, `${name} is broken`);
    return 'broken';
  }
  const unordered = registers.filter((_, at) => orders[at] === undefined);
  if (broken > 0) {
    const isProved = unordered.some((register) => isViolatedWithoutVersionOrder(name, register));
    assert(isProved && broken <= tested, `${name} is not provably broken`);
    return 'broken';
  }
  if (tested === 0) return 'untested';
  if (undecided === null) {
    assert(unordered.length === 0, `${name} is not reported as satisfied without a version order`);
    return 'kept';
  }
  const isAllowed =
    undecided === 'no-version-order'
      ? unordered.length > 0
      : undecided === 'unknown-initial-value' &&
        name === 'monotonicReads' &&
        registers.some(({ initialValues }) => initialValues.length > 1);
  assert(isAllowed, `${name} is decided, not ${undecided}`);
  return `not decided (${undecided})`;
}

/**
 * Without a version order every guarantee is violated vacuously. A real violation remains when the
 * contradictory evidence is removed: the operations that were not applied, or all lost writes.
 */
function isViolatedWithoutVersionOrder(name: Guarantee, register: RegisterCallHistory): boolean {
  const calls = register.calls.filter(({ outcome }) => outcome !== 'mismatch');
  if (satisfiableGuarantees({ ...register, calls }, false)?.has(name) === false) return true;
  return satisfiableGuarantees(register, true)?.has(name) !== true;
}

function isAcceptedByChecker(
  { operations }: PairedHistory,
  model: Model,
  { initial }: RandomHistory,
): boolean {
  const begins = defined(model.begins, 'a register may have an initial value');
  const budget = { now: () => 0, deadlineNs: Infinity, memoryBytesMax: 2 ** 28 };
  return partition(operations)
    .values()
    .every((its) => {
      const prefixes = initial === undefined ? begins.any(its) : [begins.at(initial, () => its)];
      return defined(prefixes, 'a register has few initial states').some((prefix) => {
        assert(typeof prefix !== 'string', 'the initial value is a state');
        const first = operationsOf(prefix, defined(its[0], 'a key has an operation'));
        return checkKey([...first, ...its], model, budget).valid === true;
      });
    });
}

const KV_FUNCTION_NAMES: Partial<Record<Call['f'], string>> = { read: 'get', write: 'put' };

function toPairedHistory({ model, calls, times }: RandomHistory): PairedHistory {
  const events = calls.flatMap((call): readonly HistoryEvent[] => {
    const { key, process, outcome, invoke, complete } = call;
    const f = (model === 'kv' ? KV_FUNCTION_NAMES[call.f] : undefined) ?? call.f;
    const value = f === 'cas' ? [call.expected, call.value] : call.value;
    const at = (index: number) => ({ index, time: times?.[index] ?? index, process, key, f });
    return [
      { ...at(invoke), type: 'invoke', value: call.f === 'read' ? null : value },
      outcome === 'mismatch'
        ? { ...at(complete), type: 'ok', value, applied: false }
        : { ...at(complete), type: outcome, value },
    ];
  });
  const paired = pair(events.sort((a, b) => a.index - b.index));
  if (!paired.ok) throw new Error(paired.error.message);
  return paired.history;
}
