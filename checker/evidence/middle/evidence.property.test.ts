import { expect, test } from 'vitest';
import { defined } from '../../assert.ts';
import { checkKey } from '../../check.ts';
import type { Json, Operation } from '../../history/history.ts';
import type { Model } from '../../models/model.ts';
import { modelOf } from '../../models/own-model.ts';
import { isLinearizableByBruteForce } from '../../testing/brute-force.ts';
import {
  drawMachine,
  runMachine,
  toJudgingModel,
  toListingModel,
  toReferenceModel,
} from '../../testing/random-models.ts';
import { propertyTestRuns } from '../../testing/runs.ts';
import type { Counterexample, StartCase, Stuck } from '../../verdict.ts';
import { verifyCounterexample } from '../verify-counterexample.ts';
import { asOpen } from '../weakening.ts';

const UNLIMITED = { now: () => 0, deadlineNs: Infinity, memoryBytesMax: Infinity };

type Reference = ReturnType<typeof toReferenceModel>;

interface Violation {
  readonly seed: number;
  readonly history: readonly Operation[];
  readonly reference: Reference;
  readonly model: Model;
  readonly stuck: Stuck;
  readonly counterexample: Counterexample;
}

/** Half of the models are nondeterministic, and a third of the histories have timeouts. */
function drawViolations(count: number): readonly Violation[] {
  const found: Violation[] = [];
  for (let seed = 1; found.length < count; seed++) {
    const machine = drawMachine(seed);
    const timeouts = seed % 3 === 0 ? 0.1 : 0;
    const run = { seed, operations: 30, clients: 2 + ((seed % 5) >>> 1), timeouts, noise: 0.06 };
    const history = runMachine(machine, run);
    const model =
      seed % 4 < 2 ? modelOf(toJudgingModel(machine)) : modelOf(toListingModel(machine));
    const verdict = checkKey(history, model, UNLIMITED);
    if (verdict.valid !== false) continue;
    const counterexample = defined(verdict.counterexample, `a counterexample, seed ${seed}`);
    const reference = toReferenceModel(machine);
    found.push({ seed, history, reference, model, stuck: verdict.stuck, counterexample });
  }
  return found;
}

const VIOLATIONS = drawViolations(propertyTestRuns(3_000, 10));
const IN_THE_MIDDLE = VIOLATIONS.flatMap((one) => {
  const { start } = one.counterexample;
  return start === undefined ? [] : [{ ...one, start }];
});

/** Returns the states of the machine that a state of the model stands for. */
function decode(state: Json): readonly number[] {
  return [state].flat().map((one) => Number(typeof one === 'number' ? one : Object(one).at));
}

/** Returns the history that follows a case. An optional operation may be left out or not. */
function listContinuations(
  { history, counterexample }: Violation,
  { pending, optional }: StartCase,
  also?: number,
): readonly (readonly Operation[])[] {
  const position = counterexample.start?.position ?? -1;
  const strong = counterexample.operations.filter(({ isWeak }) => !isWeak);
  const isStrong = (id: number): boolean =>
    id !== also && strong.some(({ recorded }) => recorded.id === id);
  const end = Math.max(...strong.map(({ recorded }) => recorded.return));
  const all = history
    .filter(({ id }) => id < end && (id > position || [...pending, ...optional].includes(id)))
    .map((one) => (isStrong(one.id) ? one : asOpen(one)));
  return optional
    .filter(isStrong)
    .reduce((some, id) => some.flatMap((one) => [one, one.filter((x) => x.id !== id)]), [all]);
}

function hasLegalOrder(violation: Violation, also?: number): boolean {
  const { counterexample, reference } = violation;
  const cases = counterexample.start?.cases ?? [{ state: 0, pending: [], optional: [] }];
  return cases.some((one) =>
    decode(one.state).some((initial) =>
      listContinuations(violation, one, also).some((operations) =>
        isLinearizableByBruteForce(operations, { ...reference, initial }),
      ),
    ),
  );
}

/** Returns the last states of all legal orders that contain every operation for which `isDue` holds. */
function listFinalStates(
  { apply }: Reference,
  initial: number,
  operations: readonly Operation[],
  isDue: (operation: Operation) => boolean,
): ReadonlySet<number> {
  const [found, seen] = [new Set<number>(), new Set<string>()];
  const extend = (state: number, left: readonly Operation[]): void => {
    if (seen.size === seen.add(`${state} ${left.map(({ id }) => id).join()}`).size) return;
    if (!left.some(isDue)) found.add(state);
    for (const next of left.filter((one) => left.every((other) => other.return > one.invoke))) {
      const rest = left.filter((one) => one !== next);
      for (const after of apply(state, next)) extend(after, rest);
    }
  };
  extend(initial, operations);
  return found;
}

test('the stuck operation ends the shortest prefix that brute force refutes', () => {
  for (const { seed, history, reference, stuck } of VIOLATIONS) {
    const isLegalBefore = (end: number): boolean => {
      const invoked = history.filter(({ invoke }) => invoke < end);
      const prefix = invoked.map((one) => (one.return < end ? one : asOpen(one)));
      return isLinearizableByBruteForce(prefix, reference);
    };
    const end = stuck.operation.return;
    const found = [stuck.isExact, isLegalBefore(end), isLegalBefore(end + 1)];
    expect(found, `seed ${seed}`).toEqual([true, true, false]);
  }
});

test('brute force finds no order from any start case, unless one more operation is weakened', () => {
  const minimal = VIOLATIONS.filter(({ counterexample }) => counterexample.isMinimal);
  for (const violation of VIOLATIONS)
    expect(hasLegalOrder(violation), `seed ${violation.seed}`).toBe(false);
  for (const violation of minimal) {
    for (const { recorded, isWeak } of violation.counterexample.operations)
      expect(isWeak || hasLegalOrder(violation, recorded.id), `seed ${violation.seed}`).toBe(true);
  }
  expect(minimal.length).toBeGreaterThan(0.9 * VIOLATIONS.length);
  expect(IN_THE_MIDDLE.length).toBeGreaterThan(0.3 * VIOLATIONS.length);
});

test('the start cases and their pending operations reach all states that brute force reaches', () => {
  for (const { seed, history, reference, start } of IN_THE_MIDDLE) {
    const earlier = history.filter(({ invoke }) => invoke <= start.position);
    const isDue = (one: Operation): boolean => one.return <= start.position;
    const claimed = start.cases.flatMap(({ state, pending, optional }) => {
      const open = earlier.filter(({ id }) => pending.includes(id) || optional.includes(id));
      return decode(state).flatMap((one) => [...listFinalStates(reference, one, open, isDue)]);
    });
    expect(new Set(claimed), `seed ${seed}`).toEqual(listFinalStates(reference, 0, earlier, isDue));
  }
});

test('`before` is the only start state, and the listed operations have no order from it', () => {
  let certain = 0;
  for (const { seed, reference, counterexample, start } of IN_THE_MIDDLE) {
    const { before, operations } = counterexample;
    if (before === undefined) continue;
    certain++;
    for (const { state } of start.cases) expect(state).toEqual(before.state);
    const listed = operations.map(({ operation }) => operation);
    for (const initial of decode(before.state))
      expect(isLinearizableByBruteForce(listed, { ...reference, initial }), `${seed}`).toBe(false);
  }
  expect(certain).toBeGreaterThan(0);
  expect(certain).toBeLessThan(IN_THE_MIDDLE.length);
});

test('the verifier accepts every counterexample', () => {
  for (const { seed, history, model, counterexample } of VIOLATIONS)
    expect(verifyCounterexample(history, model, counterexample), `seed ${seed}`).toBeUndefined();
});

test('the verifier rejects a changed result, and a minimal counterexample without one operation', () => {
  for (const { history, model, counterexample } of VIOLATIONS) {
    const { operations, isMinimal } = counterexample;
    const verify = (altered: Counterexample['operations']): string | undefined =>
      verifyCounterexample(history, model, { ...counterexample, operations: altered });
    for (const [i, part] of operations.entries()) {
      const operation = { ...part.operation, output: 'other' };
      expect(verify(operations.with(i, { ...part, operation }))).toMatch(
        /differs from the history/,
      );
      const isNeeded = isMinimal && !part.isWeak;
      const defect = verify(operations.toSpliced(i, 1));
      expect(!isNeeded || defect === 'the operations have a legal order').toBe(true);
    }
  }
});

test('the verifier rejects a start with another state, or without its pending operations', () => {
  let stripped = 0;
  for (const { seed, history, model, counterexample, start } of IN_THE_MIDDLE) {
    const verify = (cases: readonly StartCase[]): string | undefined => {
      const { operations, isMinimal } = counterexample;
      const altered = { operations, isMinimal, start: { ...start, cases } };
      return verifyCounterexample(history, model, altered);
    };
    // No machine has a state 9.
    const moved = start.cases.map((one) => ({
      ...one,
      state: JSON.parse(JSON.stringify(one.state).replaceAll(/\d/g, '9')),
    }));
    expect(verify(moved), `seed ${seed}`).toBeDefined();
    expect(verify([]), `seed ${seed}`).toBeDefined();
    const isChange = (id: number): boolean =>
      history.some((one) => one.id === id && one.f !== 'read');
    if (!start.cases.some(({ pending }) => pending.some(isChange))) continue;
    stripped++;
    const bare = start.cases.map((one) => ({ ...one, pending: [], optional: [] }));
    expect(verify(bare), `seed ${seed}`).toBeDefined();
  }
  expect(stripped).toBeGreaterThan(0);
});
