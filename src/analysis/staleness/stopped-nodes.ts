import { SECOND } from '../../lib/duration.ts';
import type { LagEpisode, NodeObservations } from './visibility.ts';

/** One or two stale reads at the end of a history are usual for a node that only lags. */
const STALE_READS_MIN = 3;
/** The final age must exceed the node's largest earlier lag by this factor, or far exceed its median. */
const RECORD_FACTOR = 1.1;
const [MEDIAN_FACTOR, MEDIAN_MARGIN_NS] = [5, SECOND / 2];

/**
 * Decides from a history alone whether a node has stopped advancing: it ends with reads whose age
 * keeps growing, beyond any lag that the node has overcome before.
 *
 * @returns the age of the node's stalest read at the end; undefined if the node has not stopped
 */
export function findStoppedAgeNs(node: NodeObservations): number | undefined {
  const { episodes, lastReadNs, newestReturnedNs } = node;
  const stalest = episodes
    .filter((one) => one.isPending && lastReadNs - one.lastMissNs <= ageOf(one) / 2)
    .toSorted((a, b) => ageOf(b) - ageOf(a))[0];
  if (stalest === undefined) return undefined;
  // If each key is read only once, the stalest read is not the first that shows the stop.
  const later = episodes.filter(
    (one) => one.confirmedNs >= stalest.confirmedNs || one.invokedNs > newestReturnedNs,
  );
  if (later.reduce((sum, { misses }) => sum + misses, 0) < STALE_READS_MIN) return undefined;
  const overcome = Float64Array.from(
    episodes.filter(
      (one) => one.confirmedNs < stalest.confirmedNs && one.invokedNs <= newestReturnedNs,
    ),
    ageOf,
  ).sort();
  const [median = 0, record = 0] = [overcome[overcome.length >> 1], overcome.at(-1)];
  const expectedNs = Math.min(RECORD_FACTOR * record, MEDIAN_FACTOR * median + MEDIAN_MARGIN_NS);
  return ageOf(stalest) > expectedNs ? ageOf(stalest) : undefined;
}

function ageOf({ confirmedNs, lastMissNs }: LagEpisode): number {
  return lastMissNs - confirmedNs;
}
