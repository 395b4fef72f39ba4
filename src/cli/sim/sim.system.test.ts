import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import {
  existsSync,
  lstatSync,
  mkdtempDisposableSync,
  readFileSync,
  readdirSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect, test } from 'vitest';
import { IS_LONG_FORM } from '../../../checker/testing/runs.ts';
import { traceSeedInWorker } from '../../sim/search/testing/traced-on-thread.ts';
import { makeDefectOptions, readCorpus, runSeed } from '../../sim/search/index.ts';
import { SECOND } from '../../lib/duration.ts';
import { writeHistory } from '../../experiments/sim/failure.ts';

const ENTRY_POINT = resolve(import.meta.dirname, '../gong.mjs');

function gong(...args: readonly string[]) {
  const { status, stdout, stderr } = spawnSync(process.execPath, [ENTRY_POINT, ...args], {
    encoding: 'utf8',
  });
  return { status, stdout, stderr };
}

function sim(directory: string, ...args: readonly string[]) {
  return gong('sim', ...args, '--results-dir', directory);
}

/**
 * Runs `gong sim`, sends a signal once `when` returns true, and returns the output and exit status.
 */
async function runAndInterrupt(
  directory: string,
  args: readonly string[],
  { by, when }: { readonly by: NodeJS.Signals; readonly when: () => boolean },
) {
  const argv = [ENTRY_POINT, 'sim', ...args, '--results-dir', directory];
  const child = spawn(process.execPath, argv, { stdio: ['ignore', 'pipe', 'pipe'] });
  const output = { stdout: '', stderr: '' };
  child.stdout.on('data', (chunk) => (output.stdout += String(chunk)));
  child.stderr.on('data', (chunk) => (output.stderr += String(chunk)));
  const ended = once(child, 'close');
  while (!when() && child.exitCode === null) await new Promise((resolve) => setTimeout(resolve, 5));
  child.kill(by);
  const [status] = await ended;
  return { ...output, status };
}

test('gong sim exits with 1 on a planted bug and writes the schedule, shrunk schedule, trace and history', () => {
  using here = mkdtempDisposableSync(join(tmpdir(), 'gong-'));
  const args = ['--defect', 'acknowledge-before-fsync', '--sim-time', '20s'];
  const found = sim(here.path, '--seeds', '1..50', ...args, '--json');
  expect(found.status, found.stderr).toBe(1);
  const { failure } = JSON.parse(found.stdout);
  const { directory, shrunk, trace, history, again, violation } = failure;
  expect(readdirSync(directory)).toEqual(
    expect.arrayContaining(['schedule.json', 'shrunk.json', 'trace.txt', 'history.jsonl']),
  );
  expect(shrunk.after.events).toBeLessThan(shrunk.before.events);
  expect(readFileSync(trace, 'utf8')).toContain(`VIOLATION of ${violation.invariant}`);
  expect(history).toBe(join(directory, 'history.jsonl'));
  expect(again).toContain('--sim-time 20s');

  // A simulation is not stored as a run, so neither `latest` nor `gong ls` refers to it.
  expect(readdirSync(here.path)).toEqual(['sim']);
  expect(gong('ls', '--results-dir', here.path, '--json').stdout).toContain('"total":0');

  const replayed = sim(here.path, '--schedule', shrunk.file, ...args.slice(0, 2), '--no-shrink');
  expect(replayed.status, replayed.stderr).toBe(1);
  expect(replayed.stdout).toContain(`BROKEN  ${violation.invariant}`);

  // Without the planted bug, the same schedule passes.
  const clean = sim(here.path, '--schedule', shrunk.file, '--json');
  expect(JSON.parse(clean.stdout).failure).toBeNull();
});

test('the same seed writes a byte-identical trace and overwrites an existing file', () => {
  using here = mkdtempDisposableSync(join(tmpdir(), 'gong-'));
  const traced = (name: string): string => {
    const file = join(here.path, name);
    const run = sim(here.path, '--seed', '5', '--sim-time', '5s', '--trace', file);
    expect(run.status, run.stderr).toBe(0);
    expect(run.stdout).toContain('NOTHING BROKEN');
    return readFileSync(file, 'utf8');
  };
  const first = traced('a');
  expect(first).toMatch(/^gong-trace \d+ story /);
  expect(traced('a')).toBe(first);
  expect(traced('b')).toBe(first);
});

test('the correct node passes the corpus and a search, which prints its coverage', () => {
  using here = mkdtempDisposableSync(join(tmpdir(), 'gong-'));
  const run = sim(here.path, '--seeds', '1..3', '--sim-time', '5s', '--threads', '1');
  expect(run.status, run.stderr).toBe(0);
  expect(run.stdout).toMatch(/^3 seeds /);
  expect(run.stdout).toMatch(new RegExp(`corpus +${readCorpus().length} `));
  expect(run.stdout).toMatch(/coverage {2}\d+ of \d+ counters /);
  expect(run.stdout).toContain('NOTHING BROKEN');
  expect(readdirSync(here.path)).toEqual([]);
});

test.each(IS_LONG_FORM ? Array.from({ length: 20 }, (_, i) => String(i + 1)) : ['3'])(
  'seed %s has the same full trace in any process and on any thread',
  async (seed) => {
    using here = mkdtempDisposableSync(join(tmpdir(), 'gong-'));
    const flags = ['--seed', seed, '--sim-time', '20s', '--trace-level', 'full'];
    const traces = ['a', 'b'].map((name) => {
      const run = sim(here.path, ...flags, '--trace', join(here.path, name));
      expect(run.status, run.stderr).toBe(0);
      return readFileSync(join(here.path, name), 'utf8');
    });
    const onThreads = [1, 2].map(() => traceSeedInWorker(seed, { simTimeNs: 20 * SECOND }));
    expect(new Set([...traces, ...(await Promise.all(onThreads))]).size).toBe(1);
    expect(traces[0]?.length).toBeGreaterThan(10_000);
  },
);

/** Runs a search, checks its exit code, and returns its JSON result. */
function search(flags: string, exit: number) {
  using here = mkdtempDisposableSync(join(tmpdir(), 'gong-'));
  const run = sim(here.path, ...flags.split(' '), '--no-corpus', '--json');
  expect(run.status, run.stderr).toBe(exit);
  return JSON.parse(run.stdout);
}

test('a search has the same result on one thread and on two', () => {
  const flags = `--seeds 1..${IS_LONG_FORM ? 12 : 4} --sim-time 20s`;
  const { digest, coverage, events } = search(`${flags} --threads 1`, 0);
  expect(digest).toMatch(/^[0-9a-f]{16,}$/);
  expect(search(`${flags} --threads 2`, 0)).toMatchObject({ digest, coverage, events });
});

/** The coverage counters that each feature of Raft must reach. */
const COUNTERS_BY_FEATURE = {
  membership: ['joint-committed', 'learner-caught-up', 'leader-removed-itself'],
  snapshots: ['snapshot-taken', 'snapshot-installed', 'segment-removed'],
  transfers: ['transfer-completed', 'transfer-aborted'],
  leases: ['lease-read-served', 'lease-lapsed-fell-back', 'follower-read-served'],
  sessions: ['session-opened', 'session-expired', 'session-retry-answered'],
} as const;

test.each(
  IS_LONG_FORM
    ? [
        { seeds: 500, flags: '--sim-time 120s --nodes 5' },
        { seeds: 1000, flags: '--sim-time 120s' },
      ]
    : [{ seeds: 12, flags: '--sim-time 30s --nodes 5' }],
)(
  '$seeds seeds violate no invariant, and report the coverage of each feature',
  ({ seeds, flags }) => {
    const found = search(`--seeds 1..${seeds} ${flags}`, 0);
    // Only the long form reaches every counter.
    expect(found).toMatchObject({
      seeds,
      failure: null,
      undecided: 0,
      ...(IS_LONG_FORM && { neverMet: [] }),
    });
    expect(Object.keys(found.coverage).length).toBeGreaterThanOrEqual(40);
    for (const name of Object.values(COUNTERS_BY_FEATURE).flat())
      expect(found.coverage[name], name).toBeGreaterThanOrEqual(IS_LONG_FORM ? 1 : 0);
  },
);

test('leases fail if clocks drift beyond their bound', () => {
  // The short form omits the first seeds, which pass.
  const { failure } = search(
    `--seeds ${IS_LONG_FORM ? 1 : 6}..1000 --drift-beyond-bound --no-shrink`,
    1,
  );
  expect(failure.violation.invariant).toBeOneOf([
    'lease-exclusive',
    'read-reflects-acknowledged',
    'linearizability',
  ]);
});

test('gong sim exits with 64 on invalid flags before it runs anything', () => {
  using here = mkdtempDisposableSync(join(tmpdir(), 'gong-'));
  const run = sim(here.path, '--seeds', '1..3', '--trace', 'x');
  expect([run.status, run.stdout]).toEqual([64, '']);
  expect(run.stderr).toMatch(/^GONG-E194 .*\n {2}why .*\n {2}fix /);
});

test('gong check gives the same verdict as the simulator on a simulated history', async () => {
  using here = mkdtempDisposableSync(join(tmpdir(), 'gong-'));
  const { history, verdict } = await runSeed(
    '183',
    { simTimeNs: 10 * SECOND },
    { ...makeDefectOptions('stale-leader-read'), checksHistoryOnly: true },
  );
  const file = join(here.path, 'history.jsonl');
  await writeHistory(file, history);
  const { status, stdout, stderr } = gong('check', file, '--json');
  expect(status, stderr).toBe(1);
  expect(verdict?.valid).toBe(false);
  expect(stdout).toContain(JSON.stringify(verdict?.illegal?.sentence));
});

test.each<[NodeJS.Signals, number]>([
  ['SIGINT', 130],
  ['SIGTERM', 143],
])(
  '%s stops a long simulation immediately with exit code %i and a JSON result',
  async (by, code) => {
    using here = mkdtempDisposableSync(join(tmpdir(), 'gong-'));
    const trace = join(here.path, 'trace.txt');
    const args = ['--seed', '5', '--sim-time', '1h', '--trace', trace, '--json'];
    const run = await runAndInterrupt(here.path, args, { by, when: () => existsSync(trace) });
    expect(run.status, run.stderr).toBe(code);
    expect(JSON.parse(run.stdout)).toMatchObject({ seed: '5', interrupted: true, failure: null });
    expect(run.stderr).toContain('interrupted');
    expect(readdirSync(here.path)).toEqual(['trace.txt']);
  },
);

test('a signal during shrinking still reports the failure and writes its trace', async () => {
  using here = mkdtempDisposableSync(join(tmpdir(), 'gong-'));
  const sims = join(here.path, 'sim');
  const hasStarted = (): boolean =>
    existsSync(sims) &&
    readdirSync(sims).some((name) => existsSync(join(sims, name, 'schedule.json')));
  const args = [
    '--seed',
    '35',
    '--sim-time',
    '20s',
    '--defect',
    'truncate-on-old-append',
    '--json',
  ];
  const run = await runAndInterrupt(here.path, args, { by: 'SIGINT', when: hasStarted });
  expect(run.status, run.stderr).toBe(1);
  const { failure } = JSON.parse(run.stdout);
  expect(readFileSync(failure.trace, 'utf8')).toContain(
    `VIOLATION of ${failure.violation.invariant}`,
  );
  expect(failure.shrunk === null || failure.shrunk.tried < 1000).toBe(true);
});

test('--trace writes through a symlink instead of replacing it', () => {
  using here = mkdtempDisposableSync(join(tmpdir(), 'gong-'));
  const [file, link] = [join(here.path, 'file'), join(here.path, 'link')];
  writeFileSync(file, 'old');
  symlinkSync(file, link);
  const run = sim(here.path, '--seed', '5', '--sim-time', '2s', '--trace', link);
  expect(run.status, run.stderr).toBe(0);
  expect(lstatSync(link).isSymbolicLink()).toBe(true);
  expect(readFileSync(file, 'utf8')).toMatch(/^gong-trace /);
});

test('gong sim reports a failure and exits with 1 even if the results directory is not writable', () => {
  using here = mkdtempDisposableSync(join(tmpdir(), 'gong-'));
  const file = join(here.path, 'file');
  writeFileSync(file, '');
  const args = ['--seed', '6', '--sim-time', '20s', '--defect', 'vote-twice'];
  const run = sim(join(file, 'x'), ...args);
  expect(run.status, run.stderr).toBe(1);
  expect(run.stdout).toContain('BROKEN  vote-kept');
  expect(run.stdout).toContain(`npx gong sim ${args.join(' ')}`);
  expect(run.stderr).toContain('GONG-E041');
  const { failure } = JSON.parse(sim(join(file, 'x'), ...args, '--json').stdout);
  expect(failure).toMatchObject({ seed: '6', directory: null, trace: null, shrunk: null });
});

test.runIf(existsSync('/dev/full'))(
  "gong sim exits with 75 if the trace file's disk is full",
  () => {
    using here = mkdtempDisposableSync(join(tmpdir(), 'gong-'));
    const run = sim(here.path, '--seed', '5', '--sim-time', '5s', '--trace', '/dev/full');
    expect(run.status, run.stderr).toBe(75);
    expect(run.stderr).toMatch(/^GONG-E041 .*\/dev\/full/);
  },
);
