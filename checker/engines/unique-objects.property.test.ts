import { describe, expect, test } from 'vitest';
import { assertNever, defined } from '../assert.ts';
import { pair } from '../history/pairing.ts';
import type { HistoryEvent, Json, Operation } from '../history/history.ts';
import { MODELS, verifyWitness } from '../index.ts';
import type { Model } from '../models/model.ts';
import { mulberry32 } from '../testing/generate.ts';
import { propertyTestRuns } from '../testing/runs.ts';
import { generateObjectHistory, type ContainerOrLockKind } from '../testing/unique-objects.ts';
import { Table } from '../history/table.ts';
import type { Budget } from '../verdict.ts';
import { bagEngine } from './queues/bag.ts';
import type { Decision, Engine } from './decision.ts';
import { compileSearchProblem } from './wgl/problem.ts';
import { WglSearch } from './wgl/wgl.ts';
import { lockEngine } from './lock.ts';
import { queueEngine } from './queues/queue.ts';
import { runToCompletion } from './run.ts';
import { stackEngine } from './queues/stack.ts';

const UNLIMITED: Budget = { now: () => 0, deadlineNs: Infinity, memoryBytesMax: Infinity };
const RUNS = propertyTestRuns(20_500, 16);
const LONGER_RUNS = propertyTestRuns(800);
/** The number of configurations after which the general search gives up. */
const SEARCH_STEPS = 2_000;

const CASES: readonly (readonly [ContainerOrLockKind, string, Engine])[] = [
  ['queue', 'queue', queueEngine],
  ['bag', 'unordered-queue', bagEngine],
  ['stack', 'stack', stackEngine],
  ['mutex', 'mutex', lockEngine],
  ['reentrant-mutex', 'reentrant-mutex', lockEngine],
  ['fenced-lock', 'fenced-lock', lockEngine],
];

function decide(engine: Engine, table: Table, model: Model): Decision | undefined {
  const decision = engine.prepare(table, model)?.(UNLIMITED);
  if (decision === undefined) return undefined;
  const decided = runToCompletion(decision);
  return decided.type === 'unknown' && decided.reason === 'engine' ? undefined : decided;
}

/** Decides by trying all orders. This oracle shares no code with the engines or models. */
function isLinearizable(kind: ContainerOrLockKind, operations: readonly Operation[]): boolean {
  const dead = new Set<string>();
  const canFinish = (state: Json, open: readonly Operation[]): boolean => {
    if (open.every(({ outcome }) => outcome === 'info')) return true;
    const configuration = JSON.stringify([state, open.map(({ id }) => id)]);
    if (dead.has(configuration)) return false;
    const isAlive = open.some((operation) => {
      if (open.some((other) => other.return < operation.invoke)) return false;
      const rest = open.filter((other) => other !== operation);
      return nextStates(kind, state, operation).some((next) => canFinish(next, rest));
    });
    if (!isAlive) dead.add(configuration);
    return isAlive;
  };
  return canFinish([], operations);
}

/** Returns every state that the operation can lead to. */
function nextStates(kind: ContainerOrLockKind, state: Json, operation: Operation): readonly Json[] {
  const { f, input, output, outcome, process } = operation;
  const elements = state as readonly Json[];
  const [first, second] = elements;
  if (f === 'enqueue' || f === 'push') return [[...elements, input]];
  if (f === 'dequeue' || f === 'pop') {
    if (outcome === 'ok' && output === null) return elements.length === 0 ? [state] : [];
    return elements.flatMap((element, at) => {
      if (outcome === 'ok' && element !== output) return [];
      if (kind === 'queue' && at !== 0) return [];
      if (kind === 'stack' && at !== elements.length - 1) return [];
      return [elements.toSpliced(at, 1)];
    });
  }
  switch (kind) {
    case 'mutex':
      if (f === 'acquire') return first === undefined ? [['held']] : [];
      return first === undefined ? [] : [[]];
    case 'reentrant-mutex':
      if (f === 'acquire') {
        return first === undefined || first === process ? [[...elements, process]] : [];
      }
      return first === process ? [elements.slice(1)] : [];
    case 'fenced-lock': {
      // The state is [last token, owner].
      if (f === 'release') return second === process ? [[defined(first, 'a token')]] : [];
      if (second !== undefined) return [];
      const last = typeof first === 'number' ? first : -1;
      if (outcome === 'info') return [[last, process]];
      return Number(output) > last ? [[Number(output), process]] : [];
    }
    case 'queue':
    case 'bag':
    case 'stack':
      throw new Error(`${kind} has no ${f}`);
    default:
      return assertNever(kind);
  }
}

function smallHistory(kind: ContainerOrLockKind, seed: number): readonly Operation[] {
  const random = mulberry32(seed ^ 0x5eed);
  const pick = <T>(...choices: readonly T[]): T =>
    defined(choices[Math.floor(random() * choices.length)], 'a choice');
  return generateObjectHistory({
    seed,
    kind,
    operations: pick(3, 5, 6, 7, 8),
    processes: pick(1, 2, 3, 3, 4),
    crashRate: pick(0, 0, 0, 0.1, 0.3, 0.7),
    damages: pick(0, 0, 1, 1, 2, 3),
    putRate: pick(0.4, 0.5, 0.6, 0.7),
  });
}

/** Generates a longer history with few processes, which the general search can still decide. */
function longerHistory(kind: ContainerOrLockKind, seed: number): readonly Operation[] {
  const random = mulberry32(seed ^ 0x10e6);
  return generateObjectHistory({
    seed: seed + 1_000_000,
    kind,
    operations: 12 + Math.floor(random() * 16),
    processes: 2 + Math.floor(random() * 3),
    crashRate: random() < 0.5 ? 0 : 0.08,
    damages: Math.floor(random() * 3),
    putRate: 0.5 + random() / 10,
  });
}

/** Decides with the general search. Returns undefined if the search takes too long. */
function isLinearizableBySearch(table: Table, model: Model): boolean | undefined {
  const result = new WglSearch(compileSearchProblem(table, model)).runSteps(SEARCH_STEPS);
  return result === undefined ? undefined : result.type === 'linearizable';
}

/** Returns the prefix that ends with the completion at `rank`. */
function prefix(table: Table, rank: number): Table {
  const rows = Array.from({ length: table.size }, (_, row) => row).filter(
    (row) => (table.invoke[row] as number) < rank,
  );
  return table.select(rows, (row) => (table.return[row] as number) > rank);
}

/** Returns whether a history is linearizable, or undefined if the oracle cannot decide it. */
type Oracle = (table: Table) => boolean | undefined;

/** Describes the first false claim of a decision. Returns undefined if all its claims are true. */
function findFalseClaim(
  oracle: Oracle,
  model: Model,
  table: Table,
  decision: Decision,
  expected: boolean,
): string | undefined {
  if (decision.type === 'unknown') return 'the verdict is unknown although the budget is unlimited';
  if ((decision.type === 'linearizable') !== expected) return `wrong verdict: ${decision.type}`;
  if (decision.type === 'linearizable') {
    return verifyWitness(
      table,
      model,
      decision.order.map((row) => table.id(row)),
    );
  }
  const { conflict, byRank } = decision;
  if (conflict !== undefined) {
    if (conflict.some((row) => !table.isCompleted(row)))
      return 'the conflict contains a crashed operation';
    if (oracle(weaken(table, new Set(conflict), model)) === true) {
      return `the conflict ${conflict.join(' ')} does not refute the history`;
    }
  }
  if (byRank === undefined) return undefined;
  if (((table.events[byRank] ?? 0) & 1) === 0) return 'the refuting event is not a completion';
  return oracle(prefix(table, byRank)) === true
    ? `the prefix up to event ${byRank} is linearizable`
    : undefined;
}

/** Makes the outcome of every operation outside `strong` unknown. */
function weaken(table: Table, strong: ReadonlySet<number>, model: Model): Table {
  const rows = Array.from({ length: table.size }, (_, row) => row);
  const included = rows.filter((row) => strong.has(row) || !model.isReadOnly(table.operation(row)));
  return table.select(included, (row) => !strong.has(row));
}

describe.each(CASES)('the engine for a %s', (kind, modelName, engine) => {
  const model = defined(MODELS.get(modelName), 'a model');

  test('the engine agrees with brute force, and its witnesses, conflicts and failing prefixes are valid', () => {
    const seen = { valid: 0, invalid: 0, crashed: 0, undecided: 0 };
    const oracle: Oracle = (table) => isLinearizable(kind, table.operations());
    for (let seed = 0; seed < RUNS; seed++) {
      const operations = smallHistory(kind, seed);
      const table = Table.of(operations);
      const decision = decide(engine, table, model);
      if (decision === undefined) {
        seen.undecided++;
        continue;
      }
      const expected = isLinearizable(kind, operations);
      seen[expected ? 'valid' : 'invalid']++;
      if (operations.some(({ outcome }) => outcome === 'info')) seen.crashed++;
      const text = findFalseClaim(oracle, model, table, decision, expected);
      expect(
        text,
        `seed ${seed}: ${JSON.stringify(operations.map(summarizeOperation))}`,
      ).toBeUndefined();
    }
    expect(seen.valid).toBeGreaterThan(RUNS / 5);
    expect(seen.invalid).toBeGreaterThan(RUNS / 8);
    expect(seen.crashed).toBeGreaterThan(RUNS / 10);
    expect(seen.undecided).toBeLessThan(kind === 'stack' ? RUNS / 100 : 1);
  }, 600_000);

  test('the engine agrees with the general search on longer histories', () => {
    const seen = { valid: 0, invalid: 0, tooLong: 0 };
    const oracle: Oracle = (table) => isLinearizableBySearch(table, model);
    for (let seed = 0; seed < LONGER_RUNS; seed++) {
      const operations = longerHistory(kind, seed);
      const table = Table.of(operations);
      const decision = decide(engine, table, model);
      const expected = oracle(table);
      if (decision === undefined || expected === undefined) {
        seen.tooLong++;
        continue;
      }
      seen[expected ? 'valid' : 'invalid']++;
      const text = findFalseClaim(oracle, model, table, decision, expected);
      expect(
        text,
        `seed ${seed}: ${JSON.stringify(operations.map(summarizeOperation))}`,
      ).toBeUndefined();
    }
    expect(seen.valid).toBeGreaterThan(LONGER_RUNS / 5);
    expect(seen.invalid).toBeGreaterThan(LONGER_RUNS / 5);
    expect(seen.tooLong).toBeLessThan(LONGER_RUNS / 20);
  }, 600_000);
});

test('one crashed dequeue cannot account for two missing values', () => {
  // Each call is [function, value, outcome]. The calls run sequentially.
  const calls = [
    ['enqueue', 1, 'ok'],
    ['dequeue', null, 'info'],
    ['dequeue', null, 'ok'],
    ['enqueue', 2, 'ok'],
    ['enqueue', 3, 'ok'],
    ['dequeue', 3, 'ok'],
  ] as const;
  const events = calls.flatMap(([f, value, type], process): Omit<HistoryEvent, 'index'>[] => [
    { type: 'invoke', process, f, value: f === 'enqueue' ? value : null, time: 0 },
    { type, process, f, value, time: 0 },
  ]);
  const model = defined(MODELS.get('queue'), 'a model');
  const typeOf = (some: readonly Omit<HistoryEvent, 'index'>[]): string | undefined => {
    const paired = pair(some.map((event, index) => ({ ...event, index })));
    if (!paired.ok) throw new Error(paired.error.message);
    return decide(queueEngine, Table.of(paired.history.operations), model)?.type;
  };
  expect(typeOf(events)).toBe('not-linearizable');
  // One crashed dequeue is enough if only one value is missing.
  expect(typeOf(events.filter(({ process }) => process !== 3))).toBe('linearizable');
  expect(typeOf(events.filter(({ process }) => process !== 0))).toBe('linearizable');
  // Value 3 overtook both other values, which is illegal even without the empty dequeue.
  expect(typeOf(events.filter(({ process }) => process !== 2))).toBe('not-linearizable');
});

function summarizeOperation({ id, process, f, input, output, return: end }: Operation): Json {
  return [id, end === Infinity ? 'info' : end, process, f, input, output];
}
