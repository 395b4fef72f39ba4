import { readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, test } from 'vitest';
import { SECOND } from '../../lib/duration.ts';
import { nodeId } from '../../raft/core/types.ts';
import { TraceWriter } from '../trace/trace.ts';
import { digestRun, drawScenario, runSeed } from './index.ts';
import { scenarioNodeNames } from './scenario.ts';
import { traceSeedInWorker } from './testing/traced-on-thread.ts';

const ROOT = resolve(import.meta.dirname, '../../..');

/** The directories whose code runs inside a simulation. */
const SIMULATED = [
  'src/sim',
  'src/sim/search',
  'src/raft/core',
  'src/raft/kv',
  'src/raft/driver',
  'src/raft/defects',
  'src/harness/interpreter',
  'workloads/generator',
  'src/lib',
  'workloads',
  'nemesis',
];

/** The paths that manage threads, files and wall-clock budgets outside the simulation. */
const SHELL = [
  'src/lib/apt/',
  'src/lib/directories.ts',
  'src/lib/log-tail.ts',
  'src/lib/modules/',
  'src/lib/processes/',
  'src/lib/threads/',
  'src/sim/search/corpus.ts',
  'src/sim/search/search.ts',
  'src/sim/search/pool.ts',
  'src/sim/search/pool-thread.ts',
  'src/sim/search/run-seed.ts',
  'src/sim/search/scenario-file.ts',
];

const BANS: readonly { readonly pattern: RegExp; readonly why: string }[] = [
  { pattern: /\bDate\b\s*[.(]|\bnew Date\b/, why: 'reads the wall clock' },
  { pattern: /\bperformance\b|\bhrtime\b|\bcpuUsage\b|CpuUsage\b/, why: 'reads a clock' },
  { pattern: /\bMath\.random\b|\brandomUUID\b|\bcrypto\b/, why: 'draws global randomness' },
  {
    pattern: /\bset(Timeout|Interval|Immediate)\b|\bnextTick\b|\bAbortSignal\.timeout\b/,
    why: 'starts a real timer',
  },
  { pattern: /from 'node:|import\('node:|\bprocess\./, why: 'accesses the host' },
  {
    pattern: /\bfor\s*\(\s*(const|let|var)\s+\w+\s+in\b/,
    why: 'iterates over property names',
  },
  {
    pattern: /\bWeak(Ref|Map|Set)\b|\bFinalizationRegistry\b/,
    why: 'may observe garbage collection',
  },
  { pattern: /\bPromise\.any\b/, why: 'depends on timing' },
  { pattern: /\blocaleCompare\b|\btoLocale\w+\b|\bIntl\b/, why: 'depends on the locale' },
  { pattern: /\b(SharedArrayBuffer|Atomics|Worker)\b/, why: 'shares state with other threads' },
  { pattern: /\bhash(Code)?Of\(this\)|\bSymbol\(\)/, why: 'depends on object identity' },
];

/** These files race only simulated promises, whose order is deterministic. */
const RACES = new Set(['src/harness/interpreter/interpreter.ts']);

function findNondeterminism(path: string, source: string): string[] {
  const code = source.replaceAll(/\/\*[\s\S]*?\*\/|\/\/.*$/gm, '');
  const found = BANS.filter(({ pattern }) => pattern.test(code)).map(({ why }) => `${path} ${why}`);
  if (/\bPromise\.race\b/.test(code) && !RACES.has(path)) found.push(`${path} has a race`);
  return found;
}

const files = SIMULATED.flatMap((directory) =>
  readdirSync(join(ROOT, directory), { recursive: true, encoding: 'utf8' })
    .filter(
      (file) =>
        file.endsWith('.ts') && !/\.test\.ts$|(^|\/)(testing|testdata|process)\//.test(file),
    )
    .map((file) => `${directory}/${file}`),
).filter((file) => !SHELL.some((path) => file.startsWith(path)));

test('no code inside a simulation uses real clocks, global randomness, the host or an unstable order', () => {
  const found = files.flatMap((file) =>
    findNondeterminism(file, readFileSync(join(ROOT, file), 'utf8')),
  );
  expect(found).toEqual([]);
  expect(files.length).toBeGreaterThan(100);
});

test.each<[string, string]>([
  ['the wall clock', 'const t = new Date();'],
  ['a monotonic clock', 'const t = performance.now();'],
  ['global randomness', 'const r = Math.random();'],
  ['a timer', 'setImmediate(next);'],
  ['a time limit', 'AbortSignal.timeout(5)'],
  ['files', "import fs from 'node:fs';"],
  ['property names', 'for (const key in record) use(key);'],
  ['the garbage collector', 'new WeakRef(node)'],
  ['a race', 'await Promise.race([a, b]);'],
  ['the locale', 'names.sort((a, b) => a.localeCompare(b))'],
])('the determinism scan flags code that uses %s', (_, source) => {
  expect(findNondeterminism('src/sim/x.ts', source)).toHaveLength(1);
  expect(findNondeterminism('src/sim/x.ts', `// ${source}`)).toEqual([]);
});

test('a seed produces the same events and trace regardless of the order in which seeds run', async () => {
  const constraints = { simTimeNs: 4 * SECOND };
  const seeds = ['11', '12'];
  const runs = [];
  for (const seed of [...seeds, ...seeds.toReversed()]) {
    const trace: string[] = [];
    const { history, events, simulatedNs, violation, coverage } = await runSeed(seed, constraints, {
      observe: (sim) => [
        new TraceWriter({
          nodes: scenarioNodeNames(drawScenario(seed, constraints)).map(nodeId),
          level: 'full',
          now: () => sim.now(),
          sink: (line) => void trace.push(line),
        }),
      ],
    });
    const digest = digestRun(history, events);
    expect(trace.length).toBeGreaterThan(100);
    runs.push({ seed, digest, events, simulatedNs, violation, coverage, trace });
  }
  expect(runs.toReversed()).toEqual(runs);
  expect(new Set(runs.map(({ digest }) => digest)).size).toBe(seeds.length);
});

const TRACED = { seed: '5', constraints: { simTimeNs: 8 * SECOND } };

async function traceOf(yieldToEventLoop?: () => Promise<void>): Promise<string> {
  const lines: string[] = [];
  const traces: TraceWriter[] = [];
  const { violation } = await runSeed(TRACED.seed, TRACED.constraints, {
    yieldToEventLoop,
    observe: (sim) => {
      const nodes = scenarioNodeNames(drawScenario(TRACED.seed, TRACED.constraints)).map(nodeId);
      const sink = (line: string): void => void lines.push(line);
      traces.push(new TraceWriter({ nodes, level: 'full', now: () => sim.now(), sink }));
      return traces;
    },
  });
  for (const trace of traces) trace.writeFinalLine(violation);
  return lines.map((line) => `${line}\n`).join('');
}

test('yielding to the event loop does not change a run', async () => {
  let yields = 0;
  const withYields = await traceOf(async () => {
    yields += 1;
    await new Promise((resolve) => setTimeout(resolve, 0));
  });
  expect(yields).toBeGreaterThan(1);
  expect(withYields).toBe(await traceOf());
});

test('a run aborts when its yield callback throws', async () => {
  const reason = new Error('enough');
  await expect(traceOf(() => Promise.reject(reason))).rejects.toBe(reason);
});

test('a seed produces the same trace on worker threads as on the main thread', async () => {
  const here = await traceOf();
  expect(here.length).toBeGreaterThan(100_000);
  const { seed, constraints } = TRACED;
  const there = await Promise.all([1, 2].map(() => traceSeedInWorker(seed, constraints)));
  expect(there.map((trace) => trace === here)).toEqual([true, true]);
});
