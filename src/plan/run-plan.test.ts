import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { SAMPLE_PARSED_RUN_FLAGS } from '../dev/testing/run-flags.ts';
import type { RunFlags } from '../lib/options/values.ts';
import { planFlat } from '../dev/testing/flat-plan.ts';

const read = (change: Partial<RunFlags>) => planFlat({ ...SAMPLE_PARSED_RUN_FLAGS, ...change });

function writeTempFile(name: string, text: string): string {
  const directory = mkdtempSync(path.join(tmpdir(), 'gong-run-config-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  writeFileSync(path.join(directory, name), text);
  return path.join(directory, name);
}

const MEMBERS = `functions: ['read', 'write', 'cas'], promises: () => ({ consistency: 'linearizable' }),
  probe: async () => ({}), connect: () => ({}), launch: () => ({ command: 'x' })`;

test('--sessions applies to any workload, and needs a target with sessions', async () => {
  const { workload } = await read({ workload: 'counter', sessions: true });
  expect(workload).toMatchObject({ name: 'counter', inSessions: true });
  await expect(read({ target: 'etcd', sessions: true })).rejects.toMatchObject({
    code: 'GONG-E147',
  });
});

describe('spare nodes', () => {
  test('are started by default only for membership faults, and always with --spares', async () => {
    expect(await read({})).toMatchObject({ nodes: 5, spares: 0 });
    expect(await read({ nemesis: 'kill' })).toMatchObject({ spares: 0 });
    expect(await read({ nemesis: 'kill,membership:add' })).toMatchObject({ spares: 2 });
    expect(await read({ nemesis: 'membership', spares: '1' })).toMatchObject({ spares: 1 });
    expect(await read({ spares: '3' })).toMatchObject({ spares: 3 });
  });

  test('may be named in a schedule only if it has a membership fault', async () => {
    const kill = { kind: 'kill', shape: 'one', at: '2s', duration: '2s', nodes: ['n6'] };
    const value = { changes: [['n1', 'n2', 'n3', 'n4', 'n5', 'n6']] };
    const add = { ...kill, kind: 'membership', shape: 'add', at: '8s', value };
    const schedule = (...faults: readonly object[]): string =>
      writeTempFile('faults.json', JSON.stringify({ schema: 1, faults }));
    expect(await read({ schedule: schedule(kill, add) })).toMatchObject({ spares: 2 });
    await expect(read({ schedule: schedule(kill) })).rejects.toMatchObject({ code: 'GONG-E125' });
  });

  test('are required by membership:add, and the error states how many', async () => {
    await expect(read({ nemesis: 'membership:add', spares: '0' })).rejects.toMatchObject({
      code: 'GONG-E024',
      fix: expect.stringContaining('--spares 1') as unknown,
    });
    const config = await read({ nemesis: 'membership', spares: '0', duration: '60s' });
    const shapes = new Set(config.planned.map(({ shape }) => shape));
    expect([...shapes].toSorted()).toEqual(['remove', 'remove-leader']);
  });

  test('are rejected, like membership faults, if the target cannot change membership', async () => {
    const target = writeTempFile('mine.mjs', `export const target = { ${MEMBERS} };`);
    const mine = { target, nodes: '3' };
    await expect(read({ ...mine, spares: '2' })).rejects.toMatchObject({ code: 'GONG-E165' });
    for (const nemesis of ['membership', 'transfer']) {
      await expect(read({ ...mine, nemesis })).rejects.toMatchObject({
        code: 'GONG-E024',
        fix: expect.stringContaining('a target that Gong starts') as unknown,
      });
    }
    const endpoints = 'http://127.0.0.1:1,http://127.0.0.1:2,http://127.0.0.1:3';
    await expect(read({ endpoints, spares: '1' })).rejects.toMatchObject({ code: 'GONG-E165' });
    await expect(read({ endpoints, nemesis: 'transfer' })).rejects.toMatchObject({
      code: 'GONG-E024',
    });
  });

  test('are started for a target file that supports membership changes', async () => {
    const admin = 'admin: { members: async () => undefined, changeMembers: async () => ({}) }';
    const target = writeTempFile('mine.mjs', `export const target = { ${MEMBERS}, ${admin} };`);
    expect(await read({ target, nodes: '3', nemesis: 'membership:add' })).toMatchObject({
      spares: 2,
    });
  });
});

describe('--read-from', () => {
  test('accepts any, leader and follower', async () => {
    for (const readFrom of ['any', 'leader', 'follower']) {
      expect(await read({ readFrom })).toMatchObject({ readFrom });
    }
    await expect(read({ readFrom: 'nearest' })).rejects.toMatchObject({ code: 'GONG-E063' });
  });
});

test.each([
  [['staleness(max) < 14s', 'p99 < 1m'], 14e9],
  [['visibility(max) < 1s', 'staleness(max) < 2m'], 120e9],
  [['visibility(p99) < 1s'], 30e9],
  [['versions(max) < 2'], 30e9],
  [['p99 < 1m'], undefined],
])('with the thresholds %j, a run waits %s ns for its nodes', async (threshold, waitNs) => {
  expect((await read({ readMode: 'stale', threshold })).limits.catchUpNs).toBe(waitNs);
});

test.each([
  [{ readMode: 'stale' }, 'steady'],
  [{ readMode: 'stale', keyOps: '20' }, undefined],
  [{ keyOps: '20', threshold: ['staleness(p50) < 1s'] }, 'always'],
  [{}, undefined],
])('with %j, keys outlive the lag: %s', async (flags, expected) => {
  expect((await read(flags)).load.outlivesLag).toBe(expected);
});

test('a declared proxy allows stale reads, and must be one of the nodes', async () => {
  expect(await read({ replicasBehind: 'n2', workload: 'visibility' })).toMatchObject({
    allowance: { hasWeakReads: true },
    model: 'lagging-register',
    promise: { note: 'replicas behind n2 serve reads' },
  });
  await expect(read({ replicasBehind: 'n9' })).rejects.toMatchObject({ code: 'GONG-E063' });
});

test('a run that may excuse a documented violation does not stop at it', async () => {
  const stops = async (readMode: string) =>
    (await read({ readMode, allowDocumented: true, stopOnViolation: true })).stopOnViolation;
  expect([await stops('stale'), await stops('linearizable')]).toEqual([false, true]);
});

test('any target can opt in to the convergence check, but not to the requests of Maelstrom', async () => {
  const config = await read({
    workload: 'g-counter',
    convergenceWait: '2s',
    threshold: ['convergence(p50) < 1s'],
  });
  expect(config).toMatchObject({
    model: 'eventual-counter',
    workload: { functions: ['read', 'incr'] },
    limits: { convergenceWaitNs: 2e9 },
    load: { ratePerSecond: 100 },
  });
  const refusals = [
    [{ workload: 'kafka' }, 'GONG-E147'],
    [{ convergenceWait: '2s' }, 'GONG-E614'],
    [{ workload: 'pn-counter', threshold: ['convergence(max) < 1s'] }, 'GONG-E175'],
    [{ workload: 'g-set', threshold: ['messages < 2.5'] }, 'GONG-E175'],
  ] as const;
  for (const [flags, code] of refusals) await expect(read(flags)).rejects.toMatchObject({ code });
});
