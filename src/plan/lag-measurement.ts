import { isStalenessMeasurable } from '../analysis/staleness/files/run-staleness.ts';
import type { Threshold } from '../analysis/thresholds/threshold.ts';
import type { Allowance } from '../contracts/allowance.ts';
import { CATCH_UP_WAIT_NS } from '../harness/catch-up.ts';
import type { ClientLoadSettings } from '../harness/controlled-load.ts';
import type { RunTimeouts } from '../harness/run-options.ts';
import { DEFAULT_RUN_FLAGS, type RunFlags } from '../lib/options/values.ts';
import { listRolesByPosition } from '../lib/roles.ts';
import type { SystemUnderTest } from './system.ts';
import { formatDuration } from '../lib/duration.ts';
import type { CatchUpRecord } from '../results/catch-up.ts';
import type { SanityCheckFailure } from '../results/cluster-log.ts';
import type { Workload } from '../contracts/workload.ts';

/** Returns why read staleness cannot be measured for this workload, or undefined if it can. */
export function whyNoStalenessMetric(
  model: string,
  values: string | undefined,
): string | undefined {
  if (!isStalenessMeasurable({ model })) return `the model ${model} is not a register`;
  return values === undefined ? undefined : 'values are written more than once (--values)';
}

interface LagMeasurementInput extends Pick<SystemUnderTest, 'replicasBehind'> {
  readonly workload: Workload;
  readonly isMeasurement: boolean;
  readonly thresholds: readonly Threshold[];
  readonly allowance: Allowance;
}

/** Decides whether the keys of a run outlive the lag, and how long the run waits for its nodes to catch up. */
export function planLagMeasurement(
  flags: RunFlags,
  { workload, replicasBehind, thresholds, allowance, isMeasurement }: LagMeasurementInput,
): {
  readonly load?: Pick<ClientLoadSettings, 'outlivesLag'>;
  readonly limits?: Partial<RunTimeouts>;
} {
  if (whyNoStalenessMetric(workload.model, flags.values) !== undefined) return {};
  // Only a limit on the maximum age is already broken when the limit has passed.
  const waitsNs = thresholds.flatMap(({ metric, unit, limit }) => {
    if (metric.type !== 'staleness') return [];
    if (unit !== 'ns') return CATCH_UP_WAIT_NS;
    return metric.statistic === 'max' ? limit : Math.max(limit, CATCH_UP_WAIT_NS);
  });
  if (flags.measuresLag === true) waitsNs.push(CATCH_UP_WAIT_NS);
  const hasLimit = waitsNs.length > 0;
  const needsCatchUp = hasLimit || workload.polling !== undefined || replicasBehind.length > 0;
  // Compared runs must draw the same operations, whatever their lag.
  const mayKeepKeys =
    allowance.hasWeakReads && !isMeasurement && flags.keyOps === DEFAULT_RUN_FLAGS.keyOps;
  return {
    ...(workload.hasPermanentKeys !== true &&
      (hasLimit || mayKeepKeys) && { load: { outlivesLag: hasLimit ? 'always' : 'steady' } }),
    ...(needsCatchUp && {
      limits: { catchUpNs: hasLimit ? Math.max(...waitsNs) : CATCH_UP_WAIT_NS },
    }),
  };
}

export function isLeaderRead({ target, readMode, readFrom }: SystemUnderTest): boolean {
  return readFrom === 'leader' || target.needsLeader?.('read', readMode) === true;
}

/** Returns the number of nodes that serve reads in the read mode of the run. */
export function countReadNodes({ target, readMode, nodes }: SystemUnderTest): number {
  if (target.needsLeader?.('read', readMode) === true) return 1;
  const roles = target.roles?.filter(({ isServer }) => isServer !== true);
  if (roles === undefined) return nodes;
  return listRolesByPosition(roles, nodes).filter((one) => one.servesClients !== false).length;
}

/** Without a limit that it breaks, a node that never caught up leaves the run without a result. */
export function checkCatchUpGate(
  thresholds: readonly Threshold[],
  { behind = [], waitedNs = 0 }: Partial<CatchUpRecord> = {},
): readonly SanityCheckFailure[] {
  const hasLimit = thresholds.some(
    ({ metric, comparator }) => metric.type === 'staleness' && comparator.startsWith('<'),
  );
  if (hasLimit || behind.length === 0) return [];
  const sentence =
    `expected every node to catch up after the load, but ${behind.map((one) => one || 'the store').join(' and ')} still missed ` +
    `writes after ${formatDuration(waitedNs)}: check the replication, or wait longer with a limit ` +
    "such as --threshold 'visibility(max) < 5m'";
  return [{ gate: 'caught-up', sentence }];
}
