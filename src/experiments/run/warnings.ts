import { isVersionStep, meetsMixedVersions } from '../../harness/faults/version-steps.ts';
import { formatDuration, MILLISECOND, SECOND } from '../../lib/duration.ts';
import type { RunConfig } from './options.ts';

/** Fewer operations in a whole run could show nothing. */
const OPERATIONS_MIN = 10;
/** Shorter than that clients have hardly begun. */
const DURATION_NS_MIN = 100 * MILLISECOND;
const OPERATION_TIMEOUT_NS_MIN = MILLISECOND;
const MEBIBYTE = 1024 ** 2;
/** What even a short run writes: logs, the nodes' first files, some seconds of history, final reads. */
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

/** What somebody should know of what he asked for before it begins. Nothing is refused for being unwise. */
export function remarksOfRun(asked: Asked): readonly string[] {
  return [
    ...(asked.workloadRemark === undefined ? [] : [asked.workloadRemark]),
    ...(asked.target.remarks?.(asked.settings, asked.nodes) ?? []),
    ...remarksOnClients(asked),
    ...remarksOnTime(asked),
    ...remarksOnVersions(asked),
    ...(asked.maxDiskBytes !== undefined && asked.maxDiskBytes < LEAST_BYTES
      ? [
          `even a short run writes ${LEAST_BYTES / MEBIBYTE} MiB: --max-disk will end this one early`,
        ]
      : []),
  ];
}

function remarksOnClients({ load, nodes, plan, spares }: Asked): readonly string[] {
  const { concurrency } = load;
  const all = nodes + spares;
  return [
    ...(concurrency === 1
      ? ['one client: its operations never overlap, so only their own order is tested']
      : []),
    ...(plan.length > 0 && concurrency < all
      ? [
          `${concurrency} clients for ${all} nodes: a fault on a node that no client talks to cannot ` +
            'be shown to have bitten, and then the run proves nothing',
        ]
      : []),
  ];
}

function remarksOnVersions({ plan, nodes }: Asked): readonly string[] {
  const hasBoth = plan.some(isVersionStep) && !plan.every(isVersionStep);
  return hasBoth && nodes > 1 && !meetsMixedVersions(plan)
    ? ['no other fault comes while versions are mixed: a longer --duration has room for that']
    : [];
}

function remarksOnTime({ durationNs, limits, load }: Asked): readonly string[] {
  const due = ((load.ratePerSecond ?? Infinity) * durationNs) / SECOND;
  const { operationNs = Infinity } = limits;
  return [
    ...(durationNs < DURATION_NS_MIN
      ? [`in ${formatDuration(durationNs)} clients hardly begin: that proves next to nothing`]
      : []),
    ...(due < OPERATIONS_MIN
      ? [
          `--rate makes ${Math.floor(due)} operations in the whole run, which proves next to nothing`,
        ]
      : []),
    ...(operationNs < OPERATION_TIMEOUT_NS_MIN
      ? [
          '--operation-timeout is shorter than almost any answer takes: most outcomes will be unknown',
        ]
      : []),
  ];
}
