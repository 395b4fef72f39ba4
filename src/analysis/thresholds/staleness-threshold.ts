import { plural } from '../../lib/text.ts';
import { boundStaleness } from '../staleness/bounds.ts';
import {
  countUnmeasuredReads,
  describeNodeBehind,
  formatMissingWrites,
  type StalenessReport,
} from '../staleness/report.ts';
import { describeUnservedNode } from '../staleness/unserved-nodes.ts';
import { findSlowestNode, type VisibilityQuantiles } from '../staleness/visibility-summary.ts';
import type { ThresholdResult } from '../statistics/snapshot.ts';
import {
  buildThresholdResult,
  formatMeasuredValue,
  type MetricValueOrReason,
  withNote,
} from './threshold-value.ts';
import type { Metric, Threshold } from './threshold.ts';
import type { NodeStalenessRow } from '../staleness/rows.ts';

type StalenessMetric = Extract<Metric, { readonly type: 'staleness' }>;

const QUANTILE_SHARES = { p50: 0.5, p99: 0.99, max: 1 } as const;
/** The quantile of a node with fewer stale reads could be a single outlier. */
const STALE_READS_OF_NODE_MIN = 10;

/**
 * Evaluates a threshold on staleness or visibility. A corrupt read or a lost write breaks it, because
 * that is worse than any delay. An upper limit passes only if no node is still behind at the end,
 * and if each node that should serve reads has served one.
 *
 * @param staleness - undefined if staleness could not be measured
 */
export function evaluateStaleness(
  threshold: Threshold,
  metric: StalenessMetric,
  staleness: StalenessReport | undefined,
): ThresholdResult {
  const problem = findUnboundedAnomaly(staleness);
  const resultOf = (value: MetricValueOrReason): ThresholdResult =>
    buildThresholdResult(threshold, `${metric.name}(${metric.statistic})`, value);
  if (staleness === undefined || problem !== undefined)
    return resultOf({ why: problem ?? NO_READS });
  const result =
    metric.name === 'visibility'
      ? evaluateVisibility(metric, staleness, resultOf)
      : evaluateAges(metric, staleness, resultOf);
  const { behind, unserved } = staleness;
  const doubts = [...behind.map(describeNodeBehind), ...unserved.map(describeUnservedNode)];
  if (doubts.length === 0 || threshold.comparator.startsWith('>')) return result;
  const { isUnproven, ...noted } = withNote(result, doubts.join('; '));
  const hasExceeded = behind.some(
    ({ waitedNs }) => waitedNs !== null && (threshold.unit !== 'ns' || waitedNs >= threshold.limit),
  );
  const isBroken = hasExceeded || (!result.kept && isUnproven !== true);
  return { ...noted, kept: false, ...(!isBroken && { isUnproven: true }) };
}

const NO_READS = 'no read could be measured';

function findUnboundedAnomaly(staleness: StalenessReport | undefined): string | undefined {
  const { corrupt = [], missingWrites = [], rows = [], k } = staleness ?? {};
  if (corrupt.length > 0) return `${plural(corrupt.length, 'read')} returned a corrupt value`;
  if (missingWrites.length > 0) return `the final reads show ${formatMissingWrites(missingWrites)}`;
  if (k?.value === null) return 'no staleness explains the history: writes were lost or reordered';
  return (rows[0]?.reads ?? 0) === 0 ? NO_READS : undefined;
}

type ResultBuilder = (value: MetricValueOrReason) => ThresholdResult;

/** The limit must hold for the measured reads, for those of each node, and for both bounds on all reads. */
function evaluateAges(
  { name, statistic }: StalenessMetric,
  staleness: StalenessReport,
  resultOf: ResultBuilder,
): ThresholdResult {
  const [isTime, isMax] = [name === 'staleness', statistic === 'max'];
  const [all, ...nodes] = staleness.rows;
  const valueOf = (row: NodeStalenessRow): number | null => {
    if (isTime) return staleness.delta === null ? null : row[`${statistic}Ns`];
    return { p50: row.versionsP50, p99: row.versionsP99, max: row.versionsMax }[statistic];
  };
  const measured = all && valueOf(all);
  if (typeof measured !== 'number') return resultOf(lacksTimes(statistic));
  const { least, most } = boundStaleness(
    staleness,
    isTime ? 'ns' : 'versions',
    QUANTILE_SHARES[statistic],
  );
  const [ofMeasured, ofLeast, ofMost] = [resultOf(measured), resultOf(least), resultOf(most)];
  const isRaised = least > Math.ceil(measured) && (isMax || (ofMeasured.kept && !ofLeast.kept));
  const source = isMax ? `from ${isTime ? 'Δ' : 'k'}-atomicity` : 'in every order of the writes';
  const result = isRaised ? withNote(ofLeast, source) : ofMeasured;
  // Otherwise the share of the reads that went to the primary would decide.
  const [stalest] = nodes
    .filter((row) => row.stale >= STALE_READS_OF_NODE_MIN && (valueOf(row) ?? 0) > measured)
    .toSorted((a, b) => (valueOf(b) ?? 0) - (valueOf(a) ?? 0));
  const ofNode = stalest && withNote(resultOf(valueOf(stalest) ?? 0), `on ${stalest.node}`);
  if (result.kept && ofNode?.kept === false) return ofNode;
  if (!result.kept || (ofLeast.kept && ofMost.kept)) return result;
  const reads = plural(countUnmeasuredReads(staleness), 'read');
  return resultOf({ why: `${reads} could not be measured and may break the limit` });
}

/** The slowest node decides. A limit between the bounds of the reads is neither met nor broken. */
function evaluateVisibility(
  { statistic }: StalenessMetric,
  staleness: StalenessReport,
  resultOf: ResultBuilder,
): ThresholdResult {
  const { visibility, unserved } = staleness;
  // A node without a figure must not hide the node that breaks the limit.
  const serving = visibility.filter(({ node }) => !unserved.some((one) => one.node === node));
  const nodes = serving.length === 0 ? visibility : serving;
  const slowest = findSlowestNode(nodes, statistic);
  if (slowest === undefined) return resultOf(lacksTimes(statistic));
  const valueOf = (one: VisibilityQuantiles): number | null => one[`${statistic}Ns`];
  const leastNs = Math.max(...nodes.map(({ atLeast }) => valueOf(atLeast) ?? 0));
  const [mostNs, place] = [valueOf(slowest), slowest.node === null ? '' : ` on ${slowest.node}`];
  const ofLeast = resultOf(leastNs);
  if (mostNs === null) {
    const why =
      slowest.writes === 0
        ? `no write was observed${place}`
        : `${plural(slowest.neverVisible, 'write')} never became visible${place}`;
    return { ...resultOf({ why }), ...(ofLeast.kept && { isUnproven: true }) };
  }
  const ofMost = resultOf(mostNs);
  const result = { ...ofMost, shown: `${ofMost.shown}${place}` };
  const doubt = (text: string): ThresholdResult => ({
    ...withNote(result, text),
    kept: false,
    isUnproven: true,
  });
  if (ofLeast.kept !== ofMost.kept) {
    const least = formatMeasuredValue({ ...result, value: leastNs });
    return doubt(`the reads show only that it is at least ${least}`);
  }
  if (!result.kept) return result;
  const unmeasured = countUnmeasuredReads(staleness);
  if (unmeasured > 0) return doubt(`${plural(unmeasured, 'read')} could not be measured`);
  const open = nodes.find(({ atMost }) => !resultOf(valueOf(atMost) ?? Infinity).kept);
  if (open === undefined) return result;
  const reader = open.node ?? 'the store';
  return doubt(`no read on ${reader} shows that the other writes were visible within the limit`);
}

function lacksTimes(statistic: string): MetricValueOrReason {
  return { why: `the history has no timestamps; set a limit on versions(${statistic}) instead` };
}
