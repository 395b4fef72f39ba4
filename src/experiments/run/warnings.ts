import {
  isVersionChangeStep,
  hasFaultDuringMixedVersions,
} from '../../../nemesis/version-steps.ts';
import { formatDuration, MILLISECOND, SECOND } from '../../lib/duration.ts';
import { warnOfUncheckableLength } from '../guards/forecast.ts';
import {
  type RunPlan,
  sumLoads,
  listPlanWarnings,
  extendsSparseLoad,
} from '../../plan/run-plan.ts';

/** A run with fewer operations is unlikely to find anything. */
const USEFUL_OPERATIONS_MIN = 10;
/** With fewer, some type of operation may not succeed often enough. */
const SANITY_CHECK_OPERATIONS_MIN = 30;
/** In a shorter run the clients barely start. */
const USEFUL_DURATION_NS_MIN = 100 * MILLISECOND;
const OPERATION_TIMEOUT_NS_MIN = MILLISECOND;
const MEBIBYTE = 1024 ** 2;
/** Even a short run writes this much: logs, initial node data, history and final reads. */
const RUN_DISK_USAGE_BYTES_MIN = 8 * MEBIBYTE;

/** Returns warnings about options that are valid but probably unintended. */
export function listRunWarnings(plan: RunPlan): readonly string[] {
  const {
    durationNs,
    system,
    rules,
    faults: { planned },
    workloads,
  } = plan;
  const [{ nodes, spares }, { limits, maxDiskBytes = Infinity }] = [system, rules];
  const { concurrency, ratePerSecond = Infinity } = sumLoads(plan);
  const due = (ratePerSecond * durationNs) / SECOND;
  const hasMixedFaults = planned.some(isVersionChangeStep) && !planned.every(isVersionChangeStep);
  return [
    ...workloads.map(({ workloadNote }) => workloadNote),
    ...listPlanWarnings(plan),
    ...(system.target.settingWarnings?.(system.settings, nodes) ?? []),
    concurrency === 1 &&
      'with one client, operations never overlap, so only sequential behavior is tested',
    planned.length > 0 &&
      concurrency < nodes + spares &&
      `${concurrency} clients for ${nodes + spares} nodes: a fault on a node without a client has no ` +
        'observable effect, which makes the run inconclusive',
    durationNs < USEFUL_DURATION_NS_MIN &&
      `a duration of ${formatDuration(durationNs)} is too short for a meaningful test`,
    extendsSparseLoad(plan)
      ? due < SANITY_CHECK_OPERATIONS_MIN &&
        `--rate yields only ${Math.floor(due)} operations, so the run may take up to a minute longer, until its sanity checks have enough`
      : due < USEFUL_OPERATIONS_MIN &&
        `--rate yields only ${Math.floor(due)} operations in the whole run, too few for a meaningful test`,
    limits.operationNs < OPERATION_TIMEOUT_NS_MIN &&
      '--operation-timeout is shorter than almost any response time, so most outcomes will be unknown',
    hasMixedFaults &&
      nodes > 1 &&
      !hasFaultDuringMixedVersions(planned) &&
      'no other fault occurs while versions are mixed; increase --duration to make room for one',
    maxDiskBytes < RUN_DISK_USAGE_BYTES_MIN &&
      `even a short run writes ${RUN_DISK_USAGE_BYTES_MIN / MEBIBYTE} MiB, so --max-disk will stop this run early`,
    ...workloads.map((one) => warnOfUncheckableLength(plan, one)),
  ].filter((warning) => typeof warning === 'string');
}
