import type { EvidenceRequirement } from '../src/contracts/evidence.ts';
import type { Nemesis, NemesisShape } from '../src/contracts/nemesis.ts';
import { defined } from '../src/lib/assert.ts';
import {
  diskObservations,
  SEE_DISK_LOGS_HINT,
  describeDiskObservations,
  findMissingVictimEvidence,
} from './evidence.ts';
import { requireVictims } from './fault-value.ts';
import { sortInClusterOrder, largestMinoritySize } from './node-shapes.ts';

/** Evidence that every victim restarted on damaged data and refused to start or is serving. */
const damageEncountered: EvidenceRequirement = {
  name: 'damage-met',
  describeMissing: (fault, { word }) =>
    findMissingVictimEvidence(
      fault,
      (node) => {
        const observation = diskObservations(fault, 'damage', node).at(-1);
        if (observation === undefined || observation.done === null) {
          return `expected data to damage on ${node}, but it had written too little`;
        }
        if (observation.answer === 'silent') {
          return `expected ${node} to reject its damaged ${observation.file ?? 'data'} or to serve, but it did neither`;
        }
        // If `--nemesis` names the shape explicitly, no other kind of damage may replace it.
        const allowsAnyDamage = word !== `${fault.kind}:${fault.shape}`;
        if (observation.done === observation.wanted || allowsAnyDamage) return undefined;
        return (
          `expected ${observation.wanted} damage on ${node}, but no such file existed yet, so ${observation.done} ` +
          'was used; run longer, or make the store write such files sooner (raft: --set ' +
          'raft.snapshotThreshold=500)'
        );
      },
      SEE_DISK_LOGS_HINT,
    ),
  isObservedBeforeHeal: () => true,
  describeObserved: (fault) =>
    describeDiskObservations(fault, 'damage', ({ file, answer, done }) => {
      if (file === null || answer === 'silent') return undefined;
      const what = `${done === 'missing-file' ? 'missing' : 'damaged'} ${file}`;
      return `${answer === 'refused' ? 'rejected' : 'tolerated'} a ${what}`;
    }),
};

/**
 * Stops the victims, damages their stored data and restarts them. A node must refuse to start or
 * repair the data from its peers; it must never serve damaged data.
 *
 * Only a minority is hit, since no store can recover data that a majority has lost. If a node
 * refused to start, the heal undoes the damage. It does not wipe the disk, because the node would
 * forget its vote.
 */
export const damage: Nemesis = {
  kind: 'damage',
  requires: 'damage',
  effects: ['crashes-node', 'may-erase-state', 'provokes-fatal-errors'],
  about: 'corrupts the files of stopped nodes, which must then refuse to start or repair them',
  band: { label: 'damage', light: '#57534e', dark: '#d6d3d1' },
  shapes: [
    makeDataCorruptionShape('bit-flip', 'one synced byte is corrupted'),
    makeDataCorruptionShape('missing-file', 'a log file is deleted'),
    makeDataCorruptionShape('snapshot', 'one byte of a snapshot is corrupted'),
  ],
  async inject(cluster, fault, shape) {
    const control = defined(cluster.damage, "the damage fault requires access to the nodes' files");
    return control.damage(requireVictims(cluster, damage.kind, fault), shape);
  },
  healAll: async (cluster) => cluster.damage?.healAll(),
};

function makeDataCorruptionShape(shape: string, about: string): NemesisShape {
  return {
    shape,
    about: `${about}, on a random minority of nodes`,
    hitsLeader: false,
    nodesMin: 3,
    evidence: [damageEncountered],
    resolve({ voters }, random) {
      const count = random.integer(1, Math.max(1, largestMinoritySize(voters.length)));
      const victims = sortInClusterOrder(voters, random.shuffle(voters).slice(0, count));
      return { victims, leader: undefined, value: { nodes: victims } };
    },
    valueForVictims: (victims) => ({ nodes: victims }),
  };
}
