import type { Link } from './names.ts';

/** The round-trip times that the links between nodes have without any fault. */
export interface RoundTrips {
  /** Every directed link of the cluster. Opposite links have the same time. */
  readonly links: readonly (Link & { readonly roundTripNs: number })[];
  /** One line for plans and results, such as `40 ms between all nodes`. */
  readonly description: string;
}

export function findRoundTripNs(roundTrips: RoundTrips | undefined, { from, to }: Link): number {
  return roundTrips?.links.find((one) => one.from === from && one.to === to)?.roundTripNs ?? 0;
}

export function findLongestRoundTripNs(roundTrips: RoundTrips | undefined): number {
  return Math.max(0, ...listDelayedLinks(roundTrips).map(({ roundTripNs }) => roundTripNs));
}

export function listDelayedLinks(roundTrips: RoundTrips | undefined): RoundTrips['links'] {
  return roundTrips?.links.filter(({ roundTripNs }) => roundTripNs > 0) ?? [];
}
