import { expect, test } from 'vitest';
import { defined } from '../../lib/assert.ts';
import { PAPER_RULES, type RaftSafetyRules } from '../core/rules.ts';
import {
  ELECTION_TIMEOUT_RANGE_NS,
  type InFlightMessage,
  HEARTBEAT_NS,
  logOf,
  TestNetwork,
  type TestNode,
} from '../core/testing/network.ts';
import { type RaftCoreInput, type Message, nodeId, type NodeId, toTerm } from '../core/types.ts';
import { DEFECTS } from './index.ts';

const [n1, n2, n3, n4, n5] = [
  nodeId('n1'),
  nodeId('n2'),
  nodeId('n3'),
  nodeId('n4'),
  nodeId('n5'),
] as const;

const command = (id: number): RaftCoreInput => ({ type: 'propose', id, data: Uint8Array.of(id) });
const isVoting = ({ type }: Message): boolean =>
  type === 'request-vote' || type === 'vote-response';

function between(...nodes: readonly NodeId[]): (flight: InFlightMessage) => boolean {
  return ({ from, to }) => nodes.includes(from) && nodes.includes(to);
}

/** n1 and n2 have the pre-vote of n3 and request its vote in term 1. */
function twoCandidates(rules: RaftSafetyRules): TestNetwork {
  const network = new TestNetwork({ size: 3, seed: 1, rules });
  network.nowNs += ELECTION_TIMEOUT_RANGE_NS.maxNs;
  for (const candidate of [n1, n2]) network.step(candidate, { type: 'tick' });
  network.deliverAll(({ to }) => to === n3);
  network.deliverAll(({ from }) => from === n3);
  network.inFlight = [];
  for (const candidate of [n1, n2]) network.flushNodeDisk(candidate);
  return network;
}

function askForVote(network: TestNetwork, candidate: NodeId): void {
  network.deliverAll(between(candidate, n3));
  network.flushNodeDisk(n3);
  network.deliverAll(({ from, to }) => from === n3 && to === candidate);
}

function leadersOfOneTerm(network: TestNetwork): boolean {
  const terms = network.leaders.map(({ ready }) => ready.term);
  return new Set(terms).size < terms.length;
}

/** Returns a three-node cluster in which all nodes have the same durable log. */
function settledThree(rules: RaftSafetyRules): {
  readonly network: TestNetwork;
  readonly leader: TestNode;
  readonly followers: readonly [NodeId, NodeId];
} {
  const network = new TestNetwork({ size: 3, seed: 3, rules });
  const leader = network.runUntilElected();
  network.deliverUntilIdle();
  const [first = n1, second = n1] = [n1, n2, n3].filter((id) => id !== leader.id);
  return { network, leader, followers: [first, second] };
}

/** Lets the two nodes elect a leader between them and returns it. */
function electedBy(network: TestNetwork, ...two: readonly [NodeId, NodeId]): TestNode {
  const isLeading = (): boolean => network.leaders.some(({ id }) => two.includes(id));
  network.inFlight = [];
  network.runUntil(isLeading, between(...two));
  network.deliverUntilIdle(between(...two));
  return defined(
    network.leaders.find(({ id }) => two.includes(id)),
    'elected',
  );
}

const has = ({ applied }: TestNode, id: number): boolean =>
  applied.some(({ kind, data }) => kind === 'command' && data[0] === id);

/**
 * The shortest schedule that exposes each defect. A schedule returns true if safety was violated.
 */
const SCHEDULES: Readonly<Record<string, (rules: RaftSafetyRules) => boolean>> = {
  'vote-twice'(rules) {
    const network = twoCandidates(rules);
    askForVote(network, n1);
    expect(network.node('n1').ready.role).toBe('leader');
    askForVote(network, n2);
    return leadersOfOneTerm(network);
  },

  'forget-vote'(rules) {
    const network = twoCandidates(rules);
    askForVote(network, n1);
    expect(network.node('n1').ready.role).toBe('leader');
    network.crash(n3);
    network.restart(n3);
    // Skip the vote refusal period that follows a restart.
    network.nowNs += ELECTION_TIMEOUT_RANGE_NS.minNs;
    askForVote(network, n2);
    return leadersOfOneTerm(network);
  },

  'commit-old-term'(rules) {
    // S1 led term 2 and replicated to S2; S5 led term 3 and replicated nothing; S1 now leads term
    // 4.
    const inTerm3 = { term: toTerm(3), votedFor: undefined };
    const network = new TestNetwork({
      size: 5,
      seed: 8,
      rules,
      pipeline: { maxEntriesPerAppend: 1 },
      logs: { n1: logOf(1, 2), n2: logOf(1, 2), n3: logOf(1), n4: logOf(1), n5: logOf(1, 3) },
      hardStates: { n1: inTerm3, n2: inTerm3, n3: inTerm3, n4: inTerm3, n5: inTerm3 },
    });
    network.nowNs += ELECTION_TIMEOUT_RANGE_NS.maxNs;
    network.step('n1', { type: 'tick' });
    network.deliverUntilIdle(({ to, message }) => to !== n5 && isVoting(message));
    const first = network.node('n1');
    expect(first.ready).toMatchObject({ role: 'leader', term: 4 });
    // The entry of term 2 reaches a third server, but the entry of term 4 reaches none.
    network.advanceClock(HEARTBEAT_NS);
    network.deliverUntilIdle(
      (flight) =>
        between(n1, n2, n3)(flight) &&
        (flight.message.type !== 'append-entries' ||
          flight.message.entries.every((entry) => entry.term < 4)),
    );
    expect(network.node('n3').disk.entries.map((entry) => entry.term)).toEqual([1, 2]);
    // In the first attempt S5 only learns about term 4.
    for (let attempt = 1; attempt <= 2; attempt++) {
      network.nowNs += ELECTION_TIMEOUT_RANGE_NS.maxNs;
      network.step('n5', { type: 'tick' });
      network.deliverUntilIdle(between(n2, n3, n4, n5));
    }
    const last = network.node('n5');
    expect(last.applied.map((entry) => entry.term)).toEqual([1, 3, 5]);
    return first.applied[1] !== undefined && first.applied[1].term !== last.applied[1]?.term;
  },

  'acknowledge-before-fsync'(rules) {
    const { network, leader, followers } = settledThree(rules);
    const [holder, other] = followers;
    network.step(leader.id, command(7));
    network.deliverAll(({ to }) => to === holder);
    network.deliverAll(({ to }) => to === leader.id);
    const isAcknowledged = has(leader, 7);
    network.crash(leader.id);
    network.crash(holder);
    network.restart(holder);
    return isAcknowledged && !has(electedBy(network, holder, other), 7);
  },

  'stale-leader-read'(rules) {
    const { network, leader, followers } = settledThree(rules);
    const written = leader.applied.length;
    // The heartbeat responses are delayed, so the leader believes that it still has a quorum.
    network.advanceClock(HEARTBEAT_NS);
    const heardNs = network.nowNs;
    network.deliverAll();
    const answers = network.inFlight;
    network.nowNs = heardNs + ELECTION_TIMEOUT_RANGE_NS.minNs - 2 * HEARTBEAT_NS;
    for (const answer of answers) network.deliver(answer);
    network.inFlight = [];
    const [next] = followers
      .map((id) => network.node(id))
      .toSorted((a, b) => a.ready.deadlineNs - b.ready.deadlineNs);
    const candidate = defined(next, 'a follower');
    network.nowNs = candidate.ready.deadlineNs;
    network.step(candidate.id, { type: 'tick' });
    network.deliverUntilIdle(between(...followers));
    network.step(candidate.id, command(7));
    network.deliverUntilIdle(between(...followers));
    expect(has(candidate, 7), 'a write is acknowledged').toBe(true);
    const { role, reads } = network.step(leader.id, { type: 'read', id: 1 });
    expect(role, 'the old leader has not noticed the election').toBe('leader');
    return reads.some(({ readIndex }) => readIndex === written);
  },

  'truncate-on-old-append'(rules) {
    const { network, leader, followers } = settledThree(rules);
    const [holder, other] = followers;
    const toHolder = ({ to }: InFlightMessage): boolean => to === holder;
    network.step(leader.id, command(6));
    const old = defined(network.inFlight.find(toHolder), 'an AppendEntries with one entry');
    network.deliverUntilIdle(between(leader.id, holder));
    network.step(leader.id, command(7));
    network.deliverUntilIdle(between(leader.id, holder));
    expect(has(leader, 7), 'a write is acknowledged').toBe(true);
    network.deliver(old);
    network.flushNodeDisk(holder);
    network.crash(leader.id);
    return !has(electedBy(network, holder, other), 7);
  },
};

const SCHEDULED = Object.keys(SCHEDULES).map((name) =>
  defined(DEFECTS.get(name), `unknown defect ${name}`),
);

test.each(SCHEDULED)(
  'a fixed schedule violates safety with the defect $name, but not with the correct rules ($source)',
  ({ name, rules }) => {
    const schedule = defined(SCHEDULES[name], `a schedule for ${name}`);
    expect(schedule({ ...PAPER_RULES, ...rules }), 'with the defect').toBe(true);
    expect(schedule(PAPER_RULES), 'with the correct rules').toBe(false);
  },
);

test('every planted defect is registered under its kebab-case name and overrides something', () => {
  for (const [name, defect] of DEFECTS) {
    expect(name).toMatch(/^[a-z]+(-[a-z]+)*$/);
    expect(defect.name).toBe(name);
    const { rules, stateRules, disk, network } = defect;
    const replaced = Object.keys({ ...rules, ...stateRules }).length;
    expect(replaced + Number(disk !== undefined) + Number(network !== undefined)).toBeGreaterThan(
      0,
    );
  }
});
