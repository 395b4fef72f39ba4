import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, expect, test } from 'vitest';
import type { Footprint } from '../../contracts/footprint.ts';
import { SAMPLE_PARSED_RUN_FLAGS } from '../../dev/testing/run-flags.ts';
import { BASIC_FOOTPRINT } from '../../targets/footprint.ts';
import { refuseDataLoss, refuseDataLossInSeries } from './data-loss.ts';
import type { RunFlags } from '../../lib/options/values.ts';
import { planSoleWorkload } from '../../plan/run-plan.ts';

const directory = mkdtempSync(path.join(tmpdir(), 'gong-data-loss-'));
afterAll(() => rmSync(directory, { recursive: true }));
const createFile = (name: string, text: string): string => {
  const file = path.join(directory, name);
  writeFileSync(file, text);
  chmodSync(file, 0o755);
  return file;
};
const SCRIPT = `exec:${createFile('fault.sh', '#!/bin/sh\n')}`;
const UNDECLARED = createFile('plain.mjs', 'export const nemesis = { inject() {} };');
const RESTART = createFile(
  'restart.mjs',
  "export const nemesis = { inject() {}, effects: ['may-restart-node'] };",
);
const REMOTE = { containers: 'a,b,c' };
const { signal } = new AbortController();

/** Returns the configuration for a store with volatile data. Nothing connects to its endpoints. */
async function configure(flags: Partial<RunFlags>, changes: Partial<Footprint> = {}) {
  const endpoints = 'http://127.0.0.1:1,http://127.0.0.2:1,http://127.0.0.3:1';
  const config = await planSoleWorkload({ ...SAMPLE_PARSED_RUN_FLAGS, endpoints, ...flags });
  const findVolatileData = async () => ({ finding: 'n1 has a cache', remedy: 'save it' });
  const footprint = { ...BASIC_FOOTPRINT, findVolatileData, ...changes };
  const { system, rules } = config;
  return {
    ...config,
    rules: { ...rules, limits: { ...rules.limits, settleNs: 0 } },
    system: { ...system, target: { ...system.target, footprint } },
  };
}

test.each<[string, Partial<RunFlags>, Partial<Footprint>?]>([
  ['a kill', { ...REMOTE, nemesis: 'partition,kill' }],
  ['a kill of the audit', { ...REMOTE, auditFaults: 'kill' }],
  ['a script', { nemesis: SCRIPT }],
  ['a fault file that declares a restart', { nemesis: RESTART }],
  ['a fault file that controls the processes', { ...REMOTE, nemesis: UNDECLARED }],
  [
    'a pause, if a failover loses data',
    { ...REMOTE, nemesis: 'pause' },
    { losesDataInFailover: true },
  ],
])('volatile data refuses %s, unless the user accepts the loss', async (_, flags, changes) => {
  await expect(
    refuseDataLoss(await configure(flags, changes), signal, () => {}),
  ).rejects.toMatchObject({
    kind: 'usage',
    code: 'GONG-E910',
    why: 'n1 has a cache',
    fix: expect.stringMatching(/^save it; .*--allow-data-loss$/),
  });
  const accepted = await configure({ ...flags, allowDataLoss: true }, changes);
  await expect(refuseDataLoss(accepted, signal, () => {})).resolves.toBeUndefined();
});

test.each<[string, Partial<RunFlags>]>([
  ['no fault', {}],
  ['partitions and pauses', { ...REMOTE, nemesis: 'partition,pause' }],
  ['a fault file without control of the processes', { nemesis: UNDECLARED }],
])('volatile data allows %s', async (_, flags) => {
  await expect(refuseDataLoss(await configure(flags), signal, () => {})).resolves.toBeUndefined();
});

test('a kill is not injected if the search fails, and a partial search is reported', async () => {
  const flags = { ...REMOTE, nemesis: 'kill' };
  const failing = await configure(flags, {
    findVolatileData: () => Promise.reject(new Error('reset')),
  });
  await expect(refuseDataLoss(failing, signal, () => {})).rejects.toMatchObject({
    code: 'GONG-E033',
    why: 'reset',
  });
  const partial = await configure(flags, {
    findVolatileData: async ({ onUninspected }) => {
      onUninspected('n1 hides a table');
      return undefined;
    },
  });
  const lines: string[] = [];
  await refuseDataLoss(partial, signal, (line) => lines.push(line));
  expect(lines).toEqual([expect.stringContaining('n1 hides a table')]);
});

test('a series is refused for a kill that it may draw later', async () => {
  const configs = [await configure(REMOTE)];
  await refuseDataLossInSeries(configs, signal, [{ kind: 'pause', shape: 'one' }]);
  await expect(
    refuseDataLossInSeries(configs, signal, [{ kind: 'kill', shape: 'one' }]),
  ).rejects.toMatchObject({ code: 'GONG-E910' });
});
