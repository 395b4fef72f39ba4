import assert from 'node:assert/strict';
import { expect, test } from 'vitest';
import type { Invariant } from '../../contracts/custom-workload.ts';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';
import { SECOND } from '../../lib/duration.ts';
import { type InvariantRules, judgeInvariants } from './judge.ts';
import { readKeyedHistory } from './read.ts';

type Call = readonly [f: string, key: string, input: unknown, outcome: string, output?: unknown];

const chargedOnce: Invariant = ({ operations, final }) => {
  for (const { input, outcome } of operations)
    if (outcome === 'ok') assert.equal(final.filter((id: number) => id === input).length, 1);
};

/** Each call takes one second, and has a process and a node of its own unless `node` is given. */
async function judge(calls: readonly Call[], rules: Partial<InvariantRules> = {}, node?: string) {
  const events = calls.flatMap(([f, key, input, outcome, output], process): object[] => {
    if (f === 'final-reads')
      return [{ process: 'nemesis', type: 'info', f, value: input, time: 2 * process * SECOND }];
    const common = { process, f, key, node: node ?? `n${process}` };
    return [
      { ...common, type: 'invoke', value: input, time: 2 * process * SECOND },
      { ...common, type: outcome, value: output, time: (2 * process + 1) * SECOND },
    ];
  });
  using project = new ScratchProject();
  const file = project.write('h.jsonl', events.map((one) => JSON.stringify(one)).join('\n'));
  const invariants = new Map([['once', chargedOnce]]);
  return judgeInvariants(
    { file: 'w.ts', invariants, finalRead: 'ledger', withinNs: undefined, ...rules },
    await readKeyedHistory(file, () => {}),
    { guard: (_, call) => call(), checkBudget() {} },
  );
}

const pay = (id: number, outcome = 'ok', key = 'a'): Call => ['pay', key, id, outcome];
const ledger = (ids: readonly number[], key = 'a'): Call => ['ledger', key, null, 'ok', ids];
const only = (invariant: Invariant) => ({ invariants: new Map([['only', invariant]]) });

test('an invariant holds on each key, whatever became of unknown outcomes', async () => {
  const findings = await judge([
    pay(1),
    pay(2, 'info'),
    pay(3, 'ok', 'b'),
    ledger([1]),
    ledger([3], 'b'),
  ]);
  expect(findings).toMatchObject({ anomalies: [], subject: '1 invariant on 2 keys' });
  expect(findings.undecided).toBeUndefined();
});

test('a violation shows only the operations that it needs', async () => {
  const { anomalies, words } = await judge([pay(1), pay(2), pay(3), ledger([1, 2, 2, 3])]);
  expect(words.broken).toBe('INVARIANT BROKEN  once');
  expect(anomalies[0]?.operations.map(({ description }) => description)).toEqual([
    'pay 2 → null',
    'final ledger → [1,2,2,3]',
  ]);
});

test('an invariant of the final list alone shows the wrong elements and their operation', async () => {
  const ids = Array.from({ length: 40 }, (_, i) => i);
  const { anomalies } = await judge(
    [...ids.map((id) => pay(id)), ledger(ids.toSpliced(30, 0, 12))],
    only(({ final }) => new Set(final).size === final.length),
  );
  expect(anomalies[0]?.sentence).toContain('contains 12,12 after 40 operations');
  expect(anomalies[0]?.operations).toMatchObject([{ description: 'pay 12 → null' }, {}]);
});

test('every distinct final result is judged', async () => {
  expect((await judge([pay(1), ledger([]), ledger([1])])).anomalies).toHaveLength(1);
});

test.each<[string, readonly Call[]]>([
  ['no final read', [pay(1), pay(2, 'ok', 'b'), ledger([1])]],
  ['a failed final read', [pay(1), ['ledger', 'a', null, 'fail']]],
  ['a read before the last operation', [pay(1), ledger([1]), pay(2)]],
  ['no successful operation', [pay(1, 'fail'), ledger([])]],
])('a history with %s is no pass', async (_, calls) => {
  expect(await judge(calls)).toMatchObject({ anomalies: [], undecided: expect.any(String) });
});

test('late work may complete until the deadline, and an earlier read proves nothing', async () => {
  const calls = [pay(1), ledger([]), ledger([])];
  const late = await judge([...calls, ledger([1])], { withinNs: 2 * SECOND }, 'n1');
  expect([late.anomalies, late.undecided]).toEqual([[], undefined]);
  expect((await judge(calls, { withinNs: 2 * SECOND }, 'n1')).anomalies).toHaveLength(1);
  const early = await judge(calls, { withinNs: 60 * SECOND }, 'n1');
  expect(early).toMatchObject({ anomalies: [], undecided: expect.any(String) });
});

test.each<Invariant>([
  () => false,
  () => [true, [false]],
  // oxlint-disable-next-line no-console -- the assertion under test
  () => console.assert(false),
  () => expect(1).toBe(2),
])('%s is a violation', async (invariant) => {
  expect((await judge([pay(1), ledger([1])], only(invariant))).anomalies).toHaveLength(1);
});

test.each<Invariant>([
  () => true,
  // oxlint-disable-next-line no-console -- the assertion under test
  () => console.assert(true),
  ({ final }) => expect(final).toHaveLength(1),
  ({ final }) => final.map(assert.ok),
])('%s holds', async (invariant) => {
  expect((await judge([pay(1), ledger([1])], only(invariant))).anomalies).toEqual([]);
});

test.each<Invariant>([
  ({ final }) => final.missing.length,
  async () => assert.fail(),
  ({ final }) => final.forEach(async () => assert.fail()),
  () => void setTimeout(() => {}),
  () => 0,
  () => 'lost',
  () => [true, 0],
  () => ({ valid: false }),
  () => new Error('lost'),
])('%s is a mistake in the file', async (invariant) => {
  await expect(judge([pay(1), ledger([1])], only(invariant))).rejects.toMatchObject({
    code: 'GONG-E781',
  });
});

test('an invariant cannot change what the next one receives', async () => {
  const invariants = new Map<string, Invariant>([
    ['first', ({ final }) => void final.pop()],
    ['second', chargedOnce],
  ]);
  expect((await judge([pay(1), ledger([1])], { invariants })).anomalies).toEqual([]);
});

test('each key that breaks an invariant has its own evidence', async () => {
  const { anomalies } = await judge([pay(1), pay(2, 'ok', 'b'), ledger([]), ledger([], 'b')]);
  expect(anomalies).toMatchObject([{ count: 2, key: 'a', others: [{ key: 'b', line: 3 }] }]);
});

test.each([0, 7, 61, 99])(
  'the evidence has the guilty operation, after %i correct refunds',
  async (at) => {
    const refundsArePaid: Invariant = ({ operations }) =>
      operations.every(
        ({ f, input }) =>
          f !== 'refund' || operations.some((one) => one.f === 'pay' && one.input === input),
      );
    // Every second refund starts before its payment, as a concurrent one may.
    const pairs = Array.from({ length: 100 }, (_, id): Call[] => {
      const refund: Call = ['refund', 'a', id, 'ok'];
      return id === at ? [refund] : id % 2 === 0 ? [refund, pay(id)] : [pay(id), refund];
    });
    const { anomalies } = await judge(pairs.flat(), {
      invariants: only(refundsArePaid).invariants,
      finalRead: undefined,
    });
    expect(anomalies[0]?.operations).toMatchObject([{ description: `refund ${at} → null` }]);
  },
);

test('a violation outranks an exception on another key, which alone shows its final value', async () => {
  const vanished: Call[] = [pay(1), ['ledger', 'a', null, 'ok', null]];
  await expect(judge(vanished)).rejects.toMatchObject({
    why: expect.stringContaining('final ledger → null'),
    fix: expect.stringContaining('the store may be at fault'),
  });
  expect(await judge([...vanished, pay(2, 'ok', 'b'), ledger([], 'b')])).toMatchObject({
    anomalies: [{ key: 'b' }],
    undecided: expect.stringContaining('threw an error on the key a'),
  });
});

test.each([
  ['a slow recovery', 'start ok ok end lost lost start lost ok end', 0],
  ['a loss in the audit', 'start ok ok end start lost lost end', 1],
  ['a loss that the audit repairs', 'start lost lost end start ok end', 1],
])('each round of final reads has its own deadline: %s', async (_, steps, count) => {
  const reads: Record<string, Call> = { ok: ledger([1]), lost: ledger([]) };
  const calls = steps.split(' ').map((step): Call => reads[step] ?? ['final-reads', '', step, '']);
  const { anomalies, undecided } = await judge([pay(1), ...calls], { withinNs: 3 * SECOND }, 'n1');
  expect([anomalies.length, undecided]).toEqual([count, undefined]);
});
