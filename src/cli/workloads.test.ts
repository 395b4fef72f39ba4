import { spawnSync } from 'node:child_process';
import path from 'node:path';
import { expect, test } from 'vitest';
import { MODELS } from '../../checker/index.ts';
import { maelstromWorkloads, namedWorkloads, workloads } from '../../workloads/index.ts';
import { makeEtcdTarget } from '../targets/etcd/index.ts';
import { makeRaftTarget } from '../targets/raft/index.ts';
import { makeS3Target } from '../targets/s3/index.ts';
import { targetsForWorkload } from '../targets/index.ts';
import { describeForClients } from '../targets/renamed-functions.ts';
import {
  describeWorkloadDetails,
  describeWorkloads,
  workloadsAsJson,
  type WorkloadsJson,
} from './workloads.ts';

const ENTRY_POINT = path.join(import.meta.dirname, 'gong.mjs');

function gong(...args: readonly string[]) {
  const { status, stdout, stderr } = spawnSync(process.execPath, [ENTRY_POINT, ...args], {
    encoding: 'utf8',
    timeout: 30_000,
  });
  return { status, stdout, stderr };
}

const all = [...namedWorkloads.values()];

test('gong workloads lists each workload with its targets and description', () => {
  const { status, stdout } = gong('workloads');
  expect(status).toBe(0);
  expect(stdout).toBe(describeWorkloads(all));
  const rows = stdout.split('\n').map((line) => line.trim().split(/ {2,}/));
  for (const workload of all) {
    const ofMaelstrom = maelstromWorkloads.has(workload.name) ? ['--bin'] : [];
    const targets = [...ofMaelstrom, ...targetsForWorkload(workload)];
    expect(targets).not.toEqual([]);
    const row = rows.find(([first]) => first === workload.name);
    expect(row).toEqual([workload.name, targets.join(', '), workload.about]);
  }
});

test('gong workloads NAME shows what the workload detects, its functions and the bounds of its settings', () => {
  const { status, stdout } = gong('workloads', 'sessions');
  expect(status).toBe(0);
  expect(stdout).toBe(
    all
      .filter(({ name }) => name === 'sessions')
      .map(describeWorkloadDetails)
      .join(''),
  );
  for (const workload of all) {
    const { finds, settings = [] } = workload;
    const text = describeWorkloadDetails(workload);
    expect(text).toContain(finds);
    expect(text).toContain(describeForClients(workload).functions.join(', '));
    const rows = text.split('\n').map((line) => line.split(/ {2,}/));
    for (const { name, fallback, min, max, what } of settings) {
      expect(rows).toContainEqual([`workload.${name}`, String(fallback), `${min}..${max}`, what]);
    }
  }
});

test('gong workloads rejects an unknown name and lists the valid names', () => {
  const { status, stderr } = gong('workloads', 'queeu');
  expect(status).toBe(64);
  expect(stderr).toMatch(/^GONG-E063 .*queeu.*\n.*queue/);
});

test('gong workloads --json prints the same workloads as the table', () => {
  const { status, stdout } = gong('workloads', '--json');
  expect(status).toBe(0);
  const json = JSON.parse(stdout) as WorkloadsJson;
  expect(json).toEqual(workloadsAsJson(all));
  expect(json.workloads.find(({ name }) => name === 'sessions')).toMatchObject({
    inSessions: true,
  });
});

test('every workload is supported by its model and by the reference node, by etcd if it uses watches, or by S3 if it lists', () => {
  for (const { model, functions, mutations, inSessions = false } of workloads.values()) {
    const makeStore = functions.includes('list') ? makeS3Target : makeRaftTarget;
    const target = functions.includes('watch') ? makeEtcdTarget() : makeStore();
    const { models = [] } = target.promises({ readMode: 'linearizable', settings: {} });
    expect(target.functions).toEqual(expect.arrayContaining([...functions]));
    expect(models).toContain(model);
    const isOfIsolation = ['list-append', 'rw-transactions'].includes(model);
    const checked = model === 'listing' ? ['upload', 'list'] : MODELS.get(model)?.functions;
    expect(isOfIsolation ? ['txn'] : checked).toEqual(expect.arrayContaining([...functions]));
    expect(functions).toEqual(expect.arrayContaining([...mutations]));
    expect(inSessions && target.hasSessions !== true).toBe(false);
  }
});
