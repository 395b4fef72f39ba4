import { stat } from 'node:fs/promises';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { usageError } from '../lib/failure-message.ts';
import type { FaultRecord } from '../contracts/fault-record.ts';
import {
  type ClusterFinding,
  type InstalledSnapshot,
  type SanityCheckFailure,
  type TimestampedNodeExit,
  readClusterLog,
  type RunOutcome,
} from '../results/cluster-log.ts';
import type { StorageUsage } from '../contracts/storage.ts';
import type { AuditRecord } from '../results/audit.ts';
import { type Manifest, readManifest } from '../results/manifest.ts';
import { type RunPaths, runPaths } from '../results/paths.ts';
import type { LoadGenerationStats } from '../analysis/statistics/load.ts';
import type { RunStatisticsSnapshot } from '../analysis/statistics/run-statistics.ts';
import {
  readBenchmark,
  readStatistics,
  readVerdict,
  describeReadError,
  type StoredStatistics,
} from './documents.ts';
import { isUncheckedBench, type StoredBenchmark } from './bench.ts';
import { repairLegacyVerdictOutcomes } from './recorded-outcomes.ts';
import type { JudgeVerdict } from '../results/verdict.ts';
import { formatDuration } from '../lib/duration.ts';
import { assessViolations, type ViolationAssessment } from '../analysis/checks/diagnose.ts';
import { measureReads, type ReadMeasurements } from '../analysis/checks/reads.ts';
import { readDocumentedAnomalies } from '../results/anomalies.ts';
import { listWorkloadDirectories, type WorkloadDirectory } from '../results/workloads.ts';
import { findDecidingWorkload } from './deciding-workload.ts';

/** A run that writes nothing for this long has died, or is in a long check. */
const LIVE_RUN_IDLE_MS_MAX = 60_000;

/** The results of a run, as known at its end or read back from its directory. */
export interface RunResults {
  readonly verdict: JudgeVerdict | undefined;
  readonly statistics: RunStatisticsSnapshot | undefined;
  readonly load: LoadGenerationStats | undefined;
  readonly faults: readonly FaultRecord[];
  readonly audit?: AuditRecord | undefined;
  readonly snapshots?: readonly InstalledSnapshot[];
  /** Absent unless the nodes ran under the system call filter. */
  readonly storage?: StorageUsage | undefined;
  readonly gateFailures: readonly SanityCheckFailure[];
  readonly exits: readonly TimestampedNodeExit[];
  readonly findings: readonly ClusterFinding[];
  /** Undefined if the run did not finish. */
  readonly outcome: RunOutcome | undefined;
  /** The measurements of `gong bench`. `statistics` then describes only its canary clients. */
  readonly bench?: StoredBenchmark | undefined;
  /** Present for several workloads. The other results are then those of the one that decides the run. */
  readonly workloads?: readonly (RunResults & WorkloadDirectory)[] | undefined;
}

/** All inputs of the reports except the history itself. */
export interface LoadedRunDirectory extends RunResults {
  readonly paths: RunPaths;
  readonly manifest: Manifest | undefined;
  /** The size of `history.jsonl`; undefined if it is missing. */
  readonly historyBytes: number | undefined;
  readonly reads: ReadMeasurements;
  /** One explanation for each missing or corrupt file of the run. */
  readonly missing: readonly string[];
  readonly workloads?: readonly (LoadedRunDirectory & WorkloadDirectory)[] | undefined;
}

/** The file that `gong sim` writes for a failed run. */
const SCHEDULE_FILE_NAME = 'schedule.json';

/**
 * Reads a run directory. Missing or corrupt files, as after a crash, are listed in `missing`.
 *
 * @throws UserError (`usage`, GONG-E181) if the directory contains no run
 */
export async function readRunRecord(directory: string): Promise<LoadedRunDirectory> {
  const paths = runPaths(directory);
  const missing: string[] = [];
  const { manifest: manifestPath, history, cluster } = paths;
  if (![manifestPath, history, cluster].some((path) => existsSync(path))) {
    throw usageError({
      code: 'GONG-E181',
      what: `${directory} is not a run directory`,
      why: 'the directory contains none of manifest.json, history.jsonl and cluster.jsonl',
      fix: 'pass a directory written by gong run, such as results/latest; gong ls lists them',
    });
  }
  const manifest = await readManifest(manifestPath).catch((error: unknown) => {
    missing.push(`manifest.json cannot be read: ${describeReadError(error)}`);
    return undefined;
  });
  const workloads = manifest?.workloads && listWorkloadDirectories(directory);
  if (workloads !== undefined) return readWorkloads({ paths, manifest }, workloads);
  const schedule = join(directory, SCHEDULE_FILE_NAME);
  if (!existsSync(manifestPath) && !existsSync(cluster) && existsSync(schedule)) {
    throw usageError({
      code: 'GONG-E181',
      what: `${directory} contains a simulated run, which has no reports`,
      why: `the directory contains ${SCHEDULE_FILE_NAME}, but neither manifest.json nor cluster.jsonl`,
      fix: `gong sim --schedule ${schedule} replays the run`,
    });
  }
  const historyBytes = (await stat(history).catch(() => undefined))?.size;
  if (historyBytes === undefined) {
    missing.push(
      wasHistoryRemoved(paths)
        ? 'the history was removed after the run: gong nightly does not keep history.jsonl of a run that passed'
        : 'there is no history.jsonl: no client started',
    );
  }
  const verdict = await readVerdict(paths);
  const statistics = await readStatistics(paths);
  const bench = existsSync(paths.benchJson) ? await readBenchmark(paths) : undefined;
  for (const each of isUncheckedBench(manifest) ? [bench] : [verdict, statistics, bench])
    if (each?.missing !== undefined) missing.push(each.missing);
  const log = await readClusterRecords(cluster, missing);
  const record = {
    paths,
    manifest,
    reads: measureReads(paths, manifest),
    historyBytes,
    verdict: verdict.document && (await repairLegacyVerdictOutcomes(verdict.document, history)),
    ...splitStatisticsAndLoad(statistics.document),
    ...log,
    ...(bench?.document && { bench: bench.document }),
    missing,
  };
  const { outcome } = record;
  if (outcome === undefined || outcome.diagnoses !== undefined) return record;
  return { ...record, outcome: { ...(await assessStoredRun(record)), ...outcome } };
}

async function readWorkloads(
  run: Pick<LoadedRunDirectory, 'paths' | 'manifest'>,
  directories: readonly WorkloadDirectory[],
): Promise<LoadedRunDirectory> {
  const workloads = await Promise.all(
    directories.map(async (one) => ({ ...(await readRunRecord(one.directory)), ...one })),
  );
  const missing = workloads.flatMap((one) => one.missing.map((text) => `${one.name}: ${text}`));
  const { outcome } = await readClusterRecords(run.paths.cluster, missing);
  const { name: _name, directory: _directory, ...deciding } = findDecidingWorkload(workloads);
  return { ...deciding, ...run, historyBytes: undefined, outcome, workloads, missing };
}

/** Diagnoses the violations of a run that did not store its diagnoses. */
export async function assessStoredRun(run: LoadedRunDirectory): Promise<ViolationAssessment> {
  const documented = readDocumentedAnomalies(run.manifest);
  const expectations = () => run.outcome?.expectations;
  return (await assessViolations(run.paths, run.verdict, documented, expectations)).assessment;
}

/** A run writes a verdict only if it has a history. */
export function wasHistoryRemoved({ history, verdict }: RunPaths): boolean {
  return !existsSync(history) && existsSync(verdict);
}

function splitStatisticsAndLoad(
  stored: StoredStatistics | undefined,
): Pick<RunResults, 'statistics' | 'load'> {
  if (stored === undefined) return { statistics: undefined, load: undefined };
  const { load, ...statistics } = stored;
  return { statistics, load };
}

type ClusterLogRecords = Pick<
  RunResults,
  'faults' | 'audit' | 'snapshots' | 'storage' | 'gateFailures' | 'exits' | 'findings' | 'outcome'
>;

async function readClusterRecords(path: string, missing: string[]): Promise<ClusterLogRecords> {
  // Faults are keyed by number, because a run that fails while saving writes them twice.
  const faults = new Map<number, FaultRecord>();
  const gates = new Map<string, SanityCheckFailure>();
  const exits: TimestampedNodeExit[] = [];
  const findings: ClusterFinding[] = [];
  const snapshots: InstalledSnapshot[] = [];
  let audit: AuditRecord | undefined;
  let storage: StorageUsage | undefined;
  let outcome: RunOutcome | undefined;
  try {
    for await (const event of readClusterLog(path)) {
      if (event.type === 'fault') {
        const { type: _type, time: _time, ...fault } = event;
        faults.set(fault.fault, fault);
      } else if (event.type === 'audit') {
        const { type: _type, time: _time, ...rest } = event;
        audit = rest;
      } else if (event.type === 'snapshot') {
        snapshots.push({ node: event.node, atNs: event.time });
      } else if (event.type === 'storage') {
        const { type: _type, time: _time, ...rest } = event;
        storage = rest;
      } else if (event.type === 'gate') {
        gates.set(event.gate, { gate: event.gate, sentence: event.sentence });
      } else if (event.type === 'unexpected-exit') {
        const { type: _type, time: atNs, ...exit } = event;
        exits.push({ ...exit, atNs });
      } else if (event.type === 'finding') {
        const { type: _type, time: _time, ...finding } = event;
        findings.push(finding);
      } else if (event.type === 'outcome') {
        const { type: _type, time: _time, ...rest } = event;
        outcome = rest;
      }
    }
    if (outcome === undefined) {
      missing.push('cluster.jsonl has no outcome: Gong was terminated before the run finished');
    }
  } catch (error) {
    missing.push(`cluster.jsonl cannot be read completely: ${describeReadError(error)}`);
  }
  return {
    faults: [...faults.values()],
    audit,
    ...(snapshots.length > 0 && { snapshots }),
    storage,
    gateFailures: [...gates.values()],
    exits,
    findings,
    outcome,
  };
}

/** Returns the formatted time since the last write of a run in progress, or else undefined. */
export async function formatLiveRunIdleTime({
  outcome,
  paths,
  workloads = [],
}: LoadedRunDirectory): Promise<string | undefined> {
  if (outcome !== undefined) return undefined;
  const files = [
    paths.history,
    paths.cluster,
    paths.manifest,
    ...workloads.map((one) => one.paths.history),
  ];
  const stats = await Promise.all(files.map((file) => stat(file).catch(() => undefined)));
  const silentMs = Math.max(0, Date.now() - Math.max(...stats.map((each) => each?.mtimeMs ?? 0)));
  return silentMs > LIVE_RUN_IDLE_MS_MAX ? undefined : formatDuration(silentMs * 1e6);
}
