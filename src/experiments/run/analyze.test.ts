import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { buildSequentialHistory } from '../../analysis/anomalies/testing/steps.ts';
import { judgeFile } from '../../analysis/judge/index.ts';
import { runWithCapturedOutput } from '../../dev/testing/captured.ts';
import { openRecordedRun } from '../../dev/testing/recorded-runs.ts';
import type { UncheckedRunResult } from '../../harness/run-options.ts';
import { systemClock } from '../../harness/system-clock.ts';
import { DEFAULT_RUN_FLAGS, type RunFlags } from '../../lib/options/values.ts';
import { readRunRecord } from '../../report/index.ts';
import { createSampleRunDirectory } from '../../report/testing/sample-run.ts';
import { type Manifest, readManifest, writeManifest } from '../../results/manifest.ts';
import type { RunPaths } from '../../results/paths.ts';
import { SCRIPTED_BENCH_ARGS, scriptRepetitions } from '../bench/testing/scripted-repetitions.ts';
import { analyzeRun } from './analyze.ts';
import { performRun } from './run.ts';
import { planSoleWorkload } from '../../plan/run-plan.ts';
import { SILENT_VIEW } from './view.ts';

/** Analyzes the files of a directory as if a run had just recorded them. */
async function analyze(
  paths: RunPaths,
  given: Partial<RunFlags>,
  end: Partial<UncheckedRunResult> = {},
) {
  const flags = { ...DEFAULT_RUN_FLAGS, ...given };
  const plan = await planSoleWorkload(flags);
  const { statistics, manifest } = await readRunRecord(paths.root);
  const { verdict } = await judgeFile(paths.history, { model: manifest?.model ?? '' });
  const result = { statistics, isComplete: true, ...end } as UncheckedRunResult;
  const lists = { exits: [], findings: [], errors: [], notes: [], omittedRequests: [] };
  const recorded = { plan, result, ...lists, checker: { verdict: async () => verdict } };
  const context = {
    plan,
    paths: { ...paths, discard: async () => {} },
    control: { signal: new AbortController().signal, onEvent() {} },
    hooks: {},
    view: SILENT_VIEW,
    clock: systemClock(),
  };
  return analyzeRun({ ...recorded, [Symbol.asyncDispose]: async () => {} }, context, {
    honorsPromise: flags.allowDocumented === true,
  });
}

async function changeManifest({ manifest }: RunPaths, change: Partial<Manifest>): Promise<void> {
  await writeManifest(manifest, { ...(await readManifest(manifest)), ...change });
}

test.each([
  [null, false, 'cas-register'],
  [1, true, 'lagging-register'],
])('lagging reads that end at %s after one increment are valid: %s', async (last, valid, model) => {
  using run = await createSampleRunDirectory();
  const { paths } = run;
  const reads = [null, null, null, null, last].map((output) => ({ f: 'read', output }));
  const { events, finalReadsNs: time } = buildSequentialHistory([
    { f: 'cas', input: [null, 1] },
    'final',
    ...reads,
  ]);
  writeFileSync(paths.history, events.map((event) => `${JSON.stringify(event)}\n`).join(''));
  writeFileSync(
    paths.cluster,
    `${JSON.stringify({ time, type: 'stage', stage: 'final-reads' })}\n`,
  );
  await changeManifest(paths, { model: 'lagging-register' });
  const { results } = await analyze(paths, { workload: 'staleness', readMode: 'stale' });
  expect(results.verdict).toMatchObject({ valid, model });
  expect(await readManifest(paths.manifest)).toMatchObject({ model });
});

test('the statistics of a staleness run count every read of the history', async () => {
  using run = await createSampleRunDirectory({ isStale: true });
  const reads = readFileSync(run.paths.history, 'utf8')
    .split('\n')
    .filter((line) => line.includes('"type":"ok"') && line.includes('"f":"read"'));
  const { results } = await analyze(run.paths, { workload: 'staleness' });
  expect(results.statistics?.staleReads?.rows[0]?.reads).toBe(reads.length);
  const stored = JSON.parse(readFileSync(run.paths.stats, 'utf8'));
  expect(stored.staleReads).toEqual(results.statistics?.staleReads);
});

test('every threshold of a complete run is evaluated and stored, and none of a partial run', async () => {
  using run = await createSampleRunDirectory();
  const threshold = ['ok > 10%', 'p50(write) < 1ns', 'staleness(max) < 1s'];
  const partial = await analyze(run.paths, { threshold }, { isComplete: false });
  expect([partial.exit, partial.results.statistics?.thresholds]).toEqual([0, []]);
  const { exit, results } = await analyze(run.paths, { threshold });
  const { thresholds = [] } = results.statistics ?? {};
  expect([exit, ...thresholds.map(({ kept }) => kept)]).toEqual([3, true, false, true]);
  expect(thresholds.every(({ value }) => value !== null)).toBe(true);
  expect(JSON.parse(readFileSync(run.paths.stats, 'utf8')).thresholds).toEqual(thresholds);
});

test.each([
  ['raft', true],
  ['redis', false],
])('the usual cause of a violation on %s cites Raft: %s', async (target, citesRaft) => {
  using run = await openRecordedRun('stale-leader-read');
  const { diagnoses } = (await analyze(run.paths, { target })).results.outcome;
  expect(diagnoses?.[0]?.typicalCause?.includes('Raft')).toBe(citesRaft);
});

test('run, bench and report give one history the same diagnoses', async () => {
  using run = await createSampleRunDirectory({ isStale: true });
  const { paths } = run;
  await changeManifest(paths, { config: {} });
  const ofReport = (await readRunRecord(paths.root)).outcome?.diagnoses;
  expect(ofReport).toHaveLength(1);
  expect((await analyze(paths, {})).results.outcome.diagnoses).toEqual(ofReport);
  const results = `${paths.root}/results`;
  const bench = await runWithCapturedOutput(
    [...SCRIPTED_BENCH_ARGS, '--results-dir', results],
    performRun,
    {
      executeRepetition(context, measured) {
        cpSync(paths.cluster, context.paths.cluster);
        return scriptRepetitions(['violation'])(context, measured);
      },
    },
  );
  expect(bench.stdout, bench.stderr).toContain(`${ofReport?.[0]?.title}: `);
  const stored = readFileSync(`${results}/latest/cluster.jsonl`, 'utf8').trimEnd().split('\n');
  expect(JSON.parse(stored.at(-1) ?? '').diagnoses).toEqual(ofReport);
});
