import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, expect, test, vi } from 'vitest';
import { type PlantedStoreBugs, startSmallStore } from '../targets/testing/small-store.ts';
import { readNamedCodeBlock } from '../dev/testing/manual.ts';

// The timeout allows for a busy machine.
vi.setConfig({ testTimeout: 120_000 });

// The long runs mostly wait, so they run concurrently and share one cleanup.
const cleanup = new AsyncDisposableStack();
afterAll(() => cleanup.disposeAsync());

const ROOT = path.resolve(import.meta.dirname, '../..');
const ENTRY_POINT = path.join(ROOT, 'src/cli/gong.mjs');
const STORE = path.join(ROOT, 'src/targets/testing/small-store-main.ts');
const EXAMPLE = readNamedCodeBlock('my-target.ts');

/** Creates a temporary project directory with the given files. */
function createProject(files: Readonly<Record<string, string>>) {
  const directory = realpathSync(mkdtempSync(path.join(tmpdir(), 'gong-own-')));
  cleanup.defer(() => rmSync(directory, { recursive: true, force: true }));
  for (const [name, text] of Object.entries(files)) {
    writeFileSync(path.join(directory, name), text);
    if (text.startsWith('#!')) chmodSync(path.join(directory, name), 0o755);
  }
  return directory;
}

/** Runs `gong run` asynchronously, because the store may be running in this process. */
async function gong(directory: string, args: readonly string[]) {
  const child = spawn(process.execPath, [ENTRY_POINT, 'run', ...args], {
    cwd: directory,
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  cleanup.defer(() => void child.kill('SIGKILL'));
  let [stdout, stderr] = ['', ''];
  child.stdout.on('data', (chunk) => (stdout += String(chunk)));
  child.stderr.on('data', (chunk) => (stderr += String(chunk)));
  await once(child, 'close');
  return { status: child.exitCode, stdout, stderr };
}

async function store(planted: PlantedStoreBugs = {}) {
  const running = await startSmallStore(0, planted);
  cleanup.defer(() => running[Symbol.asyncDispose]());
  return running;
}

const RUN = ['--target', './my-target.ts', '--duration', '1s'];
/**
 * A run that must pass its sanity checks needs enough time to survive stalls of several seconds.
 */
const RUN_LONGER = RUN.with(3, '10s');
/** A slow store keeps the CPU usage of long runs low. */
const SLOW_STORE: PlantedStoreBugs = { serviceMs: 20 };

test.concurrent('the example target file from the manual tests a running store from another directory', async () => {
  const directory = createProject({ 'my-target.ts': EXAMPLE });
  const sound = await store(SLOW_STORE);
  for (let round = 1; round <= 2; round++) {
    // The second run must not be confused by the keys that the first run left in the store.
    const run = await gong(directory, [...RUN_LONGER, '--endpoints', sound.url]);
    expect(run).toMatchObject({ status: 0, stdout: expect.stringContaining('LINEARIZABLE') });
  }
});

test.concurrent('Gong starts, kills and checks a local store whose target file defines launch', async () => {
  // The manual's example starts its store with the port as the first argument.
  const program = `#!/bin/sh\nexec '${process.execPath}' '${STORE}' "\${1#*=}" '${JSON.stringify(SLOW_STORE)}'\n`;
  const directory = createProject({
    'my-target.ts': EXAMPLE,
    'my-cluster.ts': readNamedCodeBlock('my-cluster.ts'),
    'my-store': program,
  });
  const launched = ['--target', './my-cluster.ts'];
  expect(await gong(directory, launched)).toMatchObject({
    status: 64,
    stderr: expect.stringContaining('GONG-E149'),
  });
  const run = await gong(directory, [...RUN_LONGER, ...launched, '--nodes', '1', '--json']);
  expect(run.status, run.stderr).toBe(0);
  expect(JSON.parse(run.stdout)).toMatchObject({ exit: 0, verdict: { valid: true } });
});

test.concurrent.each([
  ['passes a durable store', '"$2"', 0],
  ['fails a store that restarts empty', '"$(mktemp -d "$2/XXXXXX")"', 1],
])('the target file of the README %s', async (_, dataDirectory, status) => {
  const program = path.join(ROOT, 'src/dev/acceptance/testdata/stores/file-store.mjs');
  const directory = createProject({
    'store.ts': readNamedCodeBlock('store.ts'),
    store: `#!/bin/sh\nexec '${process.execPath}' '${program}' "$1" ${dataDirectory}\n`,
  });
  const faults = '--nemesis kill --nemesis-interval 3s --fault-duration 500ms';
  const flags = `--target ./store.ts --workload rw-register --rate 200/s --duration 15s ${faults}`;
  const run = await gong(directory, [...flags.split(' '), '--seed', '1']);
  expect(run.status, run.stdout + run.stderr).toBe(status);
});

test.concurrent('a launch path is resolved relative to the target file, and the error names both directories', async () => {
  const planted = JSON.stringify(JSON.stringify(SLOW_STORE));
  const launching = (program: string): string =>
    EXAMPLE.replace(
      '  functions:',
      `launch: ({ clientPort }) => ({
        command: process.execPath, args: ['./${program}', String(clientPort), ${planted}],
      }),\n  functions:`,
    );
  const folder = createProject({
    'my-target.ts': launching('store.mjs'),
    'misspelt.ts': launching('stor.mjs'),
    'store.mjs': `import ${JSON.stringify(STORE)};`,
  });
  const elsewhere = createProject({});
  const run = (file: string) =>
    gong(elsewhere, ['--target', path.join(folder, file), '--nodes', '1', '--duration', '3s']);
  const found = await run('my-target.ts');
  expect(found.stdout, found.stderr).toContain('LINEARIZABLE');
  const { status, stderr } = await run('misspelt.ts');
  expect(status).toBe(64);
  for (const name of ['./stor.mjs', elsewhere, folder]) expect(stderr).toContain(name);
  // The error quotes the node's last output.
  expect(stderr).toMatch(/n1:\n[\s\S]*\| .*Cannot find module/);
});

test("an exec fault is recorded in the history, and the script's output in the cluster log", async () => {
  const script = '#!/bin/sh\necho "$@" >> calls\necho "cut $GONG_ENDPOINTS"\n';
  const directory = createProject({ 'my-target.ts': EXAMPLE, 'cut.sh': script });
  const { url } = await store();
  const options = '--nemesis exec:./cut.sh --nemesis-interval 1s --seed 5'.split(' ');
  const run = await gong(directory, ['--endpoints', url, ...RUN.with(3, '5s'), ...options]);
  expect(run.status, run.stderr).toBe(0);
  const calls = readFileSync(path.join(directory, 'calls'), 'utf8').split('\n').slice(0, -1);
  expect(calls[0]).toMatch(/^start \d+$/);
  expect(calls.slice(-2)).toEqual(['heal', 'heal']);
  const lines = (name: string): Record<string, unknown>[] =>
    readFileSync(path.join(directory, 'results/latest', name), 'utf8')
      .split('\n')
      .slice(0, -1)
      .map((line) => JSON.parse(line));
  const events = lines('history.jsonl').filter(({ process }) => process === 'nemesis');
  expect(events.slice(0, 2)).toMatchObject([
    { f: 'exec', value: { phase: 'start', shape: './cut.sh', seed: calls[0]?.slice(6) } },
    { f: 'exec', value: { phase: 'heal' } },
  ]);
  const [fault] = lines('cluster.jsonl').filter(({ type }) => type === 'fault');
  expect(fault).toMatchObject({
    kind: 'exec',
    outcome: 'injected',
    hook: [
      { words: calls[0]?.split(' '), code: 0, output: `cut ${url}\n` },
      { words: ['heal'], code: 0 },
    ],
  });
});

const SOURCE = {
  functions: `['read', 'write', 'cas']`,
  promises: `() => ({ consistency: 'linearizable' })`,
  probe: `async () => ({})`,
  connect: `() => ({ invoke: async () => ({ type: 'fail', error: 'no' }) })`,
};
const sourceWith = (change: Partial<typeof SOURCE>): string =>
  `export const target = { ${Object.entries({ ...SOURCE, ...change })
    .map(([name, value]) => `${name}: ${value}`)
    .join(', ')} };`;

// A faulty target file must cause a usage error, never an internal error or a violation.
test.each<[string, string, string]>([
  [
    'throws from a timer',
    sourceWith({
      connect: `() => { setTimeout(() => { throw new Error('planted'); }, 5); return { invoke: async () => ({ type: 'fail', error: 'no' }) }; }`,
    }),
    'GONG-E146',
  ],
  [
    'leaves a rejection unhandled',
    sourceWith({
      connect: `() => ({ async invoke() { void Promise.reject(new Error('planted')); return { type: 'info', error: 'x' }; } })`,
    }),
    'GONG-E146',
  ],
  [
    'calls process.exit',
    sourceWith({ connect: `() => ({ invoke: async () => process.exit(1) })` }),
    'GONG-E156',
  ],
  ['calls process.exit while loading', 'process.exit(1);', 'GONG-E156'],
  ['never finishes loading', 'await new Promise(() => {});', 'GONG-E141'],
  [
    'returns an invalid response',
    sourceWith({ connect: `() => ({ invoke: async () => 'ok' })` }),
    'GONG-E145',
  ],
  ['exports nothing', 'export {};', 'GONG-E142'],
])('a target that %s ends the run with 64', async (_, source, code) => {
  const directory = createProject({ 'my-target.ts': source });
  const run = await gong(directory, [...RUN, '--endpoints', 'http://127.0.0.1:1']);
  expect(run.stderr).toContain(code);
  expect(run.stderr).toContain('my-target.ts');
  expect(run.status).toBe(64);
});

test('a lost write is a violation even if the target declares weaker consistency', async () => {
  const weaker = EXAMPLE.replace(
    "{ consistency: 'linearizable' }",
    "{ consistency: 'weaker', note: 'reads come from a cache' }",
  );
  const directory = createProject({ 'my-target.ts': weaker });
  const { url } = await store({ loseEvery: 5 });
  // The run stops at the first violation, so the test does not depend on the machine's speed.
  const until = [...RUN.with(3, '100s'), '--stop-on-violation', '--verbose'];
  const run = await gong(directory, [...until, '--endpoints', url]);
  expect(run).toMatchObject({
    status: 1,
    stdout: expect.stringMatching(/reads come from a cache.*stale-read/),
    stderr: expect.stringContaining('reads come from a cache'),
  });
});
