import { spawnSync } from 'node:child_process';
import path from 'node:path';
import { expect, test } from 'vitest';
import { MODELS } from '../../checker/index.ts';
import { workloads } from '../../workloads/index.ts';
import { makeEtcdTarget } from '../targets/etcd/index.ts';
import { makeRaftTarget } from '../targets/raft/index.ts';
import { targetsFor } from '../targets/index.ts';
import {
  describeInFull,
  describeWorkloads,
  workloadsAsJson,
  type WorkloadsJson,
} from './workloads.ts';

const DOOR = path.join(import.meta.dirname, 'gong.mjs');

function gong(...args: readonly string[]) {
  const { status, stdout, stderr } = spawnSync(process.execPath, [DOOR, ...args], {
    encoding: 'utf8',
    timeout: 30_000,
  });
  return { status, stdout, stderr };
}

const all = [...workloads.values()];

test('gong workloads prints each with its targets and what clients do', () => {
  const { status, stdout } = gong('workloads');
  expect(status).toBe(0);
  expect(stdout).toBe(describeWorkloads(all));
  const rows = stdout.split('\n').map((line) => line.trim().split(/ {2,}/));
  for (const workload of all) {
    const targets = targetsFor(workload);
    expect(targets).not.toEqual([]);
    const row = rows.find(([first]) => first === workload.name);
    expect(row).toEqual([workload.name, targets.join(', '), workload.about]);
  }
});

test('of one it tells what it finds, what a store needs for it, and every setting with its bounds', () => {
  const { status, stdout } = gong('workloads', 'sessions');
  expect(status).toBe(0);
  expect(stdout).toBe(describeInFull(all.filter(({ name }) => name === 'sessions')));
  for (const workload of all) {
    const { finds, functions, settings = [] } = workload;
    const text = describeInFull([workload]);
    expect(text).toContain(finds);
    expect(text).toContain(functions.join(', '));
    const rows = text.split('\n').map((line) => line.split(/ {2,}/));
    for (const { name, fallback, min, max, what } of settings) {
      expect(rows).toContainEqual([`workload.${name}`, String(fallback), `${min}..${max}`, what]);
    }
  }
});

test('one that there is not is refused with the names of those that there are', () => {
  const { status, stderr } = gong('workloads', 'queeu');
  expect(status).toBe(64);
  expect(stderr).toMatch(/^GONG-E063 .*queeu.*\n.*queue/);
});

test('the same as JSON', () => {
  const { status, stdout } = gong('workloads', '--json');
  expect(status).toBe(0);
  const json = JSON.parse(stdout) as WorkloadsJson;
  expect(json).toEqual(workloadsAsJson(all));
  expect(json.workloads.find(({ name }) => name === 'sessions')).toMatchObject({
    inSessions: true,
  });
});

test('the reference node can do every workload but those that watch, which etcd can; their models know what they do', () => {
  for (const { model, functions, mutations, inSessions = false } of all) {
    const target = functions.includes('watch') ? makeEtcdTarget() : makeRaftTarget();
    const { models = [] } = target.promises({ readMode: 'linearizable', settings: {} });
    expect(target.functions).toEqual(expect.arrayContaining([...functions]));
    expect(models).toContain(model);
    const isOfIsolation = ['list-append', 'rw-transactions'].includes(model);
    expect(isOfIsolation ? ['txn'] : MODELS.get(model)?.functions).toEqual(
      expect.arrayContaining([...functions]),
    );
    expect(functions).toEqual(expect.arrayContaining([...mutations]));
    expect(inSessions && target.hasSessions !== true).toBe(false);
  }
});
