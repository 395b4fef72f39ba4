import { fellBehind, type Figures } from './load/figures.ts';
import { assertNever } from '../../lib/assert.ts';

/** More than that of a core in use by others, and figures are theirs, too. */
const OTHERS_CORES_MAX = 0.35;

/** Who kept each operation from being faster, where it was fastest. Operations with the same answer share a line. */
export function describeLimits(figures: readonly Figures[]): readonly string[] {
  const fastest = new Map<string, Figures>();
  for (const one of figures) {
    const known = fastest.get(one.operation);
    if (known === undefined || one.perSecond > known.perSecond) fastest.set(one.operation, one);
  }
  const operations = new Map<string, string[]>();
  for (const one of fastest.values()) {
    const why = sentenceOn(one);
    operations.set(why, [...(operations.get(why) ?? []), one.operation]);
  }
  return Array.from(operations, ([why, names]) => `limit    ${names.join(', ')}: ${why}`);
}

function sentenceOn(figures: Figures): string {
  const { limit, askedPerSecond } = figures;
  switch (limit.type) {
    case 'generator':
      return 'the load generator is saturated. The store may do more, and latencies are too high';
    case 'server':
      return `the server is saturated: a thread of ${limit.node} never rests`;
    case 'machine':
      return 'the machine is saturated: all of its cores are in use';
    case 'waiting':
      if (fellBehind(figures)) {
        return 'nobody is saturated, but operations piled up: the store stalled, or the rate needs more --connections';
      }
      return askedPerSecond !== null
        ? 'nobody is saturated: more was not asked for'
        : 'nobody is saturated: operations wait for disk, network and other nodes';
    case 'unknown':
      return 'not known, as this system does not tell what processes use';
    default:
      return assertNever(limit);
  }
}

/** Says so when other programs kept the machine busy; empty otherwise. */
export function describeOthers(figures: readonly Figures[]): readonly string[] {
  const most = Math.max(0, ...figures.map(({ othersCores }) => othersCores ?? 0));
  if (most <= OTHERS_CORES_MAX) return [];
  return [
    `note     other programs used up to ${most.toFixed(1)} cores: on a quiet machine the store is faster`,
  ];
}
