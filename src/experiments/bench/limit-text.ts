import { fellBehind, type Measurement } from './load/measurement.ts';
import { assertNever } from '../../lib/assert.ts';

/** Above this CPU use by other programs, the results get a warning. */
const OTHERS_CORES_MAX = 0.35;

/** Names the bottleneck of each operation's fastest measurement, grouping equal ones in a line. */
export function describeLimits(figures: readonly Measurement[]): readonly string[] {
  const fastest = new Map<string, Measurement>();
  for (const one of figures) {
    const known = fastest.get(one.operation);
    if (known === undefined || one.perSecond > known.perSecond) fastest.set(one.operation, one);
  }
  const operations = new Map<string, string[]>();
  for (const one of fastest.values()) {
    const why = explainLimit(one);
    operations.set(why, [...(operations.get(why) ?? []), one.operation]);
  }
  return Array.from(operations, ([why, names]) => `limit    ${names.join(', ')}: ${why}`);
}

function explainLimit(figures: Measurement): string {
  const { limit, askedPerSecond } = figures;
  switch (limit.type) {
    case 'generator':
      return 'the load generator is saturated: throughput is understated and latency overstated';
    case 'server':
      return `the server is saturated: a thread of ${limit.node} is always busy`;
    case 'machine':
      return 'the machine is saturated: all cores are in use';
    case 'waiting':
      if (fellBehind(figures)) {
        return (
          'no process is saturated, but a backlog built up: the store stalled, or the rate ' +
          'needs more --connections'
        );
      }
      return askedPerSecond !== null
        ? 'no process is saturated: the requested rate was reached'
        : 'no process is saturated: operations wait for disk, network or other nodes';
    case 'unknown':
      return 'unknown: this system does not report CPU use per process';
    default:
      return assertNever(limit);
  }
}

/** Returns a warning if other programs used a significant share of the CPU. */
export function describeOtherLoad(figures: readonly Measurement[]): readonly string[] {
  const most = Math.max(0, ...figures.map(({ othersCores }) => othersCores ?? 0));
  if (most <= OTHERS_CORES_MAX) return [];
  return [
    `note     other programs used up to ${most.toFixed(1)} cores: the store is faster on an idle machine`,
  ];
}
