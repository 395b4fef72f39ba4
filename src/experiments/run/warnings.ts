import { isVersionStep, meetsMixedVersions } from '../../harness/faults/version-steps.ts';
import { formatDuration, MILLISECOND, SECOND } from '../../lib/duration.ts';
import type { RunConfig } from './options.ts';

/** A run with fewer operations is unlikely to find anything. */
const OPERATIONS_MIN = 10;
/** In a shorter run the clients barely start. */
const DURATION_NS_MIN = 100 * MILLISECOND;
const OPERATION_TIMEOUT_NS_MIN = MILLISECOND;
const MEBIBYTE = 1024 ** 2;
/** Even a short run writes this much: logs, initial node data, history and final reads. */
const LEAST_BYTES = 8 * MEBIBYTE;

type Asked = Pick<
  RunConfig,
  | 'durationNs'
  | 'limits'
  | 'load'
  | 'maxDiskBytes'
  | 'nodes'
  | 'plan'
  | 'settings'
  | 'spares'
  | 'target'
  | 'workloadRemark'
>;

/** Returns warnings about options that are valid but probably unintended. */
export function remarksOfRun(asked: Asked): readonly string[] {
  return [
    ...(asked.workloadRemark === undefined ? [] : [asked.workloadRemark]),
    ...(asked.target.remarks?.(asked.settings, asked.nodes) ?? []),
    ...remarksOnClients(asked),
    ...remarksOnTime(asked),
    ...remarksOnVersions(asked),
    ...(asked.maxDiskBytes !== undefined && asked.maxDiskBytes < LEAST_BYTES
      ? [
          `even a short run writes ${LEAST_BYTES / MEBIBYTE} MiB, so --max-disk will stop this run early`,
        ]
      : []),
  ];
}

function remarksOnClients({ load, nodes, plan, spares }: Asked): readonly string[] {
  const { concurrency } = load;
  const all = nodes + spares;
  return [
    ...(concurrency === 1
      ? ['with one client, operations never overlap, so only sequential behavior is tested']
      : []),
    ...(plan.length > 0 && concurrency < all
      ? [
          `${concurrency} clients for ${all} nodes: a fault on a node without a client has no ` +
            'observable effect, which makes the run inconclusive',
        ]
      : []),
  ];
}

function remarksOnVersions({ plan, nodes }: Asked): readonly string[] {
  const hasBoth = plan.some(isVersionStep) && !plan.every(isVersionStep);
  return hasBoth && nodes > 1 && !meetsMixedVersions(plan)
    ? ['no other fault occurs while versions are mixed; increase --duration to make room for one']
    : [];
}

function remarksOnTime({ durationNs, limits, load }: Asked): readonly string[] {
  const due = ((load.ratePerSecond ?? Infinity) * durationNs) / SECOND;
  const { operationNs = Infinity } = limits;
  return [
    ...(durationNs < DURATION_NS_MIN
      ? [`a duration of ${formatDuration(durationNs)} is too short for a meaningful test`]
      : []),
    ...(due < OPERATIONS_MIN
      ? [
          `--rate yields only ${Math.floor(due)} operations in the whole run, too few for a meaningful test`,
        ]
      : []),
    ...(operationNs < OPERATION_TIMEOUT_NS_MIN
      ? [
          '--operation-timeout is shorter than almost any response time, so most outcomes will be unknown',
        ]
      : []),
  ];
}
