import * as fc from 'fast-check';
import { defined } from '../assert.ts';
import { decideWithBestEngine, ENGINES } from '../engines/auto.ts';
import type { Decision, NotLinearizable } from '../engines/decision.ts';
import { runToCompletion } from '../engines/run.ts';
import { verifyWitness } from '../evidence/verify-witness.ts';
import type { Operation } from '../history/history.ts';
import { MODELS } from '../models/index.ts';
import type { Model } from '../models/model.ts';
import { Table } from '../history/table.ts';
import type { Budget, EngineName } from '../verdict.ts';
import { isLinearizableByBruteForce } from './brute-force.ts';
import { simulateCorruptedHistory, type SimulateOptions } from './simulate.ts';

/** Counts of the cases that a property test covered, to assert that the test is not vacuous. */
export interface CaseCoverageCounts {
  valid: number;
  invalid: number;
  crashed: number;
  observed: number;
  /** The number of decisions that exceeded their budget. */
  unknown: number;
  /** The number of verdicts per engine. */
  readonly decided: Map<EngineName | 'auto', number>;
  /** The numbers of verified conflicts and of verified non-linearizable prefixes. */
  conflicts: number;
  ranks: number;
}

export function createCoverageCounts(): CaseCoverageCounts {
  const counts = { valid: 0, invalid: 0, crashed: 0, observed: 0, unknown: 0 };
  return { ...counts, decided: new Map(), conflicts: 0, ranks: 0 };
}

export function modelNamed(name: string): Model {
  return defined(MODELS.get(name), 'a model');
}

/** Generates histories of up to 7 operations, which brute force can decide. */
export function smallHistoryArbitrary(model: string): fc.Arbitrary<SimulateOptions> {
  return fc.record({
    model: fc.constant(model),
    seed: fc.integer({ min: 0, max: 1_000_000_000 }),
    operations: fc.integer({ min: 3, max: 7 }),
    processes: fc.integer({ min: 1, max: 4 }),
    crashRate: fc.constantFrom(0, 0.1, 0.3),
    values: fc.constantFrom(2, 3, 100),
    readRate: fc.constantFrom(0.3, 0.5, 0.6),
    isCasObserved: fc.boolean(),
    hasAppends: fc.boolean(),
    changes: fc.constantFrom(0, 1, 3, 7),
  });
}

/** Generates histories of 20 to 140 operations, rich in CAS, to expose unsound reductions. */
export function largeHistoryArbitrary(model: string): fc.Arbitrary<SimulateOptions> {
  // Only takes and reads reveal the order in these models, so the search needs many of them.
  const isOrdered = ['queue', 'stack', 'append-list'].includes(model);
  return fc.record({
    model: fc.constant(model),
    seed: fc.integer({ min: 0, max: 1_000_000_000 }),
    operations: fc.integer({ min: 20, max: 140 }),
    processes: fc.integer({ min: 3, max: isOrdered ? 5 : 8 }),
    crashRate: fc.constantFrom(0, 0.02, 0.05),
    values: fc.constantFrom(2, 3, 5, 1_000_000),
    readRate: isOrdered ? fc.constantFrom(0.4, 0.5, 0.6) : fc.constantFrom(0.1, 0.3, 0.5),
    isCasObserved: fc.boolean(),
    hasAppends: fc.boolean(),
    changes: fc.constantFrom(0, 1, 2, 4),
  });
}

/**
 * Checks every applicable engine and `auto` on one history: the verdict, the witness by replay, and
 * the conflict and refuted prefix by brute force. Returns a description of the first error.
 */
export function findEngineDisagreement(
  options: SimulateOptions,
  coverage: CaseCoverageCounts,
  oracle: 'brute force' | 'each other',
): string | undefined {
  const operations = simulateCorruptedHistory(options);
  const model = modelNamed(options.model);
  const table = Table.of(operations);
  if (operations.some((each) => each.outcome === 'info')) coverage.crashed++;
  if (operations.some((each) => !each.applied)) coverage.observed++;
  const isBrute = oracle === 'brute force';
  let expected = isBrute ? isLinearizableByBruteForce(operations, model.name) : undefined;
  for (const [name, decision] of decideWithEachEngine(table, model, isBrute)) {
    if (decision.type === 'unknown') {
      if (isBrute) return `${name}: the verdict is unknown although the budget is unlimited`;
      coverage.unknown++;
      continue;
    }
    coverage.decided.set(name, (coverage.decided.get(name) ?? 0) + 1);
    const isValid = decision.type === 'linearizable';
    expected ??= isValid;
    if (isValid !== expected)
      return `${name}: the verdict is ${decision.type}, but linearizable should be ${expected}`;
    let wrong: string | undefined;
    if (isValid) {
      const witness = decision.order.map((row) => table.id(row));
      wrong = verifyWitness(table, model, witness);
    } else if (isBrute) wrong = findRefutationError(table, model, decision, coverage);
    if (wrong !== undefined) return `${name}: ${wrong}`;
  }
  if (expected !== undefined) coverage[expected ? 'valid' : 'invalid']++;
  return undefined;
}

function* decideWithEachEngine(
  table: Table,
  model: Model,
  isUnlimited: boolean,
): Generator<readonly [EngineName | 'auto', Decision]> {
  for (const engine of new Set(ENGINES.values())) {
    const decide = engine.prepare(table, model);
    if (decide === undefined) continue;
    const decision = runToCompletion(decide(deterministicBudget(isUnlimited)));
    if (decision.type !== 'unknown' || decision.reason !== 'engine') yield [engine.name, decision];
  }
  const budget = deterministicBudget(isUnlimited);
  yield ['auto', runToCompletion(decideWithBestEngine(table, model, budget))];
}

/** Returns a budget whose clock counts its own reads, so that timeouts are deterministic. */
function deterministicBudget(isUnlimited: boolean): Budget {
  let clockReads = 0;
  const now = (): number => ++clockReads;
  if (isUnlimited) return { now, deadlineNs: Infinity, memoryBytesMax: Infinity };
  return { now, deadlineNs: CLOCK_READS_UNTIL_DEADLINE, memoryBytesMax: 2 ** 26 };
}

const CLOCK_READS_UNTIL_DEADLINE = 8;

function findRefutationError(
  table: Table,
  model: Model,
  { conflict, byRank }: NotLinearizable,
  coverage: CaseCoverageCounts,
): string | undefined {
  if (conflict !== undefined) {
    if (conflict.some((row) => !table.isCompleted(row)))
      return 'the conflict contains a crashed operation';
    const rest = weakenOtherOperations(table, model, (row) => conflict.includes(row));
    if (rest.length - conflict.length > BRUTE_FORCE_CRASHED_OPS_MAX) return undefined;
    coverage.conflicts++;
    if (isLinearizableByBruteForce(rest, model.name))
      return `the conflict ${conflict.join()} does not refute the history`;
  }
  if (byRank !== undefined) {
    if (((table.events[byRank] ?? 0) & 1) === 0)
      return `the refuting event ${byRank} is not a completion`;
    const prefix = table.select(
      [...table.invoke.keys()].filter((row) => (table.invoke[row] as number) < byRank),
    );
    const end = table.columns.return[(table.events[byRank] as number) >>> 1] as number;
    const strong = (row: number): boolean => (prefix.columns.return[row] ?? 0) <= end;
    const rest = weakenOtherOperations(prefix, model, strong);
    if (rest.filter(({ outcome }) => outcome === 'info').length > BRUTE_FORCE_CRASHED_OPS_MAX)
      return undefined;
    coverage.ranks++;
    if (isLinearizableByBruteForce(rest, model.name)) {
      return `the prefix up to event ${byRank} is linearizable`;
    }
  }
  return undefined;
}

/** The maximum number of operations with unknown outcomes that brute force can handle. */
const BRUTE_FORCE_CRASHED_OPS_MAX = 6;

/** Weakens all but the strong rows: reads are dropped, and mutations get an unknown outcome. */
export function weakenOtherOperations(
  table: Table,
  model: Model,
  isStrong: (row: number) => boolean,
): readonly Operation[] {
  const rows = [...table.invoke.keys()].filter(
    (row) => isStrong(row) || !model.isReadOnly(table.operation(row)),
  );
  return table.select(rows, (row) => !isStrong(row)).operations();
}
