import { statSync } from 'node:fs';
import { expect, test } from 'vitest';
import type { IsolationLevel, Json } from '../../checker/index.ts';
import { listAppend } from '../../workloads/isolation.ts';
import { type MicroOp, microOpsOf } from '../../workloads/transactions.ts';
import { wholeHistoryBytesMax } from '../analysis/judge/isolation/capacity.ts';
import { judgeRunIsolation } from '../analysis/judge/isolation/judge.ts';
import type { Completion } from '../contracts/client.ts';
import type { PlannedFault } from '../contracts/nemesis.ts';
import { MILLISECOND, SECOND } from '../lib/duration.ts';
import { epochOfKeyNumber } from '../lib/epoch-keys.ts';
import { isEpochReader } from './epochs.ts';
import { type FakeRunResult, planFault, runOnFakeStore } from './testing/fake-run.ts';
import { IDLE_RUN_HOOKS } from './testing/idle-hooks.ts';

const SMALL_MEMORY_BYTES = 512 * 1024;
const LARGE_MEMORY_BYTES = 1024 ** 3;

/** Lists in memory, with the time of the last append to each. */
class ListStore {
  readonly lists = new Map<string, { readonly elements: Json[]; readonly writtenNs: number }>();
  transactions = 0;

  commit(steps: readonly MicroOp[], nowNs: number): Completion {
    const value = steps.map(([kind, key, element]): MicroOp => {
      const elements = this.lists.get(key)?.elements ?? [];
      if (kind === 'r') return [kind, key, elements];
      this.lists.set(key, { elements: [...elements, element], writtenNs: nowNs });
      return [kind, key, element];
    });
    return { type: 'ok', value };
  }
}

/** Runs before each transaction, and may replace its completion. */
type Flaw = (store: ListStore, steps: readonly MicroOp[], nowNs: number) => Completion | void;

function runTransactions(
  flaw: Flaw,
  options: { readonly plan?: readonly PlannedFault[]; readonly memoryBytes?: number } = {},
): Promise<FakeRunResult> {
  const { plan = [], memoryBytes = SMALL_MEMORY_BYTES } = options;
  const store = new ListStore();
  const capacityBytes = wholeHistoryBytesMax('list-append', memoryBytes);
  return runOnFakeStore(plan, (nodes, clock) => ({
    workload: listAppend,
    judge: { ...IDLE_RUN_HOOKS.judge, epochs: { capacityBytes, begin: () => undefined } },
    target: {
      ...nodes.createFakeTarget(),
      connect: () => ({
        async invoke({ value }) {
          await clock.sleep((10 + (store.transactions++ % 7) * 10) * MILLISECOND);
          const steps = microOpsOf(value);
          return flaw(store, steps, clock.now()) ?? store.commit(steps, clock.now());
        },
        [Symbol.asyncDispose]: async () => undefined,
      }),
    },
  }));
}

function judge(run: FakeRunResult, memoryBytesMax: number, isolation?: IsolationLevel) {
  const task = { path: run.paths.history, model: 'list-append', by: 'dependencies' } as const;
  return judgeRunIsolation(
    { ...task, isolation: isolation ?? 'strict-serializable' },
    { budgetNs: 600 * SECOND, memoryBytesMax },
  );
}

/** Checks the history in epochs, and requires the result of a check as a whole. */
async function judgeBothWays(run: FakeRunResult, isolation?: IsolationLevel) {
  const { transactions } = await judge(run, SMALL_MEMORY_BYTES, isolation);
  const { transactions: whole } = await judge(run, LARGE_MEMORY_BYTES, isolation);
  expect(whole?.epochs).toBeUndefined();
  expect(transactions?.epochs?.total).toBeGreaterThan(8);
  expect(transactions?.epochs?.checked).toBe(transactions?.epochs?.total);
  const { anomalies: _examples, ...verdict } = whole ?? {};
  expect(transactions).toMatchObject(verdict);
  return transactions;
}

const epochsOf = (value: Json): readonly number[] => [
  ...new Set(microOpsOf(value).map(([, key]) => epochOfKeyNumber(Number(key.slice(1))))),
];

const forgetOldKeys: Flaw = ({ lists }, _, nowNs) => {
  for (const [key, { writtenNs }] of lists) if (nowNs - writtenNs > 4 * SECOND) lists.delete(key);
};

test('a run that fits the budget has no epochs', async () => {
  const run = await runTransactions(() => undefined, { memoryBytes: 4 * 1024 ** 2 });
  // The history is longer than one epoch.
  expect(statSync(run.paths.history).size).toBeGreaterThan(512 * 1024);
  expect([run.epochs, run.reserved]).toEqual([undefined, []]);
});

test('a transaction that times out may commit after the keys of its epoch were read', async () => {
  const late: { readonly steps: readonly MicroOp[]; readonly dueNs: number }[] = [];
  const run = await runTransactions((store, steps, nowNs) => {
    if ((late[0]?.dueNs ?? Infinity) <= nowNs) store.commit(late.shift()?.steps ?? [], nowNs);
    if (store.transactions % 25 !== 0 || nowNs > 6 * SECOND) return undefined;
    late.push({ steps, dueNs: nowNs + 3 * SECOND });
    return { type: 'info', error: 'timeout' };
  });
  const transactions = await judgeBothWays(run);
  expect(transactions?.valid).toBe(true);
  expect([late.length, (transactions?.crashed ?? 0) > 20]).toEqual([0, true]);
});

test('the loss of all old keys is a violation, which names lines of the history', async () => {
  const run = await runTransactions(forgetOldKeys);
  const transactions = await judgeBothWays(run);
  expect(transactions?.valid).toBe(false);
  const lines = transactions?.anomalies.flatMap((anomaly) => anomaly.lines) ?? [];
  const events = lines.map((line) => run.history[line - 1]);
  expect(new Set(events.map((event) => event?.type))).toEqual(new Set(['invoke']));
  expect(Math.max(...lines)).toBeGreaterThan(run.history.length / 2);
});

test('epochs give the verdicts of the whole history at the levels with sessions', async () => {
  const run = await runTransactions(forgetOldKeys);
  expect((await judgeBothWays(run, 'causal'))?.levels['strict-serializable']).toBe(false);
});

test('one lost write in an epoch that is not read again is a violation', async () => {
  let isLost = false;
  const run = await runTransactions((_, steps) => {
    if (isLost || epochsOf(steps)[0] !== 3 || steps.some(([kind]) => kind === 'r'))
      return undefined;
    isLost = true;
    return { type: 'ok', value: steps };
  });
  expect((await judgeBothWays(run))?.valid).toBe(false);
});

test('every key is read after its epoch has drained, even if the first reads fail', async () => {
  const run = await runTransactions((_, steps, nowNs) => {
    const isRefused = steps.length > 4 && nowNs > 2 * SECOND && nowNs < 9.9 * SECOND;
    return isRefused ? { type: 'fail', error: 'busy' } : undefined;
  });
  const unread = new Set<string>();
  const latestEpochs = new Map<number, number>();
  for (const { type, process, value } of run.history) {
    const [epoch = 0, ...others] = epochsOf(value);
    expect(others).toEqual([]);
    expect(epoch).toBeGreaterThanOrEqual(latestEpochs.get(process) ?? 0);
    latestEpochs.set(process, epoch);
    if (type !== 'ok') continue;
    for (const [, key] of microOpsOf(value)) unread[process < 10 ? 'add' : 'delete'](key);
  }
  expect([...unread]).toEqual([]);
  expect(run.epochs?.readAtEnd).toBeGreaterThan(9);
});

test('old epochs are read again after a fault, and these reads are not measured', async () => {
  const run = await runTransactions(() => undefined, { plan: [planFault('pause:one', 4, 1)] });
  expect(run.epochs?.repeatedReads).toBeGreaterThan(0);
  expect(run.reserved.every(({ process }) => isEpochReader(process))).toBe(true);
  const measured = run.history.filter(({ type, process }) => type === 'ok' && process < 10);
  expect(run.statistics?.counts?.succeeded).toBe(measured.length);
});

test('an epoch that exceeds the memory leaves the verdict unknown', async () => {
  const run = await runTransactions(() => undefined);
  const verdict = await judge(run, SMALL_MEMORY_BYTES / 5);
  expect(verdict).toMatchObject({ valid: 'unknown', unknown: [{ reason: 'memory' }] });
  expect(verdict.transactions?.strongest).toEqual([]);
});

/** The clients' transactions have at most four steps. */
const readsWholeEpoch = (steps: readonly MicroOp[]): boolean => steps.length > 4;

test('the final reads cover the last epoch even if the reads of old epochs time out', async () => {
  const run = await runTransactions((_, steps, nowNs) => {
    const [epoch = 0] = epochsOf(steps);
    const isLost = epoch > 0 && epoch < 9 && nowNs > 10 * SECOND;
    return isLost ? { type: 'info', error: 'timeout' } : undefined;
  });
  const last = Math.max(...run.history.flatMap(({ value }) => epochsOf(value)));
  const served = run.history.filter(
    ({ type, value }) => type === 'ok' && readsWholeEpoch(microOpsOf(value)),
  );
  expect(served.flatMap(({ value }) => epochsOf(value))).toContain(last);
  expect(run.epochs?.readAtEnd).toBeGreaterThan(0);
  expect([run.epochs?.unread, run.gateFailures]).toEqual([0, []]);
});

test('an epoch that cannot be read is a stall, and does not block the reads of later epochs', async () => {
  const run = await runTransactions((_, steps) =>
    epochsOf(steps)[0] === 2 && steps.every(([kind]) => kind === 'r')
      ? { type: 'fail', error: 'corrupt' }
      : undefined,
  );
  expect(run.reserved.flatMap(({ value }) => epochsOf(value))).toContain(5);
  expect(run.epochs?.unread).toBe(1);
  expect(run.findings).toMatchObject([
    { severity: 'stall', sentence: expect.stringMatching(/final reads of \d+ keys .*: corrupt$/) },
  ]);
});

test('an epoch counts as read if its final read fails, and is repeated key by key', async () => {
  const run = await runTransactions((_, steps) =>
    steps.length > 1 && steps.every(([kind]) => kind === 'r')
      ? { type: 'info', error: 'the connection closed' }
      : undefined,
  );
  expect(run.gateFailures).toEqual([]);
  expect(run.epochs?.unread).toBe(0);
});
