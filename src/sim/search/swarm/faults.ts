import { nemeses } from '../../../../nemesis/index.ts';
import type { Capability } from '../../../contracts/cluster.ts';
import type { NemesisShape } from '../../../contracts/nemesis.ts';
import { assertNever } from '../../../lib/assert.ts';
import { MILLISECOND, SECOND } from '../../../lib/duration.ts';
import type { Random } from '../../../lib/prng.ts';
import type { RangeNs } from '../../profile.ts';
import { chance, logUniform, weighted } from '../draws.ts';
import type { FaultKind, ScheduledFault } from '../scenario.ts';
import { drawMembershipFault, drawSilence, MEMBERSHIP_LASTS, SILENCE_LASTS } from './membership.ts';
import { drawSenderDeath, drawTaste, SIM_FAMILIES, type SimFaultSetting } from './sim-faults.ts';
import { drawRareFaults, RARE_FAULTS, type RareFamily } from './rare-faults.ts';

/** What faults are drawn for. */
export interface FaultSetting {
  readonly nodes: number;
  readonly durationNs: number;
  /** The largest election timeout: what is long and what is short is measured in it. */
  readonly electionNs: number;
  /** Without faults for so long, a cluster must have made progress. */
  readonly calmNs: number;
  /** `bounded`: none jumps. `drifting`: they do in any case, and leases are what is looked at. */
  readonly clocks: 'any' | 'bounded' | 'drifting';
  /** Members come and go. */
  readonly changesMembers: boolean;
  /** Snapshots are sent again and again. */
  readonly compactsOften: boolean;
  /** Nodes have another election timeout once they were started again. */
  readonly changesTimeout: boolean;
  /** Since their logs are bounded by bytes. */
  readonly writesLongValues: boolean;
  /** Names of families that come in any case. */
  readonly asked?: readonly string[] | undefined;
}

interface Setting extends FaultSetting, SimFaultSetting {
  /** How much a seed likes each shape of a nemesis. */
  readonly shapes: ReadonlyMap<NemesisShape, number>;
}

/**
 * What a simulated cluster lets a nemesis break. What it can be asked for itself is drawn apart from that, and the
 * simulator has faults of disks and clocks of its own.
 */
const SIMULATED: ReadonlySet<Capability> = new Set<Capability>(['processes', 'links']);
const BREAKING = [...nemeses.values()].filter(({ requires }) => SIMULATED.has(requires));
/**
 * Drawn together. Every other kind is a rare fault, and has random numbers of its own: so a new kind leaves
 * seeds that do not draw it as they are.
 */
const TOGETHER: ReadonlySet<string> = new Set(['partition', 'kill', 'pause', 'slow', 'reset']);
const drawnTogether = BREAKING.filter(({ kind }) => TOGETHER.has(kind));

function drawnShapesOf(kind: string): readonly NemesisShape[] {
  return (nemeses.get(kind)?.shapes ?? []).filter(({ isOnlyByName }) => isOnlyByName !== true);
}

function drawShapes(random: Random): ReadonlyMap<NemesisShape, number> {
  const all = drawnTogether.flatMap(({ kind }) => drawnShapesOf(kind));
  return new Map(all.map((shape) => [shape, logUniform(random, 1, 100)]));
}

/** One sort of fault that a seed turns on or off as a whole. */
export interface Family {
  readonly name: string;
  readonly nodesMin: number;
  readonly isBackground?: true;
  /** In election timeouts. */
  readonly lasts: { readonly min: number; readonly max: number };
  readonly draw: (setting: Setting, random: Random) => FaultKind;
}

const FAMILIES: readonly Family[] = [
  ...drawnTogether.map(({ kind }) => ofNemesis(kind)),
  ...SIM_FAMILIES.map(({ draw, ...family }): Family => ({
    ...family,
    draw: (setting, random) => ({ type: 'sim', fault: draw(setting, random) }),
  })),
];

const RARE: readonly RareFamily[] = [
  ...RARE_FAULTS,
  ...BREAKING.filter(({ kind }) => !TOGETHER.has(kind)).map(({ kind }) => ({
    ...ofNemesis(kind),
    share: 0.1,
    mayCome: () => true,
  })),
];

function ofNemesis(kind: string): Family {
  const shapes = drawnShapesOf(kind);
  return {
    name: kind,
    nodesMin: Math.min(...shapes.map(({ nodesMin }) => nodesMin)),
    lasts: { min: 0.1, max: 12 },
    draw: (setting, random) => {
      const fitting = shapes
        .filter(({ nodesMin }) => nodesMin <= setting.nodes)
        .map((one): [number, NemesisShape] => [setting.shapes.get(one) ?? 1, one]);
      return { type: 'nemesis', kind, shape: weighted(random, fitting).shape };
    },
  };
}

/** Per lane: a schedule that nobody could read finds nothing that a shorter one does not. */
const FAULTS_PER_LANE_MAX = 80;

/**
 * The faults of a seed, spread over its whole time. Which families it knows at all is drawn first: what
 * is on everywhere hides what only one thing alone, or a rare pair, can bring about.
 */
export function drawFaults(given: FaultSetting, random: Random): readonly ScheduledFault[] {
  const setting: Setting = {
    ...given,
    taste: drawTaste(random.fork('taste')),
    shapes: drawShapes(random.fork('shapes')),
  };
  const families = drawFamilies(setting, random.fork('families'));
  const calm = calmStretches(setting, random.fork('calm'));
  const lanes = weighted(random.fork('lanes'), [
    [2, 1],
    [3, 2],
    [3, 3],
    [2, 5],
  ]);
  const faults: ScheduledFault[] = [];
  if (given.changesMembers) {
    const lane = { setting, families: MEMBERSHIP, calm, lane: 'membership' };
    faults.push(...drawLane(lane, random.fork('lane/membership')));
    const silences = random.fork('lane/silence');
    if (chance(silences, 1)) {
      faults.push(...drawLane({ ...lane, families: SILENCE, lane: 'silence' }, silences));
    }
  }
  const senders = random.fork('lane/senders');
  if (
    given.nodes > 2 &&
    given.clocks !== 'drifting' &&
    chance(senders, given.compactsOften ? 1 : 0.1)
  ) {
    const lane = { setting, families: SENDERS, calm, lane: 'senders' };
    faults.push(...drawLane(lane, senders));
  }
  const asked = FAMILIES.filter(({ name }) => given.asked?.includes(name));
  for (const family of [...asked, ...drawRareFaults(RARE, given, random.fork('rare'))]) {
    const { name } = family;
    const lane = { setting, families: [[1, family]] as const, calm, lane: name };
    faults.push(...drawLane(lane, random.fork(`lane/${name}`)));
  }
  const background = drawBackground(families, random.fork('background'));
  if (background !== undefined) {
    const lane = { setting, families: background, calm, lane: 'background' };
    faults.push(...drawLane(lane, random.fork('lane/background')));
  }
  for (let lane = 0; lane < lanes && families.length > 0; lane++) {
    faults.push(...drawLane({ setting, families, calm, lane }, random.fork(`lane/${lane}`)));
  }
  return faults.toSorted((a, b) => a.atNs - b.atNs);
}

/** Beside whatever else a seed has. */
const MEMBERSHIP: Weighted = [
  [
    1,
    {
      name: 'membership',
      nodesMin: 1,
      lasts: MEMBERSHIP_LASTS,
      draw: (_, random) => ({ type: 'sim', fault: drawMembershipFault(random) }),
    },
  ],
];

/** And beside these changes, in some seeds. */
const SILENCE: Weighted = [
  [
    1,
    {
      name: 'silence',
      nodesMin: 1,
      lasts: SILENCE_LASTS,
      draw: ({ electionNs }, random) => ({ type: 'sim', fault: drawSilence(electionNs, random) }),
    },
  ],
];

/** In some seeds, beside whatever else they have. */
const SENDERS: Weighted = [
  [
    1,
    {
      name: 'snapshot-sender',
      nodesMin: 3,
      lasts: { min: 4, max: 24 },
      draw: (_, random) => ({ type: 'sim', fault: drawSenderDeath(random) }),
    },
  ],
];

type Weighted = readonly (readonly [number, Family])[];

function drawFamilies({ nodes, clocks, changesTimeout }: FaultSetting, random: Random): Weighted {
  const possible = FAMILIES.filter(
    ({ nodesMin, name }) => nodesMin <= nodes && (clocks !== 'bounded' || name !== 'clock-jump'),
  );
  if (clocks === 'drifting') {
    // Fast clocks make leaders; only a slow one that is cut off believes in its lease for too long.
    const names = ['transfer', 'partition', ...(changesTimeout ? ['kill'] : [])];
    return possible.filter(({ name }) => names.includes(name)).map((family) => [1, family]);
  }
  const kind = weighted(random, [
    [1, 'none'],
    [3, 'one'],
    [2, 'all'],
    [14, 'some'],
  ] as const);
  switch (kind) {
    case 'none':
      return [];
    case 'one':
      return [[1, random.pick(possible)]];
    case 'all':
      return possible.map((family) => [1, family]);
    case 'some': {
      const some = possible.filter(() => chance(random, 0.4));
      return some.map((family) => [logUniform(random, 1, 10), family]);
    }
    default:
      return assertNever(kind);
  }
}

/** One fault that is on most of the time, and that others overlap. */
function drawBackground(families: Weighted, random: Random): Weighted | undefined {
  const possible = families.filter(([, { isBackground }]) => isBackground === true);
  if (possible.length === 0 || chance(random, 0.3)) return undefined;
  const lasts = { min: 8, max: 60 };
  return [[1, { ...weighted(random, possible), lasts }]];
}

/** Times in which no fault comes, and none is left. None where a run is too short for one. */
function calmStretches({ durationNs, calmNs }: FaultSetting, random: Random): readonly RangeNs[] {
  const countMax = Math.min(4, Math.floor(durationNs / (4 * calmNs)));
  const count = random.integer(0, countMax);
  return Array.from({ length: count }, (_, i) => {
    const shareNs = durationNs / count;
    const minNs = Math.floor(i * shareNs + random.float() * (shareNs - calmNs));
    return { minNs, maxNs: minNs + calmNs };
  });
}

interface Lane {
  readonly setting: Setting;
  readonly families: Weighted;
  readonly calm: readonly RangeNs[];
  /** Names the seeds of its faults. */
  readonly lane: number | string;
}

/** One fault after the other; other lanes overlap it. */
function drawLane({ setting, families, calm, lane }: Lane, random: Random): ScheduledFault[] {
  const { durationNs, electionNs } = setting;
  const least = Math.max(100 * MILLISECOND, durationNs / FAULTS_PER_LANE_MAX);
  const gapNs = logUniform(
    random,
    least,
    Math.max(2 * least, Math.min(10 * SECOND, durationNs / 4)),
  );
  const faults: ScheduledFault[] = [];
  let atNs = 0;
  for (;;) {
    atNs += Math.round(2 * gapNs * random.float());
    if (atNs >= durationNs) return faults;
    const family = weighted(random, families);
    const { lasts } = family;
    const seed = `${lane}/${faults.length}`;
    const wishedNs = logUniform(random, lasts.min * electionNs, lasts.max * electionNs);
    const what = family.draw(setting, random.fork(seed));
    const stretch = calm.find((one) => one.maxNs > atNs && one.minNs < atNs + wishedNs);
    if (stretch !== undefined && stretch.minNs <= atNs) {
      atNs = stretch.maxNs;
      continue;
    }
    const endNs = Math.min(atNs + wishedNs, stretch?.minNs ?? durationNs, durationNs);
    faults.push({ atNs, durationNs: Math.max(1, endNs - atNs), seed, what });
    atNs = endNs;
  }
}
