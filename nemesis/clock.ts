import type { EvidenceRequirement } from '../src/contracts/evidence.ts';
import type { ObservationFaultPhase } from '../src/contracts/machine.ts';
import type { Nemesis } from '../src/contracts/nemesis.ts';
import { defined } from '../src/lib/assert.ts';
import { formatDuration, SECOND } from '../src/lib/duration.ts';
import type { SeededRandomGenerator } from '../src/lib/prng.ts';
import { lastObservation, findMissingVictimEvidence } from './evidence.ts';
import { type FaultParameters, readInteger, requireVictims } from './fault-value.ts';
import { makeVictimSelectionShapes } from './node-shapes.ts';

/** Clock jumps range from an operator's mistake (10 s) to a dead clock battery (30 days). */
const CLOCK_JUMP_RANGE_S = { min: 10, max: 30 * 24 * 3600 };
/** A schedule file may specify a jump of up to ten years. */
const CLOCK_JUMP_NS_MAX = 10 * 365 * 24 * 3600 * SECOND;

/** The tolerance for clock readings, which have one-second resolution and may be delayed. */
const CLOCK_TOLERANCE_NS = 3 * SECOND;

/** Evidence that each victim's clock moved by the requested offset and was restored by the heal. */
const clockJumped: EvidenceRequirement = {
  name: 'clock-jumped',
  service: 'kept',
  describeMissing: (fault) =>
    findMissingVictimEvidence(fault, (node) => {
      const requestedNs = readClockJumpNs(fault.value);
      const aheadNs = (moment: ObservationFaultPhase): number | null | undefined =>
        lastObservation(fault, 'clock', node, moment)?.aheadNs;
      const beforeNs = aheadNs('before');
      const wrong = (moment: ObservationFaultPhase, expectedNs: number): string | undefined => {
        const found = aheadNs(moment);
        if (typeof beforeNs !== 'number' || typeof found !== 'number') {
          return 'it could not be read';
        }
        const movedNs = found - beforeNs;
        return Math.abs(movedNs - expectedNs) <= CLOCK_TOLERANCE_NS
          ? undefined
          : `it moved by ${formatSignedDuration(movedNs)}`;
      };
      const inForce = wrong('in-force', requestedNs);
      if (inForce !== undefined) {
        return `expected the clock of ${node} to move by ${formatSignedDuration(requestedNs)}, but ${inForce}`;
      }
      // Until the fault is healed, there is no post-heal observation.
      const healed = aheadNs('healed') === undefined ? undefined : wrong('healed', 0);
      return healed && `expected the clock of ${node} to be correct after the heal, but ${healed}`;
    }),
  describeObserved: (fault) =>
    fault.victims.flatMap((node) => {
      const aheadNs = lastObservation(fault, 'clock', node, 'in-force')?.aheadNs ?? undefined;
      if (aheadNs === undefined) return [];
      const side = aheadNs < 0 ? 'behind' : 'ahead';
      return [`the clock of ${node} was ${formatDuration(Math.abs(aheadNs))} ${side}`];
    }),
};

/**
 * Shifts the victims' wall clocks forward or back until the heal. Monotonic clocks are unaffected,
 * so a store that uses only monotonic time must not notice.
 */
export const clock: Nemesis = {
  kind: 'clock',
  requires: 'clocks',
  effects: [],
  about: 'shifts wall clocks forward or back by 10 s to 30 days',
  band: { label: 'clock', light: '#a16207', dark: '#fde047' },
  shapes: makeVictimSelectionShapes({
    evidence: [clockJumped],
    valueForVictims: (victims, _nodes, random) => ({
      nodes: victims,
      aheadNs: randomClockJump(random),
    }),
  }),
  async inject(cluster, fault) {
    const clocks = defined(cluster.clocks, 'the clock fault requires clock control');
    return clocks.shiftClocks(
      requireVictims(cluster, clock.kind, fault),
      readClockJumpNs(fault.value),
    );
  },
  healAll: async (cluster) => cluster.clocks?.healAll(),
  validateFault: ({ value }) => void readClockJumpNs(value),
};

/** Draws a jump with a log-uniform size and a random direction. */
function randomClockJump(random: SeededRandomGenerator): number {
  const seconds = Math.round(
    CLOCK_JUMP_RANGE_S.min * (CLOCK_JUMP_RANGE_S.max / CLOCK_JUMP_RANGE_S.min) ** random.float(),
  );
  return random.pick([1, -1]) * seconds * SECOND;
}

function readClockJumpNs(value: FaultParameters): number {
  const within = (min: number, max: number): number =>
    readInteger(clock.kind, value, { name: 'aheadNs', min, max });
  // A shorter jump would be indistinguishable from the measurement error.
  return within(-CLOCK_JUMP_NS_MAX, CLOCK_JUMP_NS_MAX) < 0
    ? within(-CLOCK_JUMP_NS_MAX, -CLOCK_JUMP_RANGE_S.min * SECOND)
    : within(CLOCK_JUMP_RANGE_S.min * SECOND, CLOCK_JUMP_NS_MAX);
}

function formatSignedDuration(ns: number): string {
  return `${ns < 0 ? '-' : '+'}${formatDuration(Math.abs(ns))}`;
}
