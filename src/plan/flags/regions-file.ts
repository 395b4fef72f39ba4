import { z } from 'zod';
import type { NodeId } from '../../contracts/names.ts';
import { MILLISECOND, parseDuration, SECOND } from '../../lib/duration.ts';
import { usageError } from '../../lib/failure-message.ts';
import { errorMessage } from '../../lib/text.ts';
import { readTextFile } from '../../results/text-file.ts';

export const ROUND_TRIP_FORM = 'a duration with a unit, either 0ms or from 1ms to 10s';

const ROUND_TRIP_NS_MAX = 10 * SECOND;
const LISTED_REGIONS_MAX = 10;
/** Measurements of the two directions differ a little. A larger difference suggests a typing error. */
const DIRECTION_RATIO_MAX = 1.5;
const REGION_NAME = z
  .string()
  .regex(/^[^\p{C}\p{Zl}\p{Zp}]{1,60}$/u, 'expected a name of 1 to 60 printable characters');
const FILE_SCHEMA = z.strictObject({
  regions: z.array(REGION_NAME).min(1),
  rtt: z.record(z.string(), z.record(z.string(), z.unknown())),
  nodes: z.record(z.string(), z.string()).default({}),
});

export interface Regions {
  readonly names: readonly string[];
  /** The regions of the nodes that the file places itself. */
  readonly placedNodes: ReadonlyMap<string, string>;
  readonly roundTripNs: (a: string, b: string) => number;
  /** How the times differ from those in the file. */
  readonly adjustments: readonly string[];
}

/** Returns undefined unless the text is `ROUND_TRIP_FORM`. Timers cannot produce shorter times. */
export function parseRoundTrip(text: string): number | undefined {
  const ns = parseDuration(text) ?? NaN;
  return ns === 0 || (ns >= MILLISECOND && ns <= ROUND_TRIP_NS_MAX) ? ns : undefined;
}

/**
 * Reads the file of `--rtt`. It may place more nodes than a run has, because hunts and comparisons
 * vary the size of the cluster.
 *
 * @param serverNodes - the nodes whose names are not n1, n2 and so on
 * @throws UserError (`usage`, GONG-E985)
 */
export function readRegionsFile(path: string, serverNodes: readonly NodeId[]): Regions {
  try {
    return parseRegions(JSON.parse(readTextFile(path)), serverNodes);
  } catch (cause) {
    throw usageError({
      code: 'GONG-E985',
      what: `cannot read the regions of --rtt ${path}`,
      why: errorMessage(cause),
      fix: 'pass a file such as {"regions": ["us", "eu"], "rtt": {"us": {"eu": "80ms"}}}; see docs/guides/round-trips.md',
    });
  }
}

function parseRegions(document: unknown, serverNodes: readonly string[]): Regions {
  const { data, error } = FILE_SCHEMA.safeParse(document);
  if (data === undefined) {
    const [issue] = error.issues;
    throw new Error(`${issue?.path.join('.') || 'the document'}: ${issue?.message}`);
  }
  const { regions, rtt, nodes } = data;
  const names = new Set<string>();
  for (const name of regions) {
    if (names.has(name)) throw new Error(`regions: ${name} appears twice`);
    names.add(name);
  }
  for (const [node, region] of Object.entries(nodes)) {
    requireRegion(names, region, `nodes.${node}`);
    if (/^n[1-9]\d*$/.test(node) || serverNodes.includes(node)) continue;
    const known = [...serverNodes, 'n1', 'n2'].join(', ');
    throw new Error(`nodes.${node}: the nodes are named ${known} and so on`);
  }
  const times = new Map<string, number>();
  const adjustments = new Set<string>();
  for (const [pair, [there, back]] of parseTimes(names, rtt)) {
    const meanNs = Math.round((there + back) / 2);
    const ns = meanNs < MILLISECOND ? Math.round(meanNs / MILLISECOND) * MILLISECOND : meanNs;
    if (there !== back) adjustments.add('means of both directions');
    if (ns !== meanNs) adjustments.add('times below 1 ms rounded');
    times.set(pair, ns);
  }
  return {
    names: regions,
    placedNodes: new Map(Object.entries(nodes)),
    roundTripNs: (a, b) => times.get(pairKey(a, b)) ?? 0,
    adjustments: [...adjustments],
  };
}

/** Returns the times of both directions for each pair. */
function parseTimes(
  names: ReadonlySet<string>,
  rows: z.infer<typeof FILE_SCHEMA>['rtt'],
): ReadonlyMap<string, readonly [number, number]> {
  const times = new Map<string, readonly [number, number]>();
  for (const [a, row] of Object.entries(rows)) {
    for (const [b, text] of Object.entries(row)) {
      const location = `rtt.${a}.${b}`;
      for (const region of [a, b]) requireRegion(names, region, location);
      const ns = typeof text === 'string' ? parseDuration(text) : undefined;
      if (ns === undefined || ns > ROUND_TRIP_NS_MAX)
        throw new Error(`${location}: expected a duration with a unit, of at most 10s`);
      const [other = ns] = times.get(pairKey(a, b)) ?? [];
      if (Math.max(ns, other) > DIRECTION_RATIO_MAX * Math.min(ns, other) + MILLISECOND)
        throw new Error(
          `${location} differs too much from rtt.${b}.${a}, which is the same round trip`,
        );
      times.set(pairKey(a, b), [other, ns]);
    }
  }
  for (const a of names) {
    const missing = names.values().find((b) => a !== b && !times.has(pairKey(a, b)));
    if (missing !== undefined) throw new Error(`rtt lacks the time between ${a} and ${missing}`);
  }
  return times;
}

function requireRegion(names: ReadonlySet<string>, region: string, location: string): void {
  if (names.has(region)) return;
  const listed = [...names.values().take(LISTED_REGIONS_MAX)].join(', ');
  const others = names.size - LISTED_REGIONS_MAX;
  const all = others > 0 ? `${listed} and ${others} more` : listed;
  throw new Error(`${location}: ${region} is not one of the regions ${all}`);
}

function pairKey(a: string, b: string): string {
  return [a, b].toSorted().join('\n');
}
