import { expect, test } from 'vitest';
import {
  logFault,
  parseHistory,
  parseTransactions,
} from '../../analysis/losses/testing/assess-history.ts';
import type { Weakness } from '../../contracts/anomaly.ts';
import { writeLossyTarget } from '../../dev/testing/lossy-target.ts';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';
import { DEFAULT_RUN_FLAGS, type GivenOptions } from '../../lib/options/values.ts';
import { planRun } from '../../plan/run-plan.ts';
import { checkDurability } from './durability.ts';

interface Setup {
  readonly options?: GivenOptions;
  readonly loss?: Partial<Weakness>;
  /** By default, a kill at 12 s, whose window starts at 6 s. */
  readonly log?: readonly object[];
}

async function check(steps: string, { options, loss, log = logFault('kill', 12, 14) }: Setup = {}) {
  using project = new ScratchProject();
  const target = writeLossyTarget(project, loss);
  const flags = { ...DEFAULT_RUN_FLAGS, target, nemesis: 'kill', allowDocumented: true };
  const save = (name: string, lines: readonly object[]): string =>
    project.write(name, lines.map((one) => `${JSON.stringify(one)}\n`).join(''));
  const events = steps.includes(':') ? parseTransactions(steps) : parseHistory(steps);
  const paths = { history: save('history.jsonl', events), cluster: save('cluster.jsonl', log) };
  return await checkDurability(await planRun({ ...flags, ...options }), paths);
}

const PASSED = { gate: { gate: 'durability' } };
const FAILED = {
  gate: { gate: 'durability', sentence: expect.stringContaining('had to survive') },
};

test('a write counts only before an event and outside the windows', async () => {
  expect(await check('5 write 1; 7 write 2')).toEqual(PASSED);
  expect(await check('5 read null null; 7 write 2; 20 write 3')).toEqual(FAILED);
  const log = [...logFault('kill', 12, 14), ...logFault('kill', 28, 29, 1)];
  expect(await check('7 write 2; 20 write 3', { log })).toEqual(PASSED);
});

test('a transaction that only reads is no write', async () => {
  const options = { workload: 'rw-transactions' };
  expect(await check('5 r:x null; 7 w:x 1', { options })).toEqual(FAILED);
  expect(await check('5 w:x 1', { options })).toEqual(PASSED);
});

test('a run without room for the quiet time, or a window without a start, only says so', async () => {
  expect(await check('7 write 1', { options: { duration: '8s' } })).toEqual({
    untested: expect.stringContaining('--duration'),
  });
  expect(await check('5 write 1', { loss: { windowNs: undefined } })).toEqual({
    untested: expect.stringContaining('windowNs'),
  });
});

test('a run without an event or without the excuse is unaffected', async () => {
  expect(await check('7 write 1', { log: logFault('partition', 12, 14) })).toEqual({});
  expect(await check('7 write 1', { options: { allowDocumented: false } })).toEqual({});
});
