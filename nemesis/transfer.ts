import type { AdminOperationRecord } from '../src/contracts/cluster.ts';
import type { EvidenceRequirement } from '../src/contracts/evidence.ts';
import type { Nemesis, NemesisShape } from '../src/contracts/nemesis.ts';
import { defined } from '../src/lib/assert.ts';
import { readNodes, requireKnownNodes } from './fault-value.ts';
import { sortInClusterOrder, type VictimChooser } from './node-shapes.ts';
import {
  requestedNodes,
  SEE_NODE_LOGS_HINT,
  describeAdminOutcome,
  checkRequestsSucceeded,
} from './admin-evidence.ts';

/** Evidence that each target became leader in turn, each in a higher term. */
const targetBecameLeader: EvidenceRequirement = {
  name: 'led-by-target',
  service: 'kept',
  describeMissing({ requests = [] }, { isScheduled }) {
    if (requests.length === 0) {
      return `expected a leadership transfer, but none was requested: ${SEE_NODE_LOGS_HINT}`;
    }
    const failed = checkRequestsSucceeded(requests, (to) => `${to} to become leader on request`);
    if (failed !== undefined) return failed;
    const unmoved = requests.find(({ led }) => led === undefined || led.term <= led.termBefore);
    if (unmoved === undefined || isScheduled) return undefined;
    return (
      `expected ${requestedNodes(unmoved.asked).join(', ')} to lead a higher term than the ` +
      `previous leader, but it already led term ${unmoved.led?.term ?? 'unknown'}: ${SEE_NODE_LOGS_HINT}`
    );
  },
  describeObserved: ({ requests = [] }) =>
    requests.map((request) =>
      describeAdminOutcome(request, 'lead', `led term ${request.led?.term ?? 'unknown'}`),
    ),
};

/**
 * Transfers leadership through the store's admin API. Nothing fails, so clients should barely
 * notice. The victims are the transfer targets.
 */
export const transfer: Nemesis = {
  kind: 'transfer',
  requires: 'leadership',
  effects: ['moves-leader'],
  about: 'transfers leadership to another voter, or to all voters in turn',
  band: { label: 'transfer', light: '#be185d', dark: '#f472b6' },
  shapes: [
    makeTransferShape(
      'to-follower',
      'transfers leadership to a random follower',
      ({ voters, leader }, random) => {
        const [to] = random.shuffle(voters.filter((node) => node !== leader));
        return leader === undefined || to === undefined ? undefined : [to];
      },
    ),
    makeTransferShape(
      'round',
      'transfers leadership to each voter in turn, ending with the current leader',
      ({ voters, leader }, random) => {
        if (leader === undefined || voters.length < 2) return undefined;
        const others = random.shuffle(voters.filter((node) => node !== leader));
        return voters.includes(leader) ? [...others, leader] : others;
      },
    ),
  ],
  async inject(cluster, { value }) {
    const control = defined(cluster.leadership, 'the transfer fault requires leadership control');
    const targets = readNodes(transfer.kind, value, 'to');
    const requests: AdminOperationRecord[] = [];
    for (const to of requireKnownNodes(cluster, transfer.kind, targets)) {
      requests.push(await control.transfer(to));
    }
    return { requests, [Symbol.asyncDispose]: async () => {} };
  },
  // Any leader is valid, so there is nothing to undo.
  healAll: async () => {},
  validateFault: ({ value }) => void readNodes(transfer.kind, value, 'to'),
  referencedNodes: ({ value }) => readNodes(transfer.kind, value, 'to'),
};

/** @param choose - returns the targets, in transfer order */
function makeTransferShape(shape: string, about: string, choose: VictimChooser): NemesisShape {
  return {
    shape,
    about,
    hitsLeader: false,
    nodesMin: 2,
    evidence: [targetBecameLeader],
    valueForVictims: (victims) => ({ to: victims }),
    resolve(view, random) {
      const to = choose(view, random);
      return (
        to && { victims: sortInClusterOrder(view.voters, to), leader: undefined, value: { to } }
      );
    },
  };
}
