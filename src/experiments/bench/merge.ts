import { existsSync, realpathSync } from 'node:fs';
import { mergeDurability } from '../outcome/durability.ts';
import { cp, readFile, writeFile } from 'node:fs/promises';
import { isDeepStrictEqual } from 'node:util';
import { sumCounts } from '../../analysis/statistics/operation-counts.ts';
import { defined } from '../../lib/assert.ts';
import { EXIT, worstExit } from '../../lib/exit-codes.ts';
import { usageError, explainError } from '../../lib/failure-message.ts';
import { escapeToOneLine } from '../../lib/one-line.ts';
import { UserError } from '../../lib/user-error.ts';
import { exitCodeName, readRunRecord, type LoadedRunDirectory } from '../../report/index.ts';
import { toRunError } from '../../report/text/print-failure.ts';
import { findShards } from '../../results/find-shards.ts';
import { appendKeyLocation } from '../../results/key-locations.ts';
import { type Manifest, readManifest, updateManifest } from '../../results/manifest.ts';
import { runPaths, type RunPaths } from '../../results/paths.ts';
import { BENCH_SUITE_NAME, createRunDir } from '../../results/run-dir.ts';
import { makeFileWriteError } from '../../results/write-error.ts';
import { errorReason, isRetryableExit, decideOutcome } from '../outcome/outcome.ts';
import { sendErrors } from '../run/publish.ts';
import { addShardMeasurements } from './add-shards.ts';
import { type BenchJson, type BenchShard, readBenchJson } from './document.ts';
import { checkErrorRate } from './error-rate.ts';
import { sumWrongReads } from './load/read-verifier.ts';
import { reportBench } from './report.ts';
import { listSubjectsOfFigures, parseBenchThresholds } from './thresholds.ts';
import {
  type ExperimentControl,
  type ExperimentResult,
  type MergeFlags,
  sendResult,
} from '../control.ts';
import { outcomeMarkdown, outcomeText } from '../outcome/render.ts';
import { publishResult } from '../outcome/publish.ts';

interface StoredShard extends BenchShard {
  readonly directory: string;
  readonly json: BenchJson;
  readonly manifest: Manifest;
}

/** The settings of the manifest that define the load and its schedule. */
const SHARED_SETTINGS = [
  'operations',
  'connections',
  'duration',
  'warmup',
  'rate',
  'keys',
  'distribution',
  'valueBytes',
  'valueSizes',
  'scanLengths',
  'insertOrder',
  'allNodes',
  'loadVersion',
  'ownLoad',
  'readMode',
];
/** `gong merge` writes these files anew. */
const DERIVED_FILE_PATTERN =
  /\/(?:histograms|bench\.(?:json|html)|report\.html|junit\.xml|summary\.md|cluster\.jsonl)$/;

/** Returns the directory if it has a benchmark, or else the benchmarks below it. */
export function findBenchmarks(directory: string): readonly string[] {
  return findShards(directory, (one) => existsSync(runPaths(one).benchJson));
}

/**
 * Implements `gong merge` for benchmarks. The files of a run in the result are those of the shard
 * with the worst exit code, since the histories of different machines cannot be combined.
 *
 * @returns the worst exit code of the shards and of their sum; at least 75 if a shard is missing
 * @throws UserError (`usage`) unless the directories have the shards of one benchmark
 */
export async function mergeBenchShards(
  directories: readonly string[],
  flags: MergeFlags,
  control: ExperimentControl,
): Promise<ExperimentResult> {
  const shards = await readShards(directories);
  const first = defined(shards[0], 'a directory without shards was accepted');
  requireOneBenchmark(first, shards);
  if (flags.force !== true) requireOneCluster(first, shards);
  const finished = shards.filter(({ json }) => !json.interrupted);
  const runs = shards.map(({ index, json: { exit, reasons, excused, durability }, directory }) => ({
    subject: `shard ${index}`,
    exit: isRetryableExit(exit) ? EXIT.infrastructure : exit,
    why: reasons?.[0]?.text,
    excused: excused?.flatMap(({ anomalies }) => anomalies),
    durability: mergeDurability(durability ?? []),
    directory,
  }));
  const exits = runs.map(({ exit }) => exit);
  const deciding = shards.filter((_, i) => exits[i] === worstExit(exits));
  const worst = deciding.find(({ json }) => json.verdict?.valid === false) ?? deciding[0] ?? first;
  const record = await readRunRecord(worst.directory);
  let paths: RunPaths;
  try {
    paths = await copyDecidingShard(worst, record, shards, flags.resultsDir);
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    // A directory that cannot be written must not hide the violation of a shard.
    control.onEvent({ type: 'error', error });
    const outcome = decideOutcome(runs, [errorReason(error)]);
    const markdown = (): string => outcomeMarkdown('the merged benchmark was not saved', outcome);
    await publishResult(control, { outcome, markdown, isSavingOptional: true });
    const json = { schema: 1, ...outcome, error: explainError(error) };
    sendResult(control, json, outcomeText(outcome));
    return { exit: outcome.exit, json };
  }
  const errors = finished.length < first.count ? [missingShardsError(first.count, finished)] : [];
  sendErrors(errors, { paths, control });
  const all = shards.map(({ json }) => json);
  const { figures, excluded, gateFailures, notes } = addShardMeasurements(
    all.map((one) => one.figures),
  );
  const { maxErrorRate } = first.json;
  const tooManyErrors = checkErrorRate(
    { figures, knees: [] },
    { maxErrorRate, isKneeSearch: false },
  );
  const completed = all.reduce((sum, { verdict }) => sum + (verdict?.completed ?? 0), 0);
  const { outcome } = record;
  const texts = new Set(shards.flatMap(({ thresholds }) => thresholds));
  return reportBench({
    paths,
    flags,
    control,
    runs,
    problems: errors.map(errorReason),
    shards: shards.map(({ index, json }) => ({ index, figures: json.figures })),
    footprints: shards.map(({ manifest }) => manifest.footprint),
    time: record.statistics?.endNs ?? 0,
    facts: {
      ...record,
      outcome: outcome && {
        ...outcome,
        interrupted: false,
        errors: [...outcome.errors, ...errors.map(toRunError)],
      },
    },
    gateFailures: [...gateFailures, ...(tooManyErrors === undefined ? [] : [tooManyErrors])].filter(
      ({ gate }) => record.gateFailures.every((known) => known.gate !== gate),
    ),
    thresholds: parseBenchThresholds(
      [...texts],
      [
        ...(first.manifest.config['operations'] as string[]),
        ...shards.flatMap(({ json }) => listSubjectsOfFigures(json.figures)),
      ],
    ),
    notes: [
      `This verdict is that of shard ${worst.index}.`,
      ...shards.map(
        ({ index, json, directory }) =>
          `shard ${index}: exit ${json.exit} (${exitCodeName(json.exit)}), ${escapeToOneLine(directory)}`,
      ),
    ],
    json: {
      ...worst.json,
      omissions: notes,
      interrupted: false,
      directory: paths.root,
      // The shards of an own load share their keys.
      keys: first.json.keys * (first.json.ownLoad === undefined ? shards.length : 1),
      verdict: worst.json.verdict && { ...worst.json.verdict, completed },
      figures,
      unmeasured: sumCounts([...all.map(({ unmeasured }) => unmeasured), excluded]),
      canaries: sumCounts(all.map(({ canaries }) => canaries)),
      loadPhase: null,
      wrongReads: sumWrongReads(all.map(({ wrongReads }) => wrongReads)),
      readBackError: all.find((one) => one.readBackError !== undefined)?.readBackError,
      shard: null,
      footprint: undefined,
      mergedFrom: shards.map(({ directory }) => directory),
    },
  });
}

/** Reads the shards in order. A parent directory may also have other benchmarks, which are skipped. */
/** Creates the run directory of the merge. @throws UserError (`infrastructure`, GONG-E041) */
async function copyDecidingShard(
  worst: StoredShard,
  record: LoadedRunDirectory,
  shards: readonly StoredShard[],
  resultsDir: string,
): Promise<RunPaths> {
  const paths = await createRunDir({
    resultsDir,
    suite: BENCH_SUITE_NAME,
    seed: 'merged',
    startedAt: new Date(),
  });
  try {
    const filter = (source: string): boolean => !DERIVED_FILE_PATTERN.test(source);
    await cp(realpathSync(worst.directory), paths.root, { recursive: true, filter });
    // The last line is the outcome of one shard, which must not pass for that of the merge.
    const log = await readFile(record.paths.cluster, 'utf8').catch(() => '');
    const end = log.lastIndexOf('\n', record.outcome === undefined ? log.length : log.length - 2);
    await writeFile(paths.cluster, log.slice(0, end + 1));
  } catch (cause) {
    throw makeFileWriteError(paths.root, cause);
  }
  await updateManifest(paths.manifest, {
    config: { ...worst.manifest.config, shards: worst.count },
  });
  for (const { manifest } of shards) await appendKeyLocation(paths.root, manifest);
  return paths;
}

async function readShards(directories: readonly string[]): Promise<readonly StoredShard[]> {
  const shards = new Map<string, StoredShard>();
  for (const parent of directories) {
    let count = 0;
    for (const directory of findBenchmarks(parent)) {
      const paths = runPaths(directory);
      const json = await readBenchJson(paths);
      if (!json.shard) continue;
      count += 1;
      const manifest = await readManifest(paths.manifest);
      shards.set(realpathSync(directory), { ...json.shard, directory, json, manifest });
    }
    if (count > 0) continue;
    throw usageError({
      code: 'GONG-E320',
      what: `${parent} contains no shard of a benchmark`,
      why: 'the directory has no bench.json that gong bench --shard wrote',
      fix: 'pass the result directory of each shard, or a directory that contains all of them',
    });
  }
  return [...shards.values()].toSorted((a, b) => a.index - b.index);
}

function requireOneBenchmark(first: StoredShard, shards: readonly StoredShard[]): void {
  const describe = ({
    startAt,
    count,
    manifest,
  }: StoredShard): Readonly<Record<string, unknown>> => ({
    '--start-at': startAt,
    'number of shards': count,
    target: manifest.target,
    isolation: manifest.options?.isolation,
    protocol: manifest.program?.protocol,
    ...Object.fromEntries(SHARED_SETTINGS.map((name) => [name, manifest.config[name]])),
  });
  for (const [i, shard] of shards.entries()) {
    const [expected, actual] = [describe(first), describe(shard)];
    const name = Object.keys(expected).find(
      (key) => !isDeepStrictEqual(expected[key], actual[key]),
    );
    const twin = shards.slice(0, i).find(({ index }) => index === shard.index);
    if (name === undefined && twin === undefined) continue;
    const other = name === undefined ? twin : first;
    throw usageError({
      code: 'GONG-E321',
      what: `${other?.directory} and ${shard.directory} are not shards of one benchmark`,
      why:
        name === undefined
          ? `both are shard ${shard.index}`
          : `they differ in ${name}: ${JSON.stringify(expected[name])} and ${JSON.stringify(actual[name])}`,
      fix: 'pass each shard of one benchmark once; all shards need the same options except --shard',
    });
  }
}

function requireOneCluster(first: StoredShard, shards: readonly StoredShard[]): void {
  const endpointsOf = ({ manifest }: StoredShard): readonly string[] =>
    [manifest.config['endpoints']]
      .flat()
      .flatMap((urls) => (typeof urls === 'string' ? urls.split(/\s*,\s*/) : []));
  const other = shards.find(
    (shard) => !endpointsOf(shard).some((url) => endpointsOf(first).includes(url)),
  );
  if (other === undefined) return;
  throw usageError({
    code: 'GONG-E321',
    what: `${first.directory} and ${other.directory} may have loaded different clusters`,
    why: `their endpoints have no URL in common: ${endpointsOf(first).join(', ')} and ${endpointsOf(other).join(', ')}`,
    fix: 'pass --force if these URLs belong to one cluster',
  });
}

function missingShardsError(count: number, finished: readonly StoredShard[]): UserError {
  const missing = count - finished.length;
  return new UserError({
    kind: 'infrastructure',
    code: 'GONG-E322',
    what: `${missing} of the ${count} shards ${missing === 1 ? 'is' : 'are'} missing or interrupted`,
    why: `the figures lack a part of the load; the finished shards are: ${finished.map(({ index }) => index).join(', ') || 'none'}`,
    fix: 'pass the directories of all shards, or repeat the benchmark',
  });
}
