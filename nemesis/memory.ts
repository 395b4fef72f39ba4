import type { EvidenceRequirement } from '../src/contracts/evidence.ts';
import type { Nemesis } from '../src/contracts/nemesis.ts';
import { defined } from '../src/lib/assert.ts';
import { lastObservation, INCREASE_LOAD_HINT, findMissingVictimEvidence } from './evidence.ts';
import { type FaultParameters, readInteger, requireVictims } from './fault-value.ts';
import { makeVictimSelectionShapes } from './node-shapes.ts';

const BYTES_PER_KIB = 1024;
/** A busy node exceeds this much spare memory within seconds. */
const SPARE_MEMORY_RANGE_KIB = { min: 512, max: 1024 };
/** The maximum that a schedule file may specify. */
const SPARE_MEMORY_BYTES_MAX = 2 ** 40;

/** The kernel charges memory in batches of this size, so a smaller remainder is unusable. */
const CGROUP_CHARGE_BATCH_BYTES = 2 ** 18;

/**
 * Evidence that at least one victim hit its memory limit and that every victim runs after the heal.
 * One is enough, because the other nodes become idle once too many are OOM-killed.
 */
const memoryLimitReached: EvidenceRequirement = {
  name: 'memory-short',
  service: 'slow',
  describeMissing(fault) {
    const { seen = [], victims, processes } = fault;
    const isShort = seen.some(
      (observation) =>
        observation.type === 'shortage' &&
        (observation.isKilled ||
          (observation.memoryLeftBytes !== null &&
            observation.memoryLeftBytes < CGROUP_CHARGE_BATCH_BYTES)),
    );
    if (!isShort) {
      const who = victims.length === 1 ? victims.join('') : `one of ${victims.join(', ')}`;
      return `expected ${who} to reach its memory limit, but none did: ${INCREASE_LOAD_HINT}`;
    }
    return findMissingVictimEvidence(fault, (node) => {
      const isOver = lastObservation(fault, 'shortage', node, 'healed') !== undefined;
      const isDown = processes.some((one) => one.node === node && one.pidAfter === null);
      return isOver && isDown
        ? `expected ${node} to be running after the heal, but it is down`
        : undefined;
    });
  },
  describeObserved: ({ seen = [], victims }) =>
    victims.flatMap((node) => {
      const shortages = seen.flatMap((one) =>
        one.type === 'shortage' && one.node === node ? [one] : [],
      );
      // The kill may be detected only after the heal, so check all observations.
      if (shortages.some(({ isKilled }) => isKilled)) return [`${node} was OOM-killed`];
      const leftBytes = shortages.findLast(({ moment }) => moment === 'in-force')?.memoryLeftBytes;
      if (typeof leftBytes !== 'number') return [];
      return [`${node} had ${Math.floor(leftBytes / BYTES_PER_KIB)} KiB of memory left`];
    }),
};

/**
 * Limits the victims to slightly more memory than they currently use. The kernel reclaims their
 * page cache and OOM-kills a node that needs more. The heal restarts killed nodes.
 */
export const memory: Nemesis = {
  kind: 'memory',
  requires: 'resources',
  effects: ['may-crash-node', 'provokes-fatal-errors'],
  about: 'limits nodes to 0.5 to 1 MiB above their current memory use, which may OOM-kill them',
  band: { label: 'memory', light: '#86198f', dark: '#f0abfc' },
  shapes: makeVictimSelectionShapes({
    evidence: [memoryLimitReached],
    valueForVictims: (victims, _nodes, random) => ({
      nodes: victims,
      spareBytes:
        random.integer(SPARE_MEMORY_RANGE_KIB.min, SPARE_MEMORY_RANGE_KIB.max) * BYTES_PER_KIB,
    }),
  }),
  async inject(cluster, fault) {
    const resources = defined(cluster.resources, 'the memory fault requires resource control');
    const victims = requireVictims(cluster, memory.kind, fault);
    return resources.limitMemory(victims, readMemoryHeadroomBytes(fault.value));
  },
  healAll: async (cluster) => cluster.resources?.healAll(),
  validateFault: ({ value }) => void readMemoryHeadroomBytes(value),
};

function readMemoryHeadroomBytes(value: FaultParameters): number {
  const field = { name: 'spareBytes', min: 0, max: SPARE_MEMORY_BYTES_MAX };
  return readInteger(memory.kind, value, field);
}
