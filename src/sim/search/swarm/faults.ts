import { nemeses } from '../../../../nemesis/index.ts';
import type { Capability } from '../../../contracts/cluster.ts';
import type { NemesisShape } from '../../../contracts/nemesis.ts';
import { assertNever } from '../../../lib/assert.ts';
import { MILLISECOND, SECOND } from '../../../lib/duration.ts';
import type { SeededRandomGenerator } from '../../../lib/prng.ts';
import type { RangeNs } from '../../profile.ts';
import { drawBernoulli, logUniform, pickWeighted } from '../draws.ts';
import type { NemesisOrSimFault, ScheduledFault } from '../scenario.ts';
import { MEMBERSHIP_CHANGE_FAMILY, MUTED_LEADER_FAULT_FAMILY } from './membership.ts';
import { type RareFaultEligibility, RARE_FAULTS } from './rare-faults.ts';
import {
  drawFaultBias,
  SIM_FAULT_FAMILIES,
  type SimFaultDrawParameters,
  type SimFaultFamily,
  SNAPSHOT_SENDER_CRASH_FAMILY,
} from './sim-faults.ts';
import type { ScenarioFaultParameters } from './parameters.ts';

interface WeightedFaultParameters extends ScenarioFaultParameters, SimFaultDrawParameters {
  /** The weight of each nemesis shape for this seed. */
  readonly shapes: ReadonlyMap<NemesisShape, number>;
}

/**
 * The capabilities whose nemeses the swarm draws. Admin operations are drawn separately, and the
 * simulator has its own disk and clock faults.
 */
const SIMULATED_CAPABILITIES: ReadonlySet<Capability> = new Set<Capability>(['processes', 'links']);
const SIMULATED_NEMESES = [...nemeses.values()].filter(
  ({ kind, requires }) =>
    SIMULATED_CAPABILITIES.has(requires) && eligibleFaultShapes(kind).length > 0,
);
/**
 * The nemesis kinds that share one PRNG stream. Any other kind is a rare fault with its own stream,
 * so that adding a kind does not change the seeds that do not draw it.
 */
const NEMESES_SHARING_PRNG_STREAM: ReadonlySet<string> = new Set([
  'partition',
  'kill',
  'pause',
  'slow',
  'reset',
]);
const drawnTogether = SIMULATED_NEMESES.filter(({ kind }) => NEMESES_SHARING_PRNG_STREAM.has(kind));

function eligibleFaultShapes(kind: string): readonly NemesisShape[] {
  return (nemeses.get(kind)?.shapes ?? []).filter(
    ({ isOnlyByName, needsLinkProxies }) => isOnlyByName !== true && needsLinkProxies !== true,
  );
}

function drawFaultShapeWeights(random: SeededRandomGenerator): ReadonlyMap<NemesisShape, number> {
  const all = drawnTogether.flatMap(({ kind }) => eligibleFaultShapes(kind));
  return new Map(all.map((shape) => [shape, logUniform(random, 1, 100)]));
}

/** A group of faults that a seed enables or disables as a whole. */
interface FaultFamily extends Omit<SimFaultFamily, 'draw'> {
  readonly draw: (
    setting: WeightedFaultParameters,
    random: SeededRandomGenerator,
  ) => NemesisOrSimFault;
}

const FAULT_FAMILIES: readonly FaultFamily[] = [
  ...drawnTogether.map(({ kind }) => makeNemesisFaultFamily(kind)),
  ...SIM_FAULT_FAMILIES.map(toFaultFamily),
];

const RARE_FAULT_FAMILIES: readonly (FaultFamily & RareFaultEligibility)[] = [
  ...RARE_FAULTS.map((family) => ({ ...family, draw: toFaultFamily(family).draw })),
  ...SIMULATED_NEMESES.filter(({ kind }) => !NEMESES_SHARING_PRNG_STREAM.has(kind)).map(
    ({ kind }) => ({
      ...makeNemesisFaultFamily(kind),
      share: 0.1,
    }),
  ),
];

function toFaultFamily({ draw, ...family }: SimFaultFamily): FaultFamily {
  return { ...family, draw: (setting, random) => ({ type: 'sim', fault: draw(setting, random) }) };
}

function drawRareFamilies(
  setting: ScenarioFaultParameters,
  random: SeededRandomGenerator,
): readonly FaultFamily[] {
  return RARE_FAULT_FAMILIES.filter(({ name, share, nodesMin, isEligible }) => {
    if (setting.nodes < nodesMin || isEligible?.(setting) === false) return false;
    return (
      setting.requiredFamilies?.includes(name) === true || drawBernoulli(random.fork(name), share)
    );
  });
}

function makeNemesisFaultFamily(kind: string): FaultFamily {
  const shapes = eligibleFaultShapes(kind);
  return {
    name: kind,
    nodesMin: Math.min(...shapes.map(({ nodesMin }) => nodesMin)),
    lasts: { min: 0.1, max: 12 },
    draw: (setting, random) => {
      const compatible = shapes
        .filter(({ nodesMin }) => nodesMin <= setting.nodes)
        .map((one): [number, NemesisShape] => [setting.shapes.get(one) ?? 1, one]);
      return { type: 'nemesis', kind, shape: pickWeighted(random, compatible).shape };
    },
  };
}

/** More faults in one lane would make a schedule unreadable without finding more bugs. */
const FAULTS_PER_SEQUENCE_MAX = 80;

/**
 * Draws the faults of a seed over its entire duration. The enabled families are drawn first,
 * because enabling everything hides bugs that need one fault alone or a rare pair.
 */
export function drawFaults(
  given: ScenarioFaultParameters,
  random: SeededRandomGenerator,
): readonly ScheduledFault[] {
  const setting: WeightedFaultParameters = {
    ...given,
    faultBias: drawFaultBias(random.fork('taste')),
    shapes: drawFaultShapeWeights(random.fork('shapes')),
  };
  const families = drawFaultFamilies(setting, random.fork('families'));
  const calm = drawFaultFreeIntervals(setting, random.fork('calm'));
  const lanes = pickWeighted(random.fork('lanes'), [
    [2, 1],
    [3, 2],
    [3, 3],
    [2, 5],
  ]);
  const faults: ScheduledFault[] = [];
  const addLane = (
    lane: string,
    choices: WeightedFaultFamilies,
    stream = random.fork(`lane/${lane}`),
  ) => faults.push(...drawFaultSequence({ setting, families: choices, calm, lane }, stream));
  if (given.changesMembers) {
    addLane('membership', [[1, toFaultFamily(MEMBERSHIP_CHANGE_FAMILY)]]);
    const silences = random.fork('lane/silence');
    // This draw is always true, but removing it would change the faults of existing seeds.
    if (drawBernoulli(silences, 1))
      addLane('silence', [[1, toFaultFamily(MUTED_LEADER_FAULT_FAMILY)]], silences);
  }
  const senders = random.fork('lane/senders');
  const mayCrashSenders = given.nodes > 2 && given.clocks !== 'drifting';
  if (mayCrashSenders && drawBernoulli(senders, given.compactsOften ? 1 : 0.1)) {
    addLane('senders', [[1, toFaultFamily(SNAPSHOT_SENDER_CRASH_FAMILY)]], senders);
  }
  const required = FAULT_FAMILIES.filter(({ name }) => given.requiredFamilies?.includes(name));
  for (const family of [...required, ...drawRareFamilies(given, random.fork('rare'))]) {
    addLane(family.name, [[1, family]]);
  }
  const background = drawBackgroundFaultFamily(families, random.fork('background'));
  if (background !== undefined) addLane('background', background);
  for (let lane = 0; lane < lanes && families.length > 0; lane++) addLane(String(lane), families);
  return faults.toSorted((a, b) => a.atNs - b.atNs);
}

type WeightedFaultFamilies = readonly (readonly [number, FaultFamily])[];

function drawFaultFamilies(
  { nodes, clocks, changesTimeout }: ScenarioFaultParameters,
  random: SeededRandomGenerator,
): WeightedFaultFamilies {
  const possible = FAULT_FAMILIES.filter(
    ({ nodesMin, name }) => nodesMin <= nodes && (clocks !== 'bounded' || name !== 'clock-jump'),
  );
  if (clocks === 'drifting') {
    // Fast clocks tend to win elections, but only an isolated leader with a slow clock overstays
    // its lease.
    const names = ['transfer', 'partition', ...(changesTimeout ? ['kill'] : [])];
    return possible.filter(({ name }) => names.includes(name)).map((family) => [1, family]);
  }
  const kind = pickWeighted(random, [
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
      const some = possible.filter(() => drawBernoulli(random, 0.4));
      return some.map((family) => [logUniform(random, 1, 10), family]);
    }
    default:
      return assertNever(kind);
  }
}

/** Draws one long-lasting fault family that the other faults overlap. */
function drawBackgroundFaultFamily(
  families: WeightedFaultFamilies,
  random: SeededRandomGenerator,
): WeightedFaultFamilies | undefined {
  const possible = families.filter(([, { isBackground }]) => isBackground === true);
  if (possible.length === 0 || drawBernoulli(random, 0.3)) return undefined;
  const lasts = { min: 8, max: 60 };
  return [[1, { ...pickWeighted(random, possible), lasts }]];
}

/** Draws the fault-free intervals. A short run has none. */
function drawFaultFreeIntervals(
  { durationNs, calmNs }: ScenarioFaultParameters,
  random: SeededRandomGenerator,
): readonly RangeNs[] {
  const countMax = Math.min(4, Math.floor(durationNs / (4 * calmNs)));
  const count = random.integer(0, countMax);
  return Array.from({ length: count }, (_, i) => {
    const shareNs = durationNs / count;
    const minNs = Math.floor(i * shareNs + random.float() * (shareNs - calmNs));
    return { minNs, maxNs: minNs + calmNs };
  });
}

interface FaultSequenceSpec {
  readonly setting: WeightedFaultParameters;
  readonly families: WeightedFaultFamilies;
  readonly calm: readonly RangeNs[];
  /** The prefix of the seeds of the lane's faults. */
  readonly lane: string;
}

/** Draws a sequence of non-overlapping faults. Different lanes overlap each other. */
function drawFaultSequence(
  { setting, families, calm, lane }: FaultSequenceSpec,
  random: SeededRandomGenerator,
): ScheduledFault[] {
  const { durationNs, electionNs } = setting;
  const least = Math.max(100 * MILLISECOND, durationNs / FAULTS_PER_SEQUENCE_MAX);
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
    const family = pickWeighted(random, families);
    const { lasts } = family;
    const seed = `${lane}/${faults.length}`;
    const wishedNs = logUniform(random, lasts.min * electionNs, lasts.max * electionNs);
    const what = family.draw(setting, random.fork(seed));
    const interval = calm.find((one) => one.maxNs > atNs && one.minNs < atNs + wishedNs);
    if (interval !== undefined && interval.minNs <= atNs) {
      atNs = interval.maxNs;
      continue;
    }
    const endNs = Math.min(atNs + wishedNs, interval?.minNs ?? durationNs, durationNs);
    faults.push({ atNs, durationNs: Math.max(1, endNs - atNs), seed, what });
    atNs = endNs;
  }
}
