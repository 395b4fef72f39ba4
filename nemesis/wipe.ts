import type { DiskObservation } from '../src/contracts/cluster.ts';
import type { EvidenceRequirement } from '../src/contracts/evidence.ts';
import type { Nemesis } from '../src/contracts/nemesis.ts';
import { defined } from '../src/lib/assert.ts';
import { FILE_HEAD_BYTES, mayHoldData } from '../src/lib/data-files.ts';
import { excludeFrontends } from '../src/lib/roles.ts';
import {
  describeDiskObservations,
  describeMissedData,
  diskObservations,
  findMissingVictimEvidence,
  SEE_DISK_LOGS_HINT,
} from './evidence.ts';
import { requireVictims } from './fault-value.ts';
import { kill } from './kill.ts';
import { pickFollower } from './node-shapes.ts';

/** Evidence that the data directory of every victim had files, which were deleted. */
const dataDeleted: EvidenceRequirement = {
  name: 'data-deleted',
  service: 'gone',
  describeMissing: (fault) =>
    findMissingVictimEvidence(
      fault,
      (node) => {
        const wiped = diskObservations(fault, 'wipe', node).find(({ files }) => files > 0);
        return wiped === undefined
          ? `expected files to delete on ${node}, but its data directory was empty`
          : describeMissedData(node, wiped);
      },
      SEE_DISK_LOGS_HINT,
    ),
  isObservedBeforeHeal: () => true,
  describeObserved: (fault) =>
    describeDiskObservations(fault, 'wipe', ({ files }) => `lost ${files} files`),
};

/** Evidence that the wiped node recovered its data. Otherwise no later fault was injected. */
const dataRestored: EvidenceRequirement = {
  name: 'data-restored',
  describeMissing: ({ caughtUp }) =>
    caughtUp === false
      ? 'expected the wiped node to catch up within 30 s without a fault, but it did not: see its log, or reduce --rate'
      : undefined,
};

/**
 * Kills one node and deletes its data. The heal restarts the node, which must recover from its
 * peers.
 *
 * A wiped node forgets its votes and the entries that it acknowledged, so few stores survive a wipe
 * together with other failures. The default shape therefore needs a healthy cluster, and spares the
 * leader.
 */
export const wipe: Nemesis = {
  kind: 'wipe',
  requires: 'wipe',
  effects: ['crashes-node', 'deletes-data'],
  about: 'kills one node, deletes its data and restarts it',
  band: { label: 'wipe', light: '#713f12', dark: '#fde68a' },
  shapes: [
    {
      shape: 'one',
      about: 'one random node other than the leader, in a healthy cluster',
      effects: ['needs-healthy-cluster'],
      hitsLeader: false,
      nodesMin: 2,
      evidence: [dataDeleted, dataRestored],
      resolve(view, random) {
        if ((view.lagging ?? []).length > 0) return undefined;
        const victims =
          view.hasLeader === true ? pickFollower(view, random) : [random.pick(view.voters)];
        return victims && { victims, leader: undefined, value: { nodes: victims } };
      },
      valueForVictims: (victims) => ({ nodes: victims }),
    },
    {
      shape: 'during-faults',
      about: 'one random node, even while other faults are active',
      hitsLeader: false,
      isOnlyByName: true,
      impliesKind: true,
      nodesMin: 2,
      evidence: [dataDeleted, dataRestored],
      resolve({ voters, roles }, random) {
        const victims = random.shuffle(excludeFrontends(voters, roles)).slice(0, 1);
        return victims.length === 0
          ? undefined
          : { victims, leader: undefined, value: { nodes: victims } };
      },
      valueForVictims: (victims) => ({ nodes: victims }),
    },
  ],
  async inject(cluster, fault, shape, clock) {
    const control = defined(cluster.files, "the wipe fault requires access to the nodes' files");
    await using killed = new AsyncDisposableStack();
    killed.use(await kill.inject(cluster, fault, shape, clock));
    const looks: DiskObservation[] = [];
    for (const node of requireVictims(cluster, wipe.kind, fault)) {
      await using stored = await control.open(node);
      const files = await stored.list();
      let hasData = false;
      for (const { path } of files)
        hasData ||= await mayHoldData(path, () => stored.read(path, 0, FILE_HEAD_BYTES));
      looks.push({
        type: 'wipe',
        node,
        files: files.length,
        ...(!hasData && { isUnused: true }),
      });
      await stored.removeAll();
    }
    const healing = killed.move();
    return { looks, [Symbol.asyncDispose]: () => healing.disposeAsync() };
  },
  healAll: (cluster) => kill.healAll(cluster),
};
