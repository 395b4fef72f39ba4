import { existsSync, rmSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';
import type { RunJson } from '../../report/json.ts';

/** A store in the harness's process, whose functions have the names of built-in ones. */
const TARGET = `const sums = new Map();
export const target = {
  functions: ['write', 'delete'], promises: () => ({ consistency: 'linearizable' }), probe: () => ({}),
  resolveSettings: (given) => given,
  connect: (_, { settings }) => ({ async invoke({ f, key, value }) {
    await new Promise((resolve) => setTimeout(resolve, 1));
    const sum = (sums.get(key) ?? 0) + (f === 'write' ? value : 0);
    if (settings.bug !== 'forgets' || sum < 3) sums.set(key, sum);
    return f === 'write' || settings.bug === 'silent' ? { type: 'ok' } : { type: 'ok', value: String(sum) };
  } }),
};`;
const workloadFile = (
  statement = '',
  finalRead = "finalRead: 'delete'",
) => `import { appendFileSync } from 'node:fs';
import { defineWorkload } from 'gong';
appendFileSync('loaded', '');
export const workload = defineWorkload({
  model: { name: 'register', functions: ['write', 'delete'], initial: 0, step(n, { f, input }) {
    ${statement};
    return [f === 'write' ? { state: n + input } : { state: n, output: String(n) }];
  } },
  operations: { write: () => 1, delete: () => null }, ${finalRead} });`;
const STORE = '--target ./target.mjs --endpoints http://127.0.0.1:1 --workload ./w.mjs';

function createProject(workload = workloadFile()) {
  const project = new ScratchProject();
  project.write('target.mjs', TARGET);
  project.write('w.mjs', workload);
  const gong = (line: string) => project.runGong(...line.split(' '));
  const run = (flags = '') =>
    gong(`run ${STORE} --duration 1s --concurrency 3 --json ${flags}`.trim());
  return Object.assign(project, { gong, run });
}

test('a custom model decides a run, and a stored run never selects code', () => {
  using project = createProject();
  expect(project.run().status).toBe(0);
  expect(project.run('--set bug=forgets').status).toBe(1);
  rmSync(path.join(project.root, 'loaded'));
  expect(project.gong('report results/latest').status).toBe(0);
  expect(project.gong('check results/latest').stderr).toContain('GONG-E784');
  expect(project.gong('check results/latest/history.jsonl').stderr).toContain('GONG-E784');
  expect(existsSync(path.join(project.root, 'loaded'))).toBe(false);
  expect(project.gong('check results/latest --workload ./w.mjs').status).toBe(1);
  expect(project.gong('check results/latest --model ./w.mjs').status).toBe(1);
});

test('a missing result is a mistake of the client', () => {
  using project = createProject();
  const { status, stderr } = project.run('--set bug=silent');
  expect([status, stderr]).toEqual([64, expect.stringContaining('must have a value')]);
});

test('a model that throws in the run exits with 64, and the fixed one can report that run', () => {
  using project = createProject(
    workloadFile("if (n > 5 && !isMainThread) throw new Error('full')").replace(
      '\n',
      "import { isMainThread } from 'node:worker_threads';\n",
    ),
  );
  const { status, stderr } = project.run();
  expect([status, stderr]).toEqual([64, expect.stringMatching(/full.*\(w\.mjs:6\)/)]);
  project.write('w.mjs', workloadFile());
  const { stdout } = project.gong('report results/latest --workload ./w.mjs --json');
  expect(JSON.parse(stdout)).toMatchObject({ verdict: { valid: true } });
});

test('the result names the steps that need finalRead', () => {
  using project = createProject(workloadFile('', ''));
  const { exit, notes, audit }: RunJson = JSON.parse(project.run('--audit').stdout);
  expect([exit, notes.join(), audit?.omitted.length]).toEqual([
    0,
    expect.stringContaining('extra readers'),
    2,
  ]);
});

test('a benchmark measures each function of the workload', () => {
  using project = createProject();
  const { stdout } = project.gong(`bench ${STORE} --connections 2 --duration 500ms --json`);
  const { exit, figures } = JSON.parse(stdout);
  expect([exit, Object.keys(figures[0].latencyByType)]).toEqual([0, ['write', 'delete']]);
});

function runFault(project: ScratchProject, members: string, flags = '') {
  project.write(
    'fault.mjs',
    `import { appendFileSync as log } from 'node:fs';\nexport const nemesis = { ${members} };`,
  );
  const faults = [{ kind: './fault.mjs', shape: 'custom', at: '500ms', duration: '500ms' }];
  project.writeJson('plan.json', { schema: 1, faults });
  const line = `run --nodes 3 --schedule plan.json --duration 3s --rate 200/s --no-html --json ${flags}`;
  const { stdout, stderr } = project.runGong(...line.trim().split(' '));
  return { ...(JSON.parse(stdout) as RunJson), stderr };
}

test('the heal undoes every control that a custom fault has used', () => {
  using project = new ScratchProject();
  const { faults, exit } = runFault(
    project,
    `async inject({ nodes: [a, b, c], cluster }) {
    cluster.kill(a); cluster.pause(b); await cluster.isolate(c); return 7; },
    heal: (_, injected) => log('healed', String(injected))`,
  );
  expect(faults[0]).toMatchObject({ custom: { actions: ['kill n1', 'pause n2', 'isolate n3'] } });
  expect(faults[0]?.effects).toContain('may-crash-node');
  expect([exit, project.read('healed')]).toEqual([0, '7']);
});

test('a fault without its evidence proves nothing', () => {
  using project = new ScratchProject();
  const { exit, gateFailures } = runFault(
    project,
    'inject() {}, evidence: () => false',
    '--hook-timeout 1s',
  );
  expect([exit, gateFailures.map(({ gate }) => gate)]).toEqual([5, ['fault-1-custom-effect']]);
});

test('a fault that throws is healed, and the error names its line', () => {
  using project = new ScratchProject();
  const { exit, stderr } = runFault(
    project,
    `inject() { null.x; }, heal: () => log('healed', '1')`,
  );
  expect([exit, project.read('healed')]).toEqual([64, '1']);
  expect(stderr).toContain('(fault.mjs:2)');
});

test('a node that a declared fault ends is started again', () => {
  using project = new ScratchProject();
  const { exit, unexpectedExits, notes } = runFault(
    project,
    `effects: ['may-crash-node'],
    async inject({ nodes }) {
      const { listProcesses } = await import('${new URL('../../dev/acceptance/processes.ts', import.meta.url).href}');
      const { readFileSync } = await import('node:fs');
      const port = new RegExp('raft.*[^0-9]' + new URL(nodes[0].url).port + '[^0-9]');
      const isNode = (pid) => port.test(readFileSync('/proc/' + pid + '/cmdline', 'utf8'));
      process.kill(listProcesses(isNode)[0].pid, 'SIGKILL');
    }`,
  );
  expect([exit, unexpectedExits]).toEqual([0, []]);
  expect(notes).toContainEqual(expect.stringContaining('n1 exited during the fault ./fault.mjs'));
});

const INVARIANT = `import assert from 'node:assert/strict';
export const workload = { operations: { write: () => 1 }, finalRead: 'delete', invariants: {
  'every write counts'({ operations, final }) { assert.equal(Number(final), operations.length); } } };`;

test('invariants decide a run without a model, and a stored run again', () => {
  using project = createProject(INVARIANT);
  expect(project.run().status).toBe(0);
  const { status, stdout } = project.run('--set bug=forgets');
  expect([status, stdout]).toEqual([1, expect.stringContaining('every write counts')]);
  expect(project.gong('report results/latest').status).toBe(0);
  expect(project.gong('check results/latest --workload ./w.mjs').status).toBe(1);
  project.write('w.mjs', INVARIANT.replace('assert.equal', 'undefinedFunction'));
  expect(project.gong('check results/latest --workload ./w.mjs').status).toBe(64);
});

test('in a benchmark, an operation function sees the results of earlier operations', () => {
  using project = createProject(
    INVARIANT.replace(
      'write: () => 1',
      `write({ operations }) {
        if (operations.length > 150 && operations.every(({ outcome }) => outcome === 'info')) throw new Error('no results');
        return 1;
      }`,
    ),
  );
  const limits = '--threshold p99(write)<60s --threshold errors(write)<1%';
  const { status, stderr } = project.gong(
    `bench ${STORE} --connections 2 --duration 500ms ${limits}`,
  );
  expect(status, stderr).toBe(0);
});

/** A set whose fault discards its newest element, which the target declares. */
const LOSSY_SET = `const sets = new Map();
export const target = {
  functions: ['add', 'read'], probe: () => ({}),
  faults: { crash: { inject() { for (const set of sets.values()) set.pop(); } } },
  promises: () => ({ consistency: 'linearizable', weaknesses: [{ allows: ['lost-write'], note: 'unsynced', faults: ['crash'] }] }),
  connect: () => ({ async invoke({ f, key, value }) {
    await new Promise((resolve) => setTimeout(resolve, 1));
    const set = sets.get(key) ?? sets.set(key, []).get(key);
    if (f === 'add') set.push(value);
    return f === 'add' ? { type: 'ok' } : { type: 'ok', value: [...set] };
  } }),
};`;

test.each([
  [
    'only the loss breaks',
    'operations.every((one) => one.f !== "add" || one.outcome !== "ok" || final.includes(one.input))',
    0,
  ],
  ['breaks without the loss', 'operations.length < 5', 1],
])(
  'beside a built-in model, an invariant that %s is checked despite a declared loss',
  (_, holds, exit) => {
    using project = createProject(`let next = 0;
export const workload = { model: 'set', operations: { add: () => next++, read: () => null }, weights: { add: 4 },
  finalRead: 'read', invariants: { holds: ({ operations, final }) => ${holds} } };`);
    project.write('target.mjs', LOSSY_SET);
    const faults = [{ kind: 'crash', shape: 'custom', at: '800ms', duration: '100ms' }];
    project.writeJson('plan.json', { schema: 1, faults });
    const flags =
      '--schedule plan.json --duration 3s --allow-documented --no-stop-on-violation --no-html';
    const { status, stdout } = project.gong(
      `run ${STORE} --concurrency 3 --key-ops 40 --json ${flags}`,
    );
    expect([status, (JSON.parse(stdout) as RunJson).verdict?.valid]).toEqual([exit, false]);
  },
);
