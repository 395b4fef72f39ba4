import { cpSync, mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { measureRunStaleness } from '../../../analysis/staleness/files/run-staleness.ts';
import { defined } from '../../../lib/assert.ts';
import { EXIT, type ExitCode } from '../../../lib/exit-codes.ts';
import { createSampleRunDirectory, SAMPLE_MANIFEST } from '../../../report/testing/sample-run.ts';
import type { Manifest } from '../../../results/manifest.ts';
import { runPaths } from '../../../results/paths.ts';
import { EMPTY_COUNTS, makeMeasurement } from '../../bench/load/testing/figures.ts';
import { sampleBench } from '../../bench/testing/sample-bench.ts';
import type { HuntResult } from '../../hunt/result.ts';
import { createHuntDirectory, saveHunt } from '../../hunt/save.ts';
import { NightlyLog } from '../../nightly/log.ts';
import type { LoggedRun } from '../../nightly/log-line.ts';
import { summarizeNightlyRun } from '../../nightly/result.ts';
import { saveNightlyReports } from '../../nightly/save.ts';
import { type StoredStaleReport, toMeasuredHistory } from '../../stale/stored.ts';

/** Text that creates an element if a page does not escape it. */
export const MARKUP = '"></script><img src=x>';

export const RELEASED_RESULTS: string = path.resolve(
  import.meta.dirname,
  '../../../dev/acceptance/testdata/released/5246978',
);

export function writeFiles(directory: string, files: Readonly<Record<string, unknown>>): string {
  mkdirSync(directory, { recursive: true });
  for (const [name, content] of Object.entries(files)) {
    const text = typeof content === 'string' ? content : JSON.stringify(content);
    writeFileSync(path.join(directory, name), text);
  }
  return directory;
}

export interface SampleBenchmark {
  readonly commit: string | null;
  /** The throughput of each repetition. */
  readonly rates: readonly number[];
  readonly loadVersion?: number;
  readonly latencyNs?: number;
  readonly askedPerSecond?: number;
  readonly exit?: ExitCode;
  readonly manifest?: Partial<Manifest>;
}

/** Stores benchmarks that ran on consecutive days, and returns their directories. */
export function writeBenchmarks(results: string, all: readonly SampleBenchmark[]): string[] {
  return all.map((one, i) => {
    const { commit, rates, latencyNs = 1e6, askedPerSecond = null, exit = EXIT.pass } = one;
    const step = { ...EMPTY_COUNTS, p50Ns: 1, p99Ns: 1, maxNs: 1, histogram: '' };
    const steps = [{ ...step, atMs: 0, durationMs: 500 }];
    const series = { startMs: Date.UTC(2026, 10, 10 + i), stepMs: 500, steps };
    const figures = rates.map((perSecond, n) =>
      makeMeasurement(
        { perSecond, askedPerSecond, series, repetition: n + 1 },
        latencyNs * (1 + n / 100),
      ),
    );
    return writeFiles(path.join(results, 'bench', `202611${10 + i}T000000Z-1`), {
      'manifest.json': { ...SAMPLE_MANIFEST, ...one.manifest },
      'bench.json': {
        ...sampleBench([]),
        summary: undefined,
        figures,
        commit,
        exit,
        loadVersion: one.loadVersion,
      },
    });
  });
}

/** Stores a nightly run on a day of December, and returns its directory. */
export async function writeNight(
  results: string,
  day: number,
  runs: readonly (Partial<LoggedRun> & Pick<LoggedRun, 'cell'>)[],
): Promise<string> {
  const [night, at] = [`202612${day}T020000Z-nightly`, `2026-12-${day}T02:00:00.000Z`];
  const folder = writeFiles(path.join(results, 'nights', night), {});
  const log = new NightlyLog(path.join(results, 'nights', 'log.jsonl'));
  const mark = { type: 'begin', night, suite: 'nightly', shard: '1/1', at } as const;
  log.add(mark);
  for (const [i, run] of runs.entries()) {
    const coverage = { faults: { kill: 2, partition: i }, states: ['a', `${i}`] };
    const known = { night, at, seed: `${i}`, seconds: 20, exit: 0, version: 'v', ...coverage };
    log.add({ type: 'run', purpose: 'search', ...known, ...run });
  }
  const cells = [...new Set(runs.map(({ cell }) => cell))];
  const again = { command: `npx gong run ${MARKUP}`, how: 'without faults', failed: 3, runs: 4 };
  const result = summarizeNightlyRun(log, {
    mark,
    shard: { index: 1, count: 1 },
    cells,
    combinations: cells,
    leftOut: [],
    problems: [],
    repeats: new Map(runs.map(({ finding = '' }) => [finding, again])),
  });
  await saveNightlyReports(folder, result, log);
  return folder;
}

/** Stores a hunt whose second trial failed if `failedRun` is given, and returns its directory. */
export async function writeHunt(
  results: string,
  day: number,
  failedRun?: string,
  change: Partial<HuntResult> = {},
): Promise<string> {
  const exit = failedRun === undefined ? EXIT.pass : EXIT.violation;
  const trial = { endedNs: 5e9, faults: { kill: 2 }, newStates: 3 };
  const finding = { name: MARKUP, sentence: MARKUP, command: MARKUP, exit, trial: 2, foundNs: 9e9 };
  const replay = { replayFile: 'replay.json', trialFaults: 2, faults: 1, reproduction: null };
  const result: HuntResult = {
    schema: 1,
    exit,
    meaning: exit === EXIT.pass ? 'pass' : 'violation',
    startedAt: `2026-12-${day}T09:00:00.000Z`,
    seed: '1',
    target: 'raft',
    plantedBug: null,
    searchNs: 1e10,
    trials: { passed: 2 - exit, failed: exit, inconclusive: 0 },
    trialLog: [
      { ...trial, number: 1, load: 'kv/lease', exit: EXIT.pass },
      { ...trial, number: 2, load: 'register/lease', exit },
    ],
    failoverNs: null,
    states: 6,
    workloads: {},
    faults: {},
    findings: failedRun === undefined ? [] : [{ ...finding, ...replay, directory: failedRun }],
    warning: null,
    reasons: [],
    excused: [],
    lastProblem: null,
    ...change,
  };
  return path.dirname(await saveHunt(result, await createHuntDirectory(result, results)));
}

/** Stores one or more results of every kind. Each kind has `MARKUP` in a text of the user. */
export async function writeSampleResults(results: string): Promise<void> {
  for (const kind of ['compare', 'sweep'])
    cpSync(path.join(RELEASED_RESULTS, 'results', kind), path.join(results, kind), {
      recursive: true,
    });
  const run = path.join(results, 'nightly', '20261221T020000Z-7');
  using sample = await createSampleRunDirectory({ isStale: true, key: MARKUP });
  cpSync(sample.paths.root, run, { recursive: true });
  writeFiles(run, { 'summary.md': 'a stale read', 'run.log': 'a log' });
  const failed = { exit: 1, finding: MARKUP, sentence: MARKUP, directory: run };
  await writeNight(results, 20, [{ cell: 'raft kv kill' }, { cell: MARKUP }]);
  await writeNight(results, 21, [{ cell: 'raft kv kill' }, { cell: MARKUP, ...failed }]);
  await writeHunt(results, 20);
  await writeHunt(results, 21, run);
  writeBenchmarks(results, [
    { commit: 'a1b2c3d4e5', rates: [1000, 1010, 1020] },
    { commit: MARKUP, rates: [990] },
    { commit: 'f6e5d4c3b2', rates: [700, 710, 720] },
  ]);
  writeFiles(path.join(results, 'sim', '20261221T030000Z-3'), {
    'trace.txt': 'VIOLATION of read-confirmed (Raft §8):\n',
  });
  writeFiles(path.join(results, 'stale-reads', '20261221T040000Z-4'), {
    'stale.json': await buildStaleReport(run),
  });
}

async function buildStaleReport(run: string): Promise<StoredStaleReport> {
  const measured = await measureRunStaleness(runPaths(run), SAMPLE_MANIFEST);
  const history = toMeasuredHistory(defined(measured, 'the sample has registers'), run);
  const curvesOf = (stale: number) =>
    [null, 'n1', MARKUP].map((node) => ({
      node,
      bins: [1, 2, 3].map((n) => ({
        fromNs: 10 ** (n + 4),
        toNs: 2 * 10 ** (n + 4),
        reads: 90,
        stale: stale / n,
      })),
    }));
  return {
    schema: 1,
    startedAt: '2026-12-21T04:00:00.000Z',
    exit: 0,
    subject: MARKUP,
    summary: MARKUP,
    notes: [MARKUP],
    comparison: [
      ['read mode', 'stale reads'],
      ['lease', '0 %'],
      ['stale', '40.7 %'],
    ],
    histories: [
      { ...history, readMode: 'lease', timeSinceWrite: curvesOf(0) },
      { ...history, readMode: 'stale', timeSinceWrite: curvesOf(60) },
    ],
  };
}
