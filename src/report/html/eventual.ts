import { MEASURED_HISTORY_BYTES_MAX } from '../../analysis/staleness/files/run-staleness.ts';
import { formatDuration } from '../../lib/duration.ts';
import { plural } from '../../lib/text.ts';
import { UserError } from '../../lib/user-error.ts';
import type { StaleReadPoints, StaleReadsSectionData } from '../browser/data.ts';
import type { LoadedRunDirectory } from '../record.ts';
import { describeConvergenceTimes } from '../verdicts/findings.ts';
import { hasSeveralPoints } from './result-page.ts';
import { chartStaleCurves } from './stale-probability.ts';
import { buildStalePoints } from './stale-reads.ts';
import { truncateAndSanitize } from './texts.ts';

export interface ConvergenceCharts {
  readonly section: StaleReadsSectionData;
  readonly points: StaleReadPoints | null;
}

/** Returns undefined unless the run has an eventual model, and its delays can be measured. */
export async function buildConvergenceCharts({
  verdict,
  reads: measurements,
  historyBytes = Infinity,
}: LoadedRunDirectory): Promise<ConvergenceCharts | undefined> {
  if (verdict === undefined || historyBytes > MEASURED_HISTORY_BYTES_MAX) return undefined;
  const analysis = await measurements.lag().catch((error: unknown) => {
    // The page names a damaged history elsewhere.
    if (error instanceof UserError) return undefined;
    throw error;
  });
  if (analysis?.reads === undefined) return undefined;
  const { rows, stale, bins } = analysis.reads;
  const chart = {
    ...chartStaleCurves('Probability that a read misses an update', [{ name: 'all nodes', bins }]),
    note: 'Each read is paired with the updates that were acknowledged or read before it began.',
  };
  const table = {
    title: 'Stale reads by node',
    header: ['node', 'reads', 'stale', 'p50', 'p99', 'max', 'most updates missed'],
    rows: rows.map(({ node, reads, stale: count, p50Ns, p99Ns, maxNs, versionsMax }) => [
      truncateAndSanitize(node ?? 'all', 40),
      ...[reads, count].map(String),
      ...[p50Ns, p99Ns, maxNs].map((ns) => formatDuration(ns ?? 0)),
      String(versionsMax),
    ]),
  };
  const isAny = stale.length > 0;
  const points = stale.map(({ read, lateNs }) => {
    return { atNs: read.invokeTime, lateNs, node: read.node ?? null, line: read.id + 1 };
  });
  return {
    section: {
      headline: [
        `${stale.length} of ${plural(rows[0]?.reads ?? 0, 'read')} missed an earlier update`,
        ...describeConvergenceTimes(analysis.result),
      ].join('; '),
      table: isAny ? table : null,
      properties: [],
      worst: [],
      chart: isAny && hasSeveralPoints(chart) ? chart : null,
    },
    points: buildStalePoints(points),
  };
}
