import { MILLISECOND, SECOND } from '../../../lib/duration.ts';
import type { SeededRandomGenerator } from '../../../lib/prng.ts';
import type { CrashFault } from '../../faults/crash.ts';
import type { DiskFaultMode } from '../../faults/disk.ts';
import type { SimFault } from '../../faults/faults.ts';
import type { LinkSelector } from '../../faults/network.ts';
import type { VictimSelector } from '../../faults/victims.ts';
import { PORT_CALLS } from '../../node-ports.ts';
import { drawBernoulli, logUniform, pickWeighted } from '../draws.ts';

/** The properties of a scenario that influence its simulator-only faults. */
export interface SimFaultDrawParameters {
  readonly nodes: number;
  /** The maximum election timeout. */
  readonly electionNs: number;
  readonly faultBias: SeedFaultPreferences;
}

/**
 * The fault preferences of a seed. They are drawn once so that its faults hit the same spot
 * repeatedly, since scattered faults rarely combine into a bug.
 */
export interface SeedFaultPreferences {
  readonly victims: readonly (readonly [number, VictimSelector])[];
  readonly links: readonly (readonly [number, LinkDirection])[];
  readonly calls: readonly CrashFault['call'][];
  /** The upper limit for the number of the port call at which a process crashes. */
  readonly nthMax: number;
}

const VICTIM_SELECTORS = ['one', 'leader', 'follower', 'minority', 'majority', 'all'] as const;
const LINK_DIRECTIONS = ['sent', 'received', 'both', 'random'] as const;
type LinkDirection = (typeof LINK_DIRECTIONS)[number];

export function drawFaultBias(random: SeededRandomGenerator): SeedFaultPreferences {
  const bias = <T>(choices: readonly T[]): readonly (readonly [number, T])[] =>
    choices.map((choice) => [logUniform(random, 1, 100), choice]);
  return {
    victims: bias(VICTIM_SELECTORS),
    links: bias(LINK_DIRECTIONS),
    calls: drawBernoulli(random, 0.5)
      ? ['any', ...PORT_CALLS]
      : random.shuffle<CrashFault['call']>(PORT_CALLS).slice(0, random.integer(1, 3)),
    nthMax: logUniform(random, 1, 100),
  };
}

/** A family of simulator-only faults. */
export interface SimFaultFamily {
  readonly name: string;
  readonly nodesMin: number;
  /** Whether the fault does little alone and should run long, alongside other faults. */
  readonly isBackground?: true;
  /** The duration range, in election timeouts. */
  readonly lasts: { readonly min: number; readonly max: number };
  readonly draw: (setting: SimFaultDrawParameters, random: SeededRandomGenerator) => SimFault;
}

const SHORT_FAULT_DURATION_RANGE = { min: 0.01, max: 3 };
const LONG_FAULT_DURATION_RANGE = { min: 0.2, max: 12 };

/** One family for each fault that `injectFault` can inject independently. */
export const SIM_FAULT_FAMILIES: readonly SimFaultFamily[] = [
  {
    name: 'messages',
    nodesMin: 2,
    isBackground: true,
    lasts: LONG_FAULT_DURATION_RANGE,
    draw: (setting, random) => {
      const { electionNs } = setting;
      const rate = (): number =>
        drawBernoulli(random, 0.4) ? 0 : logUniform(random, 1, 400) / 1000;
      return {
        type: 'network',
        links: drawLinkSelector(setting, random),
        trouble: {
          type: 'messages',
          lossRate: rate(),
          duplicateRate: rate(),
          reorderRate: rate(),
          // A message may arrive long after a new leader has taken over.
          lateNsMax: logUniform(random, MILLISECOND, 4 * electionNs),
        },
      };
    },
  },
  {
    name: 'cut-links',
    nodesMin: 2,
    lasts: LONG_FAULT_DURATION_RANGE,
    draw: (setting, random) => ({
      type: 'network',
      links: drawLinkSelector(setting, random),
      trouble: { type: 'cut' },
    }),
  },
  {
    name: 'slow-links',
    nodesMin: 2,
    isBackground: true,
    lasts: LONG_FAULT_DURATION_RANGE,
    draw: (setting, random) => {
      const delayNs = logUniform(random, MILLISECOND, 2 * setting.electionNs);
      const jitterNs = random.integer(0, delayNs);
      return {
        type: 'network',
        links: drawLinkSelector(setting, random),
        trouble: { type: 'slow', delayNs, jitterNs },
      };
    },
  },
  {
    name: 'reset-links',
    nodesMin: 2,
    lasts: LONG_FAULT_DURATION_RANGE,
    draw: (setting, random) => ({
      type: 'network',
      links: drawLinkSelector(setting, random),
      trouble: { type: 'reset', everyNs: logUniform(random, 5 * MILLISECOND, setting.electionNs) },
    }),
  },
  {
    name: 'clock-drift',
    nodesMin: 1,
    isBackground: true,
    // The drift lasts long enough to overlap other faults.
    lasts: { min: 2, max: 60 },
    draw: ({ faultBias }, random) => {
      // Draw a realistic drift, or one large enough to expose any reliance on clocks.
      const ppm = drawBernoulli(random, 0.3)
        ? logUniform(random, 100, 50_000)
        : random.integer(50_000, 700_000);
      const partsPerMillion = drawBernoulli(random, 0.6) ? -ppm : ppm;
      return {
        type: 'clock',
        victims: pickWeighted(random, faultBias.victims),
        change: { type: 'drift', partsPerMillion },
      };
    },
  },
  {
    name: 'clock-jump',
    nodesMin: 1,
    lasts: SHORT_FAULT_DURATION_RANGE,
    draw: ({ faultBias }, random) => ({
      type: 'clock',
      victims: pickWeighted(random, faultBias.victims),
      change: { type: 'jump', aheadNs: logUniform(random, MILLISECOND, 60 * SECOND) },
    }),
  },
  {
    name: 'power-failure',
    nodesMin: 1,
    lasts: SHORT_FAULT_DURATION_RANGE,
    draw: makeVictimFaultGenerator('power-failure'),
  },
  {
    name: 'crash',
    nodesMin: 1,
    lasts: { min: 0.2, max: 5 },
    draw: ({ faultBias }, random) => ({
      type: 'crash',
      victims: pickWeighted(random, faultBias.victims),
      how: random.pick(['kill', 'power-failure']),
      call: random.pick(faultBias.calls),
      nth: logUniform(random, 1, faultBias.nthMax),
      moment: random.pick(['before', 'after']),
      again: pickWeighted(random, [
        [4, 0],
        [2, 1],
        [1, 3],
      ]),
    }),
  },
  {
    name: 'young-leader',
    nodesMin: 1,
    isBackground: true,
    lasts: { min: 2, max: 12 },
    draw: makeElectionCrashGenerator('young-leader'),
  },
  {
    name: 'young-voter',
    nodesMin: 2,
    isBackground: true,
    lasts: { min: 2, max: 12 },
    draw: makeElectionCrashGenerator('young-voter'),
  },
  {
    name: 'mute-leader',
    nodesMin: 3,
    isBackground: true,
    lasts: { min: 4, max: 24 },
    draw: ({ electionNs }, random) => ({
      type: 'mute-leader',
      // The delay spans a few round trips.
      afterNsMax: logUniform(random, MILLISECOND, 50 * MILLISECOND),
      lastsNsMax: logUniform(random, electionNs, 6 * electionNs),
    }),
  },
  {
    name: 'transfer',
    nodesMin: 2,
    lasts: SHORT_FAULT_DURATION_RANGE,
    draw: ({ faultBias }, random) => ({
      type: 'transfer',
      ...(drawBernoulli(random, 0.2) ? {} : { to: pickWeighted(random, faultBias.victims) }),
    }),
  },
  {
    name: 'slow-disk',
    nodesMin: 1,
    isBackground: true,
    lasts: LONG_FAULT_DURATION_RANGE,
    draw: ({ electionNs, faultBias }, random) => {
      const minNs = logUniform(random, MILLISECOND, electionNs);
      const addNs = { minNs, maxNs: logUniform(random, minNs, 2 * minNs) };
      return {
        type: 'disk',
        victims: pickWeighted(random, faultBias.victims),
        trouble: { type: 'slow', addNs },
      };
    },
  },
  {
    name: 'full-disk',
    nodesMin: 1,
    lasts: LONG_FAULT_DURATION_RANGE,
    draw: makeDiskFaultGenerator((random) => ({
      type: 'full',
      freeBytes: random.integer(0, 4096),
    })),
  },
  {
    name: 'failed-sync',
    nodesMin: 1,
    lasts: SHORT_FAULT_DURATION_RANGE,
    draw: makeDiskFaultGenerator(() => ({ type: 'failed-sync' })),
  },
  {
    name: 'read-errors',
    nodesMin: 1,
    lasts: LONG_FAULT_DURATION_RANGE,
    draw: makeDiskFaultGenerator((random) => ({
      type: 'read-errors',
      probability: logUniform(random, 10, 1000) / 1000,
    })),
  },
  {
    name: 'bit-flips',
    // Only a minority of disks may be damaged, which needs three nodes.
    nodesMin: 3,
    lasts: SHORT_FAULT_DURATION_RANGE,
    draw: makeDiskFaultGenerator((random) => ({
      type: 'bit-flips',
      count: logUniform(random, 1, 16),
    })),
  },
  {
    name: 'snapshot-flip',
    nodesMin: 3,
    lasts: SHORT_FAULT_DURATION_RANGE,
    draw: makeDiskFaultGenerator((random) => ({
      type: 'snapshot-flip',
      when: random.pick(['now', 'restart']),
    })),
  },
  {
    name: 'snapshot-flip-when-read',
    nodesMin: 3,
    isBackground: true,
    // The fault lasts long because followers rarely lag enough to need a snapshot.
    lasts: { min: 2, max: 60 },
    draw: () => ({
      type: 'disk',
      victims: 'all',
      trouble: { type: 'snapshot-flip', when: 'read' },
    }),
  },
];

/** Returns the `draw` of a disk fault family. The victims are drawn before the trouble. */
function makeDiskFaultGenerator(
  drawTrouble: (random: SeededRandomGenerator) => DiskFaultMode,
): SimFaultFamily['draw'] {
  return ({ faultBias }, random) => ({
    type: 'disk',
    victims: pickWeighted(random, faultBias.victims),
    trouble: drawTrouble(random),
  });
}

/** Crashes a node at some point while it sends a snapshot. */
export const SNAPSHOT_SENDER_CRASH_FAMILY: SimFaultFamily = {
  name: 'snapshot-sender',
  nodesMin: 3,
  lasts: { min: 4, max: 24 },
  draw: (_, random) => ({
    type: 'snapshot-sender',
    how: random.pick(['kill', 'power-failure']),
    call: 'any',
    nthMax: logUniform(random, 4, 100),
    moment: random.pick(['before', 'after']),
  }),
};

function makeElectionCrashGenerator(type: 'young-leader' | 'young-voter'): SimFaultFamily['draw'] {
  return ({ faultBias }, random) => ({
    type,
    how: random.pick(['kill', 'power-failure']),
    call: random.pick(faultBias.calls),
    nthMax: logUniform(random, 1, faultBias.nthMax),
    moment: random.pick(['before', 'after']),
  });
}

/** Returns the `draw` of a family whose only parameter is its victims. */
export function makeVictimFaultGenerator(
  type: 'power-failure' | 'lost-directory' | 'copied-directory' | 'absurd-term',
): SimFaultFamily['draw'] {
  return ({ faultBias }, random) => ({ type, victims: pickWeighted(random, faultBias.victims) });
}

function drawLinkSelector(
  { faultBias }: SimFaultDrawParameters,
  random: SeededRandomGenerator,
): LinkSelector {
  const direction = pickWeighted(random, faultBias.links);
  if (direction === 'random') return { count: logUniform(random, 1, 12) };
  return { of: pickWeighted(random, faultBias.victims), direction };
}
