import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { checkKey } from '../check.ts';
import { defined } from '../assert.ts';
import type { Json, Operation } from '../history/history.ts';
import { modelNamed, weakenOtherOperations } from '../testing/agreement.ts';
import { isLinearizableByBruteForce } from '../testing/brute-force.ts';
import type { CallGeneratorContext, ObjectSimulation } from '../testing/object-simulation.ts';
import { simulationForModel } from '../testing/objects.ts';
import { simulateCorruptedHistory } from '../testing/simulate.ts';
import { Table } from '../history/table.ts';
import { lawsEngine } from './laws.ts';
import { propertyTestRuns } from '../testing/runs.ts';

const RUNS = propertyTestRuns(10_000, 3);
const ACCOUNTS = ['x', 'y', 'z'];
const OPENING_BALANCE = 3;
const UNLIMITED = { now: () => 0, deadlineNs: Infinity, memoryBytesMax: Infinity };

type MicroOp = readonly [word: string, account: string, value: Json];

/** Simulates clients that transfer money between three accounts, using possibly stale balances. */
function transferKind(): ObjectSimulation {
  const kind = simulationForModel('txn-kv', false);
  let balances = new Map<string, number>();
  return {
    createObject(isCasObserved) {
      const store = kind.createObject(isCasObserved);
      balances = new Map();
      return {
        call(f, value, process) {
          const response = store.call(f, value, process);
          const isDone = response?.type === 'ok' && response.applied !== false;
          for (const [verb, account, balance] of isDone ? (value as readonly MicroOp[]) : []) {
            if (verb === 'write') balances.set(account, Number(balance));
          }
          return response;
        },
      };
    },
    generateCall: (draw) => ({ f: 'txn', value: drawTransaction(draw, balances) }),
  };
}

function drawTransaction(
  draw: CallGeneratorContext,
  balances: ReadonlyMap<string, number>,
): readonly MicroOp[] {
  if (draw.random() < draw.readRate) return ACCOUNTS.map((account) => ['read', account, null]);
  if (balances.size === 0) {
    return [
      ...ACCOUNTS.map((account): MicroOp => ['if', account, null]),
      ...ACCOUNTS.map((account): MicroOp => ['write', account, OPENING_BALANCE]),
    ];
  }
  const from = draw.below(3);
  const [payer, payee] = [from, (from + 1) % 3].map((i) => defined(ACCOUNTS[i], 'an account'));
  const [has, gets] = [payer, payee].map((account) => balances.get(account ?? '') ?? 0);
  const amount = draw.below((has ?? 0) + 1);
  return [
    ['if', payer ?? '', has ?? 0],
    ['if', payee ?? '', gets ?? 0],
    ['write', payer ?? '', (has ?? 0) - amount],
    ['write', payee ?? '', (gets ?? 0) + amount],
  ];
}

const history = fc
  .record({
    seed: fc.integer({ min: 0, max: 1_000_000_000 }),
    operations: fc.integer({ min: 3, max: 8 }),
    processes: fc.integer({ min: 1, max: 4 }),
    crashRate: fc.constantFrom(0, 0.1, 0.3),
    isCasObserved: fc.boolean(),
    changes: fc.constantFrom(0, 1, 2),
  })
  .map((options) =>
    simulateCorruptedHistory({ ...options, model: 'txn-kv', kind: transferKind() }),
  );

/** Returns true if a read saw all accounts with a wrong total. Independent of the engine. */
function hasOtherTotal({ outcome, output }: Operation): boolean {
  const parts = outcome === 'ok' && Array.isArray(output) ? (output as readonly MicroOp[]) : [];
  const isWhole = parts.length === ACCOUNTS.length && parts.every(([verb]) => verb === 'read');
  const sum = parts.reduce((all, [, , value]) => all + Number(value), 0);
  return isWhole && parts.every(([, , value]) => value !== null) && sum !== 3 * OPENING_BALANCE;
}

function conflictIn(
  operations: readonly Operation[],
  model: string,
): readonly number[] | undefined {
  const decision = lawsEngine.prepare(Table.of(operations), modelNamed(model))?.(UNLIMITED).next();
  if (decision === undefined) return undefined;
  const { value } = decision;
  if (typeof value === 'string' || value.type !== 'not-linearizable')
    throw new Error('the laws engine must return a refutation');
  return defined(value.conflict, 'the conflict of the refutation');
}

test('the invariant engine (laws) rejects every read of a wrong total and no linearizable history', () => {
  const coverage = { opened: 0, refuted: 0, totals: 0, valid: 0 };
  fc.assert(
    fc.property(history, (operations) => {
      const conflict = conflictIn(operations, 'txn-kv');
      const isOpened = operations.some(
        ({ input, applied }) => applied && JSON.stringify(input).includes('["if","x",null]'),
      );
      if (isOpened) coverage.opened++;
      const isBroken = isOpened && operations.some(hasOtherTotal);
      if (isBroken) coverage.totals++;
      expect(isBroken && conflict === undefined).toBe(false);
      const isValid = isLinearizableByBruteForce(operations, 'txn-kv');
      if (isValid) coverage.valid++;
      if (conflict === undefined) return;
      coverage.refuted++;
      expect(isValid).toBe(false);
      // The conflict must refute the history even if all other outcomes are unknown.
      const rest = weakenOtherOperations(Table.of(operations), modelNamed('txn-kv'), (row) =>
        conflict.includes(row),
      );
      expect(isLinearizableByBruteForce(rest, 'txn-kv')).toBe(false);
    }),
    { numRuns: RUNS },
  );
  expect(coverage.opened).toBeGreaterThan(RUNS / 2);
  expect(coverage.valid).toBeGreaterThan(RUNS / 4);
  expect(coverage.refuted).toBeGreaterThan(RUNS / 10);
  expect(coverage.totals).toBeGreaterThan(RUNS / 40);
});

const OPEN: readonly MicroOp[] = [
  ['if', 'x', null],
  ['if', 'y', null],
  ['write', 'x', 5],
  ['write', 'y', 5],
];

function completedTxn(
  at: number,
  value: readonly MicroOp[],
  output: readonly MicroOp[] = value,
): Operation {
  const times = { invoke: 2 * at, return: 2 * at + 1, invokeTime: 2 * at, returnTime: 2 * at + 1 };
  const identity = {
    id: 2 * at,
    process: 0,
    f: 'txn',
    key: undefined,
    node: 'n1',
    servedBy: undefined,
  };
  return { ...identity, ...times, input: value, output, outcome: 'ok', applied: true };
}

const readBoth = (x: Json, y: Json): readonly MicroOp[] => [
  ['read', 'x', x],
  ['read', 'y', y],
];

test('a read of a wrong account total is a violation, and the explanation gives both totals', () => {
  const verdict = checkKey(
    [completedTxn(0, OPEN), completedTxn(1, readBoth(null, null), readBoth(5, 4))],
    modelNamed('txn-kv'),
    UNLIMITED,
  );
  expect(verdict).toMatchObject({ valid: false, engine: 'laws' });
  expect(verdict.valid === false && verdict.sentence).toMatch(
    / 9 \("x" 5, "y" 4\).* 2 accounts .* 10\b/,
  );
});

test('the explanation names a balance that no transaction wrote, even if the total is correct', () => {
  const verdict = checkKey(
    [completedTxn(0, OPEN), completedTxn(1, readBoth(null, null), readBoth(-5, 15))],
    modelNamed('txn-kv'),
    UNLIMITED,
  );
  expect(verdict.valid === false && verdict.sentence).toMatch(/-5 from "x", but no transaction/);
});

test('the invariant engine (laws) does not check the total if a transaction is not a pure transfer', () => {
  const gift: readonly MicroOp[] = [
    ['if', 'x', 5],
    ['write', 'x', 6],
  ];
  const operations = [
    completedTxn(0, OPEN),
    completedTxn(1, gift),
    completedTxn(2, readBoth(null, null), readBoth(6, 5)),
  ];
  expect(conflictIn(operations, 'txn-kv')).toBeUndefined();
  expect(checkKey(operations, modelNamed('txn-kv'), UNLIMITED).valid).toBe(true);
});
