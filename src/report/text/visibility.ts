import { describeNodeBehind, type StalenessSummary } from '../../analysis/staleness/report.ts';
import { describeUnservedNode } from '../../analysis/staleness/unserved-nodes.ts';
import type { NodeVisibility } from '../../analysis/staleness/visibility-summary.ts';
import { formatDuration } from '../../lib/duration.ts';
import { plural } from '../../lib/text.ts';

/** With fewer measured writes, the quantiles of a node would suggest a precision that they lack. */
const WRITES_MIN = 10;

export function formatNodeWithRole({ node, role }: Pick<NodeVisibility, 'node' | 'role'>): string {
  return role === null ? (node ?? 'the store') : `${node} (${role})`;
}

/** Answers how long after a write each node may be read, with the slowest node first. */
export function describeVisibility({
  visibility = [],
  behind = [],
  unserved = [],
}: Pick<StalenessSummary, 'visibility' | 'behind' | 'unserved'>): readonly string[] {
  const stopped = behind.map((one) => {
    const own = visibility.find(({ node }) => node === one.node);
    const text = describeNodeBehind({ ...one, node: own ? formatNodeWithRole(own) : one.node });
    if (own === undefined) return text;
    const isRival =
      own.role === 'primary' &&
      visibility.some((other) => other !== own && other.role === 'primary');
    const missed = `${own.neverVisible} of ${plural(own.writes, 'write')} never became visible there`;
    return `${text}; ${missed}${isRival ? '; the store has two primaries' : ''}`;
  });
  const measured = visibility.filter(
    ({ node, writes }) => writes >= WRITES_MIN && !behind.some((one) => one.node === node),
  );
  const lagging = measured
    .filter(({ missed }) => missed > 0)
    .toSorted((a, b) => (b.p99Ns ?? 0) - (a.p99Ns ?? 0));
  const current = measured.filter(({ missed }) => missed === 0);
  const places = current.flatMap((one) => (one.node === null ? [] : formatNodeWithRole(one)));
  const unread = visibility.filter(
    ({ node, writes, unobserved }) =>
      writes === 0 && unobserved > 0 && ![...behind, ...unserved].some((one) => one.node === node),
  );
  return [
    ...stopped,
    ...lagging.map(describeTimes),
    ...unserved.map((one) => {
      const own = visibility.find(({ node }) => node === one.node);
      return `${describeUnservedNode({ ...one, node: own ? formatNodeWithRole(own) : one.node })}, so its lag is unknown`;
    }),
    ...unread.map((one) => `no write was observed on ${formatNodeWithRole(one)}`),
    ...(current.length === 0
      ? []
      : [`no read${places.length === 0 ? '' : ` on ${places.join(', ')}`} missed a write`]),
  ];
}

function describeTimes(one: NodeVisibility): string {
  const [p50, p99, max] = [one.p50Ns, one.p99Ns, one.maxNs].map((ns) => formatDuration(ns ?? 0));
  const place = one.node === null ? '' : ` on ${formatNodeWithRole(one)}`;
  const writes = one.unobserved > one.writes / 100 ? `${one.writes} observed writes` : 'writes';
  return `99 % of the ${writes} were visible${place} after ${p99}; median ${p50}, maximum ${max}`;
}

/** Returns no line if `describeVisibility` has none with a time. */
export function describeResolution({
  visibility = [],
}: Pick<StalenessSummary, 'visibility'>): readonly string[] {
  const measured = visibility.filter(
    ({ writes, resolutionNs }) => writes >= WRITES_MIN && resolutionNs !== null,
  );
  if (measured.length === 0) return [];
  const resolution = formatDuration(Math.max(...measured.map((one) => one.resolutionNs ?? 0)));
  const unobserved = measured.flatMap((one) =>
    one.unobserved === 0
      ? []
      : `${one.unobserved} of ${one.writes + one.unobserved} on ${one.node ?? 'the store'}`,
  );
  return [
    `resolution ${resolution}: a write may have become visible that much earlier`,
    ...(unobserved.length === 0
      ? []
      : [`writes left out because no read of their key followed soon: ${unobserved.join(', ')}`]),
  ];
}

export function buildVisibilityTable({
  visibility = [],
}: Pick<StalenessSummary, 'visibility'>): readonly (readonly string[])[] {
  const rows = visibility.map((one) => [
    formatNodeWithRole(one),
    String(one.writes),
    ...[one.p50Ns, one.p99Ns, one.maxNs].map((ns) => formatVisibility(ns, one)),
    one.resolutionNs === null ? '-' : formatDuration(one.resolutionNs),
    String(one.neverVisible),
  ]);
  return [['node', 'writes', 'visible p50', 'p99', 'max', 'resolution', 'never visible'], ...rows];
}

export function formatVisibility(
  ns: number | null,
  { neverVisible, missed }: Pick<NodeVisibility, 'neverVisible' | 'missed'>,
): string {
  // Without a miss, the figure is only the time until the next read.
  if (ns !== null) return `${missed === 0 ? '≤ ' : ''}${formatDuration(ns)}`;
  return neverVisible > 0 ? 'never' : '-';
}
