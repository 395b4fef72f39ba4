/** The option `--rtt`. */
import { nameNodes } from '../../clusters/launch-request.ts';
import type { Cluster } from '../../contracts/cluster.ts';
import type { Link, NodeId } from '../../contracts/names.ts';
import {
  findLongestRoundTripNs,
  listDelayedLinks,
  type RoundTrips,
} from '../../contracts/round-trips.ts';
import { listServerNodes } from '../../contracts/servers.ts';
import { defined } from '../../lib/assert.ts';
import { formatDuration, MILLISECOND, SECOND } from '../../lib/duration.ts';
import { usageError } from '../../lib/failure-message.ts';
import type { RunFlags } from '../../lib/options/values.ts';
import { parseRoundTrip, readRegionsFile, type Regions, ROUND_TRIP_FORM } from './regions-file.ts';
import type { LoadedSystem } from '../load-system.ts';
import type { ClientLoadSettings } from '../../harness/controlled-load.ts';
import { DEFAULT_RUN_TIMEOUTS, type RunTimeouts } from '../../harness/run-options.ts';
import type { LaunchedSystem } from '../cluster-kinds/kind.ts';

/** A forwarded request takes two round trips, and so does an election. A timeout needs a margin. */
const TIMEOUT_ROUND_TRIPS_MIN = 4;
/** A replica may need this many round trips to reconnect and catch up after a heal. */
const CATCH_UP_ROUND_TRIPS = 10;
/** Some final reads are sequential, such as those that drain a queue. */
const FINAL_READ_ROUND_TRIPS = 200;

/**
 * Returns undefined without `--rtt`.
 *
 * @throws UserError (`usage`): GONG-E985 for an invalid value, GONG-E986 if it could have no effect
 */
export function readRoundTrips(
  { rtt, bin }: RunFlags,
  { clusterKind, target, nodes: members }: LoadedSystem & { readonly nodes: number },
  spares: number,
): RoundTrips | undefined {
  if (rtt === undefined) return undefined;
  const [own, servers] = [nameNodes(members + spares), listServerNodes(target.servers)];
  const roundTrips = /\.json$/i.test(rtt)
    ? placeInRegions(readRegionsFile(rtt, servers), [own, servers])
    : parseUniformTime(rtt, [...own, ...servers]);
  // Every cluster accepts zero, with which a variant or a replay overrides another value.
  if (parseRoundTrip(rtt) === 0) return clusterKind.hasRoundTrips === true ? roundTrips : undefined;
  const refuse = (subject: string, why: string, fix: string): Error =>
    usageError({
      code: 'GONG-E986',
      what: `--rtt ${rtt} cannot be used with ${subject}`,
      why,
      fix,
    });
  if (target.needsOwnAddresses === true) {
    const why = "its nodes bypass Gong's link proxies, which add the delay";
    throw refuse(target.name, why, 'remove --rtt');
  }
  if (clusterKind.hasRoundTrips !== true) {
    throw refuse(
      clusterKind.flag,
      'only the link proxies of a local cluster add round-trip times',
      bin === undefined
        ? 'let Gong start the nodes with --cluster local, or remove --rtt'
        : 'pass half of the time as --latency',
    );
  }
  if (listDelayedLinks(roundTrips).length > 0) return roundTrips;
  const isAlone = roundTrips.links.length === 0;
  throw refuse(
    isAlone ? 'one node' : 'these nodes',
    'no link between nodes would have a delay, and Gong does not delay its clients',
    isAlone
      ? 'pass --nodes 3, or remove --rtt'
      : 'place the nodes in regions with a time between them',
  );
}

function parseUniformTime(text: string, nodes: readonly NodeId[]): RoundTrips {
  const ns = parseRoundTrip(text);
  if (ns !== undefined)
    return {
      links: listLinks(nodes, () => ns),
      description: `${formatTime(ns)} between all nodes`,
    };
  throw usageError({
    code: 'GONG-E985',
    what: `--rtt ${text} is not a round-trip time`,
    why: `--rtt takes a .json file of regions, or ${ROUND_TRIP_FORM}`,
    fix: 'for example --rtt 40ms or --rtt regions.json',
  });
}

/** The nodes of each group take the regions in turn, so the size of one group moves no other node. */
function placeInRegions(
  { names, placedNodes, roundTripNs, adjustments }: Regions,
  groups: readonly (readonly NodeId[])[],
): RoundTrips {
  const regions = new Map(
    groups.flatMap((group) =>
      group.map((node, i) => [node, placedNodes.get(node) ?? names[i % names.length]] as const),
    ),
  );
  const regionOf = (node: NodeId): string => defined(regions.get(node), `${node} has no region`);
  const used = [...Map.groupBy(regions.keys(), regionOf)];
  const times = used.flatMap(([a, nodes], i) => [
    ...(nodes.length > 1 && roundTripNs(a, a) > 0
      ? [`within ${a} ${formatTime(roundTripNs(a, a))}`]
      : []),
    ...used.slice(i + 1).map(([b]) => `${a} to ${b} ${formatTime(roundTripNs(a, b))}`),
  ]);
  const places = used.map(([region, nodes]) => `${nodes.join(' ')} in ${region}`);
  return {
    links: listLinks(groups.flat(), ({ from, to }) => roundTripNs(regionOf(from), regionOf(to))),
    description: `${times.join(', ')} (${[places.join(', '), ...adjustments].join('; ')})`,
  };
}

function listLinks(nodes: readonly NodeId[], timeOf: (link: Link) => number): RoundTrips['links'] {
  return nodes.flatMap((from) =>
    nodes
      .filter((to) => to !== from)
      .map((to) => ({ from, to, roundTripNs: timeOf({ from, to }) })),
  );
}

function formatTime(ns: number): string {
  return `${ns / MILLISECOND} ms`;
}

/** Returns the line of a plan that states the round-trip times, or no line without `--rtt`. */
export function describeRoundTrips(config: {
  readonly roundTrips?: RoundTrips | undefined;
}): readonly string[] {
  return config.roundTrips === undefined ? [] : [`  rtt       ${config.roundTrips.description}`];
}

/** Adds the time that the final reads spend on the links. */
export function extendFinalReads(
  roundTrips: RoundTrips | undefined,
  limits: Partial<RunTimeouts>,
): Partial<RunTimeouts> {
  if (roundTrips === undefined) return limits;
  const longestNs = findLongestRoundTripNs(roundTrips);
  const { convergeNs, finalReadsNs } = { ...DEFAULT_RUN_TIMEOUTS, ...limits };
  return {
    ...limits,
    convergeNs: convergeNs + CATCH_UP_ROUND_TRIPS * longestNs,
    finalReadsNs: finalReadsNs + FINAL_READ_ROUND_TRIPS * longestNs,
  };
}

/** Returns a warning for each limit that the round trips may exhaust without any fault. */
export function warnOfTightLimits(
  { target, settings, roundTrips }: Pick<LaunchedSystem, 'target' | 'settings' | 'roundTrips'>,
  {
    operationNs,
    concurrency,
    ratePerSecond = 0,
  }: Pick<ClientLoadSettings, 'concurrency' | 'ratePerSecond'> & Pick<RunTimeouts, 'operationNs'>,
): readonly string[] {
  if (roundTrips === undefined) return [];
  const longestNs = findLongestRoundTripNs(roundTrips);
  const electionNs = target.electionTimeoutNsMax?.(settings) ?? Infinity;
  const timeouts = [
    ['the operation timeout', operationNs, 'operations may time out without a fault'],
    ['the longest election timeout', electionNs, 'elections may fail'],
  ] as const;
  const inFlight = Math.ceil((ratePerSecond * 2 * longestNs) / SECOND);
  const ofClients = `${concurrency} clients may not sustain ${ratePerSecond}/s with round trips of ${formatTime(longestNs)}: pass --concurrency ${inFlight} or more`;
  return timeouts
    .filter(([, ns]) => ns < TIMEOUT_ROUND_TRIPS_MIN * longestNs)
    .map(
      ([name, ns, effect]) =>
        `${name} of ${formatDuration(ns)} is less than ${TIMEOUT_ROUND_TRIPS_MIN} round trips of ${formatTime(longestNs)}, so ${effect}`,
    )
    .concat(concurrency < inFlight ? [ofClients] : []);
}

/**
 * Returns an error (GONG-E987) if no data has crossed a delayed link. Must be called after the load,
 * because nodes may connect only for a request.
 */
export async function findUnusedRoundTrips(
  roundTrips: RoundTrips | undefined,
  { links }: Cluster,
): Promise<Error | undefined> {
  const delayed = listDelayedLinks(roundTrips);
  if (delayed.length === 0) return undefined;
  const counters = await Promise.all(delayed.map(async (link) => links?.traffic(link)));
  if (counters.some((one) => (one?.forwardedBytes ?? 0) > 0)) return undefined;
  return usageError({
    code: 'GONG-E987',
    what: '--rtt had no effect on this run',
    why: 'no data crossed a delayed link: the nodes bypass the link proxies, or send nothing to each other',
    fix: 'send all traffic between nodes to the addresses in peers, or remove --rtt',
  });
}
