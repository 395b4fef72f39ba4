import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { defined } from '../assert.ts';
import { verifyWitness } from '../evidence/verify-witness.ts';
import { pair } from '../history/pairing.ts';
import type { Json, Operation } from '../history/history.ts';
import { MODELS } from '../models/index.ts';
import type { Model } from '../models/model.ts';
import { Table } from '../history/table.ts';
import { isLinearizableByBruteForce } from '../testing/brute-force.ts';
import { generateRegisterHistory, mulberry32 } from '../testing/generate.ts';
import { propertyTestRuns } from '../testing/runs.ts';
import type { Decision, NotLinearizable } from './decision.ts';
import { compileSearchProblem } from './wgl/problem.ts';
import { WglSearch } from './wgl/wgl.ts';
import { zonesEngine } from './zones.ts';

/** The number of random histories for each model. */
const RUNS = propertyTestRuns(8_000);
const UNLIMITED = { now: () => 0, deadlineNs: Infinity, memoryBytesMax: Infinity };
const NAMES = ['register', 'cas-register', 'kv'] as const;
type Name = (typeof NAMES)[number];

const KV_NAMES: ReadonlyMap<string, string> = new Map([
  ['read', 'get'],
  ['write', 'put'],
]);

const modelNamed = (name: Name): Model => defined(MODELS.get(name), 'a model');

function decide(table: Table, model: Model): Decision | undefined {
  const decision = zonesEngine.prepare(table, model)?.(UNLIMITED);
  for (;;) {
    const step = decision?.next();
    if (step === undefined || step.done === true) return step?.value;
  }
}

interface HistoryShape {
  readonly name: Name;
  readonly seed: number;
  readonly operations: number;
  readonly processes: number;
  readonly crashRate: number;
  readonly damages: number;
}

const shapes = (name: Name, least: number, most: number): fc.Arbitrary<HistoryShape> =>
  fc.record({
    name: fc.constant(name),
    seed: fc.integer({ min: 0, max: 1_000_000_000 }),
    operations: fc.integer({ min: least, max: most }),
    processes: fc.integer({ min: 2, max: 5 }),
    crashRate: fc.constantFrom(0, 0.1, 0.4),
    damages: fc.integer({ min: 0, max: 4 }),
  });

/** Generates a history of a correct register with unique values, then corrupts some results. */
function simulateRegisterHistory(shape: HistoryShape): readonly Operation[] {
  const { name, seed, damages } = shape;
  const random = mulberry32(seed);
  const readRate = [0.2, 0.4, 0.6][Math.floor(random() * 3)] ?? 0.5;
  const kind = name === 'register' ? name : 'cas-register';
  const result = pair(generateRegisterHistory({ ...shape, model: kind, readRate }));
  if (!result.ok) throw new Error(result.error.message);
  const operations = result.history.operations.map((each) => ({
    ...each,
    f: name === 'kv' ? (KV_NAMES.get(each.f) ?? each.f) : each.f,
  }));
  return corruptResults(operations, damages, random);
}

function corruptResults(
  operations: readonly Operation[],
  damages: number,
  random: () => number,
): readonly Operation[] {
  const changed = [...operations];
  const below = (bound: number): number => Math.floor(random() * bound);
  const values: Json[] = [null, 999, ...operations.map((each) => written(each) ?? null)];
  for (let i = 0; i < damages; i++) {
    const at = below(changed.length);
    const operation = changed[at];
    const value = values[below(values.length)] ?? null;
    if (operation?.f === 'cas') changed[at] = { ...operation, input: [value, written(operation)] };
    if (operation?.outcome === 'ok' && /read|get/.test(operation.f)) {
      changed[at] = { ...operation, output: value };
    }
  }
  return changed;
}

/** Generates an arbitrary history with unique values, without simulating a register. */
function generateArbitraryHistory({
  name,
  seed,
  operations: count,
  crashRate,
}: HistoryShape): readonly Operation[] {
  const random = mulberry32(seed);
  const below = (bound: number): number => Math.floor(random() * bound);
  const [read, write] = name === 'kv' ? ['get', 'put'] : ['read', 'write'];
  // Each operation starts at a different time and has a short or long duration.
  const span = [6, 20, 60][below(3)] ?? 6;
  const ends = Array.from({ length: count }, (_, i) => {
    const start = i * 3 + random();
    return [start, random() < crashRate ? Infinity : start + random() * span] as const;
  });
  const times = ends.flat().toSorted((a, b) => a - b);
  const kinds = ends.map(() => below(name === 'register' ? 2 : 3));
  const written = [null, ...kinds.flatMap((kind, i) => (kind === 0 ? [] : [i + 1]))];
  const value = (): Json => written[below(written.length)] ?? null;
  return ends.map(([start, end], i): Operation => {
    const kind = defined(kinds[i], 'the kind of an operation');
    const isCertain = end < Infinity;
    const f = [read, write, 'cas'][kind] ?? 'cas';
    const input = kind === 0 ? null : kind === 1 ? i + 1 : [value(), i + 1];
    const output = !isCertain ? null : kind === 0 ? value() : input;
    const invoke = times.indexOf(start);
    const returned = isCertain ? times.indexOf(end) : Infinity;
    return {
      id: invoke,
      process: i,
      f,
      key: undefined,
      input,
      output,
      outcome: isCertain ? 'ok' : 'info',
      applied: true,
      invoke,
      return: returned,
      invokeTime: invoke,
      returnTime: returned,
      node: undefined,
      servedBy: undefined,
    };
  });
}

function isRead(operation: Operation): boolean {
  return operation.f === 'read' || operation.f === 'get' || !operation.applied;
}

function written({ f, input }: Operation): Json {
  return f === 'cas' ? ((input as readonly Json[])[1] ?? null) : input;
}

/**
 * Returns the prefix up to an event. Later completions are pending, and pending reads are dropped.
 */
function takePrefix(operations: readonly Operation[], end: number): readonly Operation[] {
  return operations
    .filter((each) => each.invoke <= end && (each.return <= end || !isRead(each)))
    .map((each) =>
      each.return <= end ? each : { ...each, outcome: 'info', output: null, return: Infinity },
    );
}

interface Verification {
  readonly isLinearizable: boolean;
  /** The number of operations in the conflict. */
  readonly conflict: number;
  readonly mistake: string | undefined;
}

/** Checks a decision and its proof by brute force. */
function verifyDecision(operations: readonly Operation[], model: Model): Verification {
  const table = Table.of(operations);
  const decision = decide(table, model);
  const isLinearizable = isLinearizableByBruteForce(operations);
  const result = (mistake: string | undefined, conflict = 0): Verification => ({
    isLinearizable,
    conflict,
    mistake,
  });
  if (decision === undefined || decision.type === 'unknown')
    return result('the engine did not decide the history');
  if (decision.type === 'linearizable') {
    if (!isLinearizable) return result('the engine accepted a non-linearizable history');
    const ids = decision.order.map((row) => table.id(row));
    return result(verifyWitness(table, model, ids));
  }
  if (isLinearizable) return result('the engine rejected a linearizable history');
  const conflict = decision.conflict ?? [];
  return result(findRefutationError(operations, model, decision), conflict.length);
}

function findRefutationError(
  operations: readonly Operation[],
  model: Model,
  refuted: NotLinearizable,
): string | undefined {
  const table = Table.of(operations);
  const byRank = defined(refuted.byRank, 'a completion');
  const row = (table.events[byRank] as number) >>> 1;
  const { return: end } = table.operation(row);
  if (table.return[row] !== byRank) return 'the refuting event is not a completion';
  if (isLinearizableByBruteForce(takePrefix(operations, end)))
    return 'the refuted prefix is linearizable';
  const before = takePrefix(operations, end - 1);
  if (!isLinearizableByBruteForce(before)) return 'a shorter prefix is already non-linearizable';
  const order = defined(refuted.orderBefore, 'the order of the longest linearizable prefix')();
  const problem = verifyWitness(
    before,
    model,
    order.map((each) => table.id(each)),
  );
  if (problem !== undefined) return `invalid order of the longest linearizable prefix: ${problem}`;
  const { conflict } = refuted;
  if (conflict === undefined || conflict.length > 4)
    return 'the conflict is missing or has more than 4 operations';
  if (conflict.some((each) => (table.return[each] as number) > byRank))
    return 'the conflict extends beyond the refuted prefix';
  return isLinearizableByBruteForce(weakenOthers(table, conflict).operations())
    ? 'the conflict does not refute the history'
    : undefined;
}

/**
 * Makes all outcomes outside `strong` unknown: mutations become optional, and reads are dropped.
 */
function weakenOthers(table: Table, strong: readonly number[]): Table {
  const rows = Array.from({ length: table.size }, (_, row) => row);
  return table.select(
    rows.filter((row) => strong.includes(row) || !isRead(table.operation(row))),
    (row) => !strong.includes(row),
  );
}

describe.each(NAMES)('the zones engine on %s histories', (name) => {
  const model = modelNamed(name);

  test('the zones engine agrees with brute force and gives a valid proof', () => {
    const seen = { valid: 0, invalid: 0, crashed: 0, cas: 0, byZones: 0 };
    // Few random histories have a conflict between zones, so these seeds guarantee some.
    const examples = [500, 774, 842, 966].map((seed): [HistoryShape, boolean] => [
      { name, seed, operations: 8, processes: 3, crashRate: 0, damages: 0 },
      false,
    ]);
    fc.assert(
      fc.property(shapes(name, 3, 8), fc.boolean(), (shape, isSimulated) => {
        const operations = isSimulated
          ? simulateRegisterHistory(shape)
          : generateArbitraryHistory(shape);
        const result = verifyDecision(operations, model);
        expect(result.mistake).toBeUndefined();
        seen[result.isLinearizable ? 'valid' : 'invalid']++;
        if (result.conflict > 2) seen.byZones++;
        if (operations.some((each) => each.outcome === 'info')) seen.crashed++;
        if (operations.some((each) => each.f === 'cas')) seen.cas++;
      }),
      { numRuns: RUNS, examples },
    );
    expect(seen.valid).toBeGreaterThan(RUNS / 5);
    expect(seen.invalid).toBeGreaterThan(RUNS / 5);
    expect(seen.crashed).toBeGreaterThan(RUNS / 5);
    expect(seen.byZones).toBeGreaterThanOrEqual(examples.length);
    expect(seen.cas).toBeGreaterThan(name === 'register' ? -1 : RUNS / 2);
  });

  test('the zones engine agrees with the general search on longer histories and gives valid conflicts', () => {
    const seen = { valid: 0, invalid: 0 };
    fc.assert(
      fc.property(shapes(name, 20, 140), (shape) => {
        const damages = Math.max(0, shape.damages - 1);
        const table = Table.of(simulateRegisterHistory({ ...shape, damages }));
        const decision = defined(decide(table, model), 'the decision of the zones engine');
        expect(findErrorBySearch(table, model, decision)).toBeUndefined();
        seen[decision.type === 'linearizable' ? 'valid' : 'invalid']++;
      }),
      { numRuns: 1_000 },
    );
    expect(Math.min(seen.valid, seen.invalid)).toBeGreaterThan(180);
  });
});

test.each(['cas-register', 'kv'] as const)(
  'the zones engine is sound on %s histories with repeated values and CAS mismatches',
  (name) => {
    const model = modelNamed(name);
    const seen = { whole: 0, refuted: 0, missed: 0, left: 0 };
    fc.assert(
      fc.property(shapes(name, 4, 8), fc.integer({ min: 4, max: 9 }), (shape, values) => {
        const options = { ...shape, model: name, values, isCasObserved: true, readRate: 0.5 };
        const result = pair(generateRegisterHistory(options));
        if (!result.ok) throw new Error(result.error.message);
        const random = mulberry32(shape.seed);
        const operations = corruptResults(result.history.operations, shape.damages, random);
        const table = Table.of(operations);
        const decision = decide(table, model);
        const isPart = decision?.type === 'not-linearizable' && !decision.orderBefore;
        const mistake =
          decision === undefined
            ? undefined
            : isPart
              ? findRelaxedRefutationError(operations, decision)
              : verifyDecision(operations, model).mistake;
        expect(mistake).toBeUndefined();
        if (decision !== undefined) seen[isPart ? 'refuted' : 'whole']++;
        else seen[isLinearizableByBruteForce(operations) ? 'left' : 'missed']++;
      }),
      { numRuns: RUNS },
    );
    expect(seen.whole).toBeGreaterThan(RUNS / 8);
    expect(seen.left).toBeGreaterThan(RUNS / 16);
    // The engine refutes most illegal histories even though it ignores some operations.
    expect(seen.refuted).toBeGreaterThan(seen.missed);
    expect(seen.refuted).toBeGreaterThan(RUNS / 16);
  },
);

function findRelaxedRefutationError(
  operations: readonly Operation[],
  refuted: NotLinearizable,
): string | undefined {
  const table = Table.of(operations);
  const { byRank = 0, conflict } = refuted;
  const { return: end } = table.operation((table.events[byRank] as number) >>> 1);
  if (isLinearizableByBruteForce(takePrefix(operations, end)))
    return 'the refuted prefix is linearizable';
  if (conflict === undefined) return undefined;
  if (conflict.some((each) => (table.return[each] as number) > byRank))
    return 'the conflict extends beyond the refuted prefix';
  return isLinearizableByBruteForce(weakenOthers(table, conflict).operations())
    ? 'the conflict does not refute the history'
    : undefined;
}

/** Checks a decision against the general search, and describes the error if there is one. */
function findErrorBySearch(table: Table, model: Model, decision: Decision): string | undefined {
  const isLinearizable = (part: Table): boolean =>
    new WglSearch(compileSearchProblem(part, model)).runSteps(Infinity)?.type === 'linearizable';
  if (decision.type === 'unknown') return 'the engine did not decide the history';
  if (isLinearizable(table) !== (decision.type === 'linearizable'))
    return 'the verdict differs from that of the general search';
  if (decision.type === 'linearizable') {
    const ids = decision.order.map((row) => table.id(row));
    return verifyWitness(table, model, ids);
  }
  return isLinearizable(weakenOthers(table, decision.conflict ?? []))
    ? 'the conflict does not refute the history'
    : undefined;
}
