import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { workloads } from '../../workloads/index.ts';
import { nemeses } from '../../nemesis/index.ts';
import { defined } from '../lib/assert.ts';
import type { PlannedFault } from '../contracts/nemesis.ts';
import { makeRaftTarget } from '../targets/raft/index.ts';
import { listFaultScripts } from './faults/scripts.ts';
import { adaptShapesToTarget } from './faults/usable-faults.ts';
import { DEFAULT_RUN_FLAGS, type RunFlags } from '../lib/options/values.ts';
import { describeDocumentedAnomalies, selectModel } from './documented-anomalies.ts';
import { planFlat } from '../dev/testing/flat-plan.ts';

const register = defined(workloads.get('register'), 'the register workload');
const staleness = defined(workloads.get('staleness'), 'the staleness workload');
const HTTP = 'http://127.0.0.1:1';

let directory: string;
beforeAll(() => {
  directory = mkdtempSync(path.join(tmpdir(), 'gong-system-'));
  const target = (change: Readonly<Record<string, string>> = {}): string => {
    const members = {
      functions: `['read', 'write', 'cas']`,
      promises: `() => ({ consistency: 'linearizable' })`,
      probe: `async () => ({})`,
      connect: `() => ({ invoke: async () => ({ type: 'ok' }) })`,
      ...change,
    };
    const text = Object.entries(members).map(([name, value]) => `${name}: ${value}`);
    return `export const target = { ${text.join(', ')} };`;
  };
  const files = {
    'plain.mjs': target(),
    'launched.mjs': target({ launch: `() => ({ command: 'x' })` }),
    'reads-only.mjs': target({ functions: `['read']` }),
    'other-model.mjs': target({
      promises: `() => ({ consistency: 'linearizable', models: ['kv'] })`,
    }),
    'cut.sh': '#!/bin/sh\n',
    'text.sh': '#!/bin/sh\n',
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(path.join(directory, name), text);
  chmodSync(path.join(directory, 'cut.sh'), 0o755);
});
afterAll(() => rmSync(directory, { recursive: true, force: true }));

/** Builds the flags. `@/` in the target stands for this test's temporary directory. */
function flags(change: Partial<RunFlags>): RunFlags {
  const here = (text: string): string => text.replaceAll('@/', `${directory}/`);
  const all = { ...DEFAULT_RUN_FLAGS, ...change };
  return { ...all, target: here(all.target) };
}

const read = (change: Partial<RunFlags>) => planFlat(flags({ workload: register.name, ...change }));

test('the default system is five local Raft nodes without a key prefix', async () => {
  const system = await read({});
  expect(system).toMatchObject({ nodes: 5, endpoints: undefined, readMode: 'linearizable' });
  const broken = [
    'processes',
    'links',
    'bandwidth',
    'restarts',
    'disks',
    'storage',
    'clocks',
    'hooks',
    'damage',
  ];
  expect(system.capabilities).toEqual(
    new Set([...broken, 'clients', 'wipe', 'membership', 'leadership']),
  );
  expect(system.keyPrefix).toBeUndefined();
  expect(
    describeDocumentedAnomalies({ ...system, workload: register }, system.readMode),
  ).toBeUndefined();
});

test('clock faults reach any local process, and in containers only nodes that read the time through libc', async () => {
  const canJump = async (change: Partial<RunFlags>): Promise<boolean> =>
    (await read(change)).capabilities.has('clocks');
  expect(await canJump({ cluster: 'docker' })).toBe(true);
  expect(await canJump({ cluster: 'local', target: 'etcd' })).toBe(true);
  // etcd is written in Go and reads the time without libc.
  expect(await canJump({ cluster: 'docker', target: 'etcd' })).toBe(false);
});

test('--read-mode stale weakens the consistency promise and selects the lagging model for the staleness workload', async () => {
  const system = await read({ readMode: 'stale' });
  expect(describeDocumentedAnomalies({ ...system, workload: register }, system.readMode)).toMatch(
    /--read-mode stale .* only stale-read$/,
  );
  expect(describeDocumentedAnomalies({ ...system, workload: staleness }, system.readMode)).toMatch(
    /staleness is measured/,
  );
  expect(selectModel(staleness, system.promise)).toBe('lagging-register');
  expect(selectModel(staleness, (await read({})).promise)).toBe('cas-register');
  const lossy = { consistency: 'weaker', note: '', allows: ['lost-write'] } as const;
  expect(selectModel(staleness, lossy)).toBe('cas-register');
  expect(selectModel(register, system.promise)).toBe('cas-register');
});

test('a weak SQL level excuses no violations of txn or bank, which are checked at that level', async () => {
  const describeWeaknesses = async (name: string) => {
    const given = flags({ target: 'postgres', set: ['postgres.isolation=repeatable-read'] });
    const plan = await planFlat({ ...given, workload: name });
    return describeDocumentedAnomalies(plan, plan.readMode);
  };
  expect(await describeWeaknesses('txn')).toBeUndefined();
  expect(await describeWeaknesses('bank')).toBeUndefined();
});

test('--endpoints sets the node count, allows only script faults and adds a key prefix', async () => {
  const system = await read({ target: '@/plain.mjs', endpoints: `${HTTP}/,http://[::1]:2` });
  expect(system).toMatchObject({ nodes: 2, endpoints: [HTTP, 'http://[::1]:2'] });
  expect([...system.capabilities]).toEqual(['hooks']);
  expect(system.keyPrefix).toMatch(/^gong-\w+-$/);
  expect((await read({ endpoints: HTTP, nodes: '1' })).keyPrefix).toBeDefined();
});

test('the fault scripts of a plan are listed once each and must be executable files', () => {
  const fault = (kind: string, shape: string): PlannedFault => {
    return { kind, shape, atNs: 0, durationNs: 1, seed: '1' };
  };
  const [cut, colon] = [path.join(directory, 'cut.sh'), path.join(directory, 'a:b.sh')];
  writeFileSync(colon, '#!/bin/sh\n', { mode: 0o755 });
  const plan = [fault('exec', cut), fault('kill', 'one'), fault('exec', colon), fault('exec', cut)];
  expect(listFaultScripts(plan, nemeses)).toEqual([cut, colon]);
  for (const name of ['nowhere.sh', 'text.sh', '.']) {
    expect(
      () => listFaultScripts([fault('exec', path.join(directory, name))], nemeses),
      name,
    ).toThrow(expect.objectContaining({ code: 'GONG-E150', kind: 'usage' }));
  }
});

test.each<[Partial<RunFlags>, string]>([
  [{ target: '@/plain.mjs' }, 'GONG-E149'],
  [{ target: '@/launched.mjs' }, 'GONG-E149'],
  [{ endpoints: 'localhost:80' }, 'GONG-E149'],
  [{ endpoints: '' }, 'GONG-E149'],
  [{ endpoints: `${HTTP},` }, 'GONG-E149'],
  [{ endpoints: `${HTTP},${HTTP}` }, 'GONG-E149'],
  [{ endpoints: 'http://me:secret@localhost:80' }, 'GONG-E149'],
  [{ endpoints: HTTP, nodes: '2' }, 'GONG-E149'],
  [{ endpoints: HTTP, basePort: '7100' }, 'GONG-E149'],
  [{ hookTimeout: '3' }, 'GONG-E062'],
  [{ target: 'etcdd' }, 'GONG-E063'],
  [{ cluster: 'moon' }, 'GONG-E063'],
  [{ cluster: 'endpoints' }, 'GONG-E063'],
  [{ readMode: 'psychic' }, 'GONG-E063'],
  [{ target: '@/nowhere.mjs', endpoints: HTTP }, 'GONG-E141'],
  [{ target: '@/reads-only.mjs', endpoints: HTTP }, 'GONG-E147'],
  [{ target: '@/other-model.mjs', endpoints: HTTP }, 'GONG-E147'],
  [{ target: '@/plain.mjs', endpoints: HTTP, set: ['a=1'] }, 'GONG-E148'],
  [{ target: '@/launched.mjs', nodes: '16' }, 'GONG-E062'],
])('a system with the flags %o is rejected with %s', async (change, code) => {
  await expect(read(change)).rejects.toMatchObject({ name: 'UserError', kind: 'usage', code });
});

test.each([
  ['#!/bin/sh\r\nexit 0\r\n', 'CR LF'],
  ['#! /no/such/bash -e\n', '/no/such/bash'],
])('a fault script that starts with %o is rejected for its invalid interpreter', (text, why) => {
  const fault = (shape: string): PlannedFault => ({
    kind: 'exec',
    shape,
    atNs: 1e9,
    durationNs: 1e9,
    seed: '1',
  });
  const script = path.join(directory, 'odd.sh');
  writeFileSync(script, text, { mode: 0o755 });
  expect(() => listFaultScripts([fault(script)], nemeses)).toThrow(
    expect.objectContaining({ code: 'GONG-E150', why: expect.stringContaining(why) }),
  );
  for (const good of ['#!/usr/bin/env bash\n', 'exit 0\n', '']) {
    writeFileSync(script, good);
    expect(listFaultScripts([fault(script)], nemeses)).toEqual([script]);
  }
});

test('fault shapes that hit the leader are unavailable for a target without a leader', async () => {
  const { target } = await read({ target: '@/launched.mjs', nodes: '3' });
  const compatible = adaptShapesToTarget(target, nemeses, 'kill,partition');
  expect([...compatible.keys()]).toEqual([...nemeses.keys()]);
  const shapes = [...compatible.values()].flatMap((nemesis) => nemesis.shapes);
  expect(shapes.length).toBeGreaterThan(0);
  expect(shapes.filter(({ shape }) => shape === 'leader')).toEqual([]);
  expect(() => adaptShapesToTarget(target, nemeses, 'kill, kill:leader')).toThrow(
    expect.objectContaining({ code: 'GONG-E154', kind: 'usage' }),
  );
  expect(() => adaptShapesToTarget(target, nemeses, 'kill:follower')).toThrow('needs a leader');
  const raft = makeRaftTarget();
  expect(adaptShapesToTarget(raft, nemeses, 'kill:leader').get('kill')).toEqual(
    nemeses.get('kill'),
  );
});

test.each(['http://h:1,http://h:1/', 'http://h:1,HTTP://H:1', 'http://h,http://h:80'])(
  '--endpoints %s is rejected as a duplicate node',
  async (endpoints) => {
    await expect(read({ target: '@/plain.mjs', endpoints })).rejects.toMatchObject({
      code: 'GONG-E149',
      message: expect.stringContaining('twice'),
    });
  },
);
