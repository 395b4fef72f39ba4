import type { AdminOperationRecord } from '../src/contracts/cluster.ts';
import type { EvidenceRequirement } from '../src/contracts/evidence.ts';
import type { NodeId } from '../src/contracts/names.ts';
import type {
  ClusterView,
  Nemesis,
  NemesisShape,
  ResolvedFault,
} from '../src/contracts/nemesis.ts';
import { defined } from '../src/lib/assert.ts';
import type { SeededRandomGenerator } from '../src/lib/prng.ts';
import { election, LONGER_INTERVAL_HINT } from './evidence.ts';
import {
  type FaultParameters,
  getField,
  readNodeLists,
  readNodes,
  requireKnownNodes,
} from './fault-value.ts';
import { excludeNodes, sortInClusterOrder, largestMinoritySize } from './node-shapes.ts';
import {
  requestedNodes,
  SEE_NODE_LOGS_HINT,
  describeAdminOutcome,
  checkRequestsSucceeded,
} from './admin-evidence.ts';

type Voters = readonly NodeId[];

/** The most voters that one change replaces. Replacing more would amount to a different cluster. */
const REPLACED_VOTERS_MAX = 2;

/** Evidence that the requested voters took effect and stayed, and that added nodes caught up. */
const membersChanged: EvidenceRequirement = {
  name: 'members-changed',
  service: 'kept',
  describeMissing({ requests = [], members }, { isScheduled }) {
    const failed = checkRequestsSucceeded(requests, (nodes) => `the members to become ${nodes}`);
    if (failed !== undefined) return failed;
    if (members === undefined) {
      return `expected a membership change, but none was requested: ${SEE_NODE_LOGS_HINT}`;
    }
    const { before, asked: requested, after, joined, committed } = members;
    if (after === null || !haveSameMembers(after, requested)) {
      const now =
        after === null
          ? 'the store reported no stable configuration'
          : `the voters were ${after.join(', ')}`;
      return (
        `expected the voters to stay ${requested.join(', ')} during the fault, but at its end ${now}: ` +
        `the change was acknowledged but not applied, or another change followed; ${SEE_NODE_LOGS_HINT}`
      );
    }
    // A replayed schedule may request the configuration that is already in effect.
    const isChanged = requests.some(
      ({ asked: one }) => !haveSameMembers(before, requestedNodes(one)),
    );
    if (!isChanged && !isScheduled) {
      return `expected the members to change, but the voters were already ${before.join(', ')}: ${SEE_NODE_LOGS_HINT}`;
    }
    const behind = joined.filter(
      ({ lastApplied }) => committed !== null && lastApplied !== null && lastApplied < committed,
    );
    if (behind.length === 0) return undefined;
    const states = behind.map(({ node, lastApplied }) => `${node} had applied ${lastApplied}`);
    return (
      `expected the added nodes to apply index ${committed}, which was committed when the change ` +
      `completed, but ${states.join(', ')}: ${LONGER_INTERVAL_HINT}, and check in their logs ` +
      'whether they receive entries'
    );
  },
  describeObserved: ({ requests = [] }) =>
    requests.map((request) => describeAdminOutcome(request, 'vote', 'voted')),
};

const MEMBERSHIP_FAULT_SHAPES: readonly NemesisShape[] = [
  {
    shape: 'add',
    about: 'adds a spare node as a voter',
    hitsLeader: false,
    nodesMin: 1,
    sparesMin: 1,
    evidence: [membersChanged],
    resolve(view, random) {
      const from = chooseStartingVoters(view, 1);
      const [joins] = random.shuffle(excludeNodes(view.nodes, from));
      return joins === undefined
        ? undefined
        : makeMembershipChangeFault(view, [from, [...from, joins]]);
    },
  },
  {
    shape: 'remove',
    about: 'removes a random voter, which keeps running',
    hitsLeader: false,
    nodesMin: 2,
    evidence: [membersChanged],
    resolve: (view, random) =>
      view.voters.length < 2
        ? undefined
        : makeMembershipChangeFault(view, [excludeNodes(view.voters, [random.pick(view.voters)])]),
  },
  {
    shape: 'remove-leader',
    about: 'removes the leader, which steps down when the change completes',
    hitsLeader: true,
    nodesMin: 2,
    evidence: [membersChanged, election],
    resolve(view) {
      const { leader, voters } = view;
      if (leader === undefined || !voters.includes(leader) || voters.length < 2) return undefined;
      return { ...makeMembershipChangeFault(view, [excludeNodes(voters, [leader])]), leader };
    },
  },
  {
    shape: 'replace',
    about: 'replaces a random voter with a spare node in one change',
    hitsLeader: false,
    nodesMin: 1,
    sparesMin: 1,
    evidence: [membersChanged],
    resolve(view, random) {
      const from = chooseStartingVoters(view, 1);
      return makeMembershipChangeFault(view, [from, replaceVoters(view.nodes, from, 1, random)]);
    },
  },
  {
    shape: 'several',
    about: 'replaces two voters at once, or removes a minority and then adds all nodes',
    hitsLeader: false,
    nodesMin: 2,
    sparesMin: 2,
    evidence: [membersChanged],
    resolve(view, random) {
      const { nodes, voters } = view;
      if (random.pick([true, false])) {
        const from = chooseStartingVoters(view, REPLACED_VOTERS_MAX);
        const to = replaceVoters(nodes, from, REPLACED_VOTERS_MAX, random);
        return makeMembershipChangeFault(view, [from, to]);
      }
      const count = Math.max(1, largestMinoritySize(voters.length));
      const removed = random.shuffle(voters).slice(0, count);
      return makeMembershipChangeFault(view, [excludeNodes(voters, removed), nodes]);
    },
  },
];

/**
 * Changes the membership through the store's admin API while clients run. A removed node keeps
 * running with its data: it must not disrupt the cluster and may be added again. It could not
 * rejoin with an empty disk, because it would have forgotten its vote.
 *
 * A change persists after the fault so that later faults run against it, unless the cluster became
 * smaller than its initial size. The end of a run restores the initial configuration.
 */
export const membership: Nemesis = {
  kind: 'membership',
  requires: 'membership',
  // A removed node may reset itself.
  effects: ['changes-members', 'may-erase-state'],
  about: 'adds, removes and replaces members under load; a removed node keeps running',
  band: { label: 'membership', light: '#4d7c0f', dark: '#a3e635' },
  shapes: MEMBERSHIP_FAULT_SHAPES,
  async inject(cluster, fault) {
    const control = defined(cluster.membership, 'the membership fault requires membership control');
    const { changes, heal } = readMembershipChanges(fault.value);
    requireKnownNodes(cluster, membership.kind, readNodesInChanges(fault.value));
    const requests: AdminOperationRecord[] = [];
    for (const voters of changes) {
      const request = await control.changeVoters(voters);
      requests.push(request);
      // The next change assumes that this one succeeded.
      if (request.outcome.type !== 'done') break;
    }
    return {
      requests,
      [Symbol.asyncDispose]: async () => {
        if (heal !== undefined) requests.push(await control.changeVoters(heal));
      },
    };
  },
  async healAll(cluster) {
    const control = cluster.membership;
    if (control === undefined) return;
    const { outcome } = await control.changeVoters(control.first);
    if (outcome.type === 'done') return;
    throw new Error(`the initial configuration was not restored: ${outcome.error}`);
  },
  validateFault: ({ value }) => void readMembershipChanges(value),
  referencedNodes: ({ value }) => readNodesInChanges(value),
};

/**
 * Reads `{"changes":[["n1","n2","n4"]]}`, the successive sets of voters. The optional `"heal"`
 * field gives the voters to restore when the fault ends.
 *
 * @throws UserError (`usage`, GONG-E134)
 */
function readMembershipChanges(value: FaultParameters): {
  readonly changes: readonly Voters[];
  readonly heal: Voters | undefined;
} {
  const { kind } = membership;
  return {
    changes: readNodeLists(kind, value, 'changes'),
    heal: getField(value, 'heal') === undefined ? undefined : readNodes(kind, value, 'heal'),
  };
}

function readNodesInChanges(value: FaultParameters): readonly NodeId[] {
  const { changes, heal = [] } = readMembershipChanges(value);
  return [...new Set([...changes.flat(), ...heal])];
}

/** Returns the current voters, or the initial voters if fewer than `count` nodes are spare. */
function chooseStartingVoters(
  { nodes, voters, first = voters }: ClusterView,
  count: number,
): Voters {
  return nodes.length - voters.length >= count ? voters : first;
}

/** Replaces up to `countMax` voters with spare nodes. */
function replaceVoters(
  nodes: Voters,
  from: Voters,
  countMax: number,
  random: SeededRandomGenerator,
): Voters {
  const joining = random
    .shuffle(excludeNodes(nodes, from))
    .slice(0, Math.min(countMax, from.length));
  const leaving = random.shuffle(from).slice(0, joining.length);
  return [...excludeNodes(from, leaving), ...joining];
}

/** @param steps - the successive sets of voters; steps that change nothing are dropped */
function makeMembershipChangeFault(view: ClusterView, steps: readonly Voters[]): ResolvedFault {
  const { nodes, voters, first = voters } = view;
  const all = [voters, ...steps.map((step) => sortInClusterOrder(nodes, step))];
  const changes = all.slice(1).filter((step, i) => !haveSameMembers(step, all[i] ?? []));
  const victims = nodes.filter((node) =>
    all.some((one) => one.includes(node) !== all[0]?.includes(node)),
  );
  const last = all.at(-1) ?? voters;
  const heal =
    last.length < first.length ? { heal: voters.length < first.length ? first : voters } : {};
  return { victims, leader: undefined, value: { changes, ...heal } };
}

function haveSameMembers(some: readonly string[], others: readonly string[]): boolean {
  return some.length === others.length && some.every((node) => others.includes(node));
}
