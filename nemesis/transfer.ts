import type { AdminRequest } from '../src/contracts/cluster.ts';
import type { Evidence } from '../src/contracts/evidence.ts';
import type { NodeId } from '../src/contracts/names.ts';
import type { Nemesis, NemesisShape, ResolvedFault } from '../src/contracts/nemesis.ts';
import { defined } from '../src/lib/assert.ts';
import { readNodes, requireKnownNodes } from './fault-value.ts';
import {
  requestedNodes,
  findFailedRequest,
  SEE_NODE_LOGS_HINT,
  describeAdminOutcome,
  describeFailedRequest,
} from './admin-evidence.ts';

/** Evidence that each target became leader in turn, each in a higher term. */
const ledByTarget: Evidence = {
  name: 'led-by-target',
  service: 'kept',
  missing({ requests = [] }, { isScheduled }) {
    if (requests.length === 0) {
      return `a leadership transfer, but none was requested: ${SEE_NODE_LOGS_HINT}`;
    }
    const failedRequest = findFailedRequest(requests);
    if (failedRequest !== undefined) {
      const who = requestedNodes(failedRequest.asked).join(', ');
      return `${who} to become leader on request, but ${describeFailedRequest(failedRequest)}: ${SEE_NODE_LOGS_HINT}`;
    }
    const unmoved = requests.find(({ led }) => led === undefined || led.term <= led.termBefore);
    if (unmoved === undefined || isScheduled) return undefined;
    return (
      `${requestedNodes(unmoved.asked).join(', ')} to lead a higher term than the previous leader, ` +
      `but it already led term ${unmoved.led?.term ?? 'unknown'}: ${SEE_NODE_LOGS_HINT}`
    );
  },
  seen: ({ requests = [] }) =>
    requests.map((request) =>
      describeAdminOutcome(request, 'lead', `led term ${request.led?.term ?? 'unknown'}`),
    ),
};

const LEADER_TRANSFER_SHAPES: readonly NemesisShape[] = [
  {
    shape: 'to-follower',
    about: 'transfers leadership to a random follower',
    hitsLeader: false,
    nodesMin: 2,
    evidence: [ledByTarget],
    valueOn: (victims) => ({ to: victims }),
    resolve({ voters, leader }, random) {
      const [to] = random.shuffle(voters.filter((node) => node !== leader));
      return leader === undefined || to === undefined ? undefined : makeTransferFault(voters, [to]);
    },
  },
  {
    shape: 'round',
    about: 'transfers leadership to each voter in turn, ending with the current leader',
    hitsLeader: false,
    nodesMin: 2,
    evidence: [ledByTarget],
    valueOn: (victims) => ({ to: victims }),
    resolve({ voters, leader }, random) {
      if (leader === undefined || voters.length < 2) return undefined;
      const others = random.shuffle(voters.filter((node) => node !== leader));
      return makeTransferFault(voters, voters.includes(leader) ? [...others, leader] : others);
    },
  },
];

/**
 * Transfers leadership through the store's admin API. Nothing fails, so clients should barely
 * notice. The victims are the transfer targets.
 */
export const transfer: Nemesis = {
  kind: 'transfer',
  requires: 'leadership',
  about: 'transfers leadership to another voter, or to all voters in turn',
  band: { label: 'transfer', light: '#be185d', dark: '#f472b6' },
  shapes: LEADER_TRANSFER_SHAPES,
  async inject(cluster, { value }) {
    const control = defined(cluster.leadership, 'the transfer fault requires leadership control');
    const targets = readNodes(transfer.kind, value, 'to');
    const requests: AdminRequest[] = [];
    for (const to of requireKnownNodes(cluster, transfer.kind, targets)) {
      requests.push(await control.transfer(to));
    }
    return { requests, [Symbol.asyncDispose]: async () => {} };
  },
  // Any leader is valid, so there is nothing to undo.
  healAll: async () => {},
  check: ({ value }) => void readNodes(transfer.kind, value, 'to'),
  named: ({ value }) => readNodes(transfer.kind, value, 'to'),
};

/** @param to - the targets, in transfer order */
function makeTransferFault(voters: readonly NodeId[], to: readonly NodeId[]): ResolvedFault {
  return {
    // Sort by node order so that equivalent faults have equal values.
    victims: voters.filter((node) => to.includes(node)),
    leader: undefined,
    value: { to },
  };
}
