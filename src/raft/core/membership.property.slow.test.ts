import fc from 'fast-check';
import { expect, test } from 'vitest';
import { defined } from '../../lib/assert.ts';
import { makeRandom } from '../../lib/prng.ts';
import { hasQuorum, isJoint, isSameSet, makeConfiguration } from './configuration.ts';
import { PAPER_RULES, type RaftSafetyRules } from './rules.ts';
import { makeMembershipChangeInput } from './testing/messages.ts';
import { TestNetwork, type TestNode } from './testing/network.ts';
import {
  type Entry,
  type LogIndex,
  nodeId,
  type NodeId,
  type Ready,
  type Term,
  type Configuration,
} from './types.ts';

const MS = 1_000_000;

/** Checks the safety invariants while a random schedule of membership changes runs. */
class InvariantChecker {
  readonly leaderOfTerm = new Map<Term, NodeId>();
  readonly committed = new Map<LogIndex, Entry>();
  readonly readsFrom = new Map<number, number>();
  acknowledged = 0;
  served = 0;
  changed = 0;
  /** The number of joint configurations that a different leader completed. */
  finishedByOthers = 0;
  readonly #beganIn = new Map<NodeId, Term>();

  onReady(node: TestNode, ready: Ready): void {
    if (ready.role === 'leader') {
      const known = this.leaderOfTerm.get(ready.term) ?? node.id;
      expect(known, `election safety (§5.2), term ${ready.term}`).toBe(node.id);
      this.leaderOfTerm.set(ready.term, node.id);
    }
    for (const entry of ready.committed) {
      const known = this.committed.get(entry.index) ?? entry;
      expect(entry, `state machine safety (§5.4.3), index ${entry.index}`).toEqual(known);
      this.committed.set(entry.index, entry);
      this.acknowledged = Math.max(this.acknowledged, entry.index);
    }
    for (const { id, readIndex } of ready.reads) {
      this.served += 1;
      const before = defined(this.readsFrom.get(id), 'a served read must have been requested');
      expect(readIndex, 'a read misses an acknowledged write (§8)').toBeGreaterThanOrEqual(before);
    }
    this.#countChanges(node.id, ready);
  }

  /**
   * A sole voter leads before its term is durable. No other node knows such a term, so it may
   * recur.
   */
  crashed({ id, disk }: TestNode): void {
    for (const [term, leader] of this.leaderOfTerm) {
      if (leader === id && term > disk.hardState.term) this.leaderOfTerm.delete(term);
    }
  }

  #countChanges(id: NodeId, ready: Ready): void {
    if (ready.role !== 'leader' || !ready.entries.some(({ kind }) => kind === 'configuration'))
      return;
    if (isJoint(ready.configuration)) this.#beganIn.set(id, ready.term);
    else if (ready.configuration.learners.length === 0) {
      this.changed += 1;
      if (this.#beganIn.get(id) !== ready.term) this.finishedByOthers += 1;
    }
  }
}

/** Runs five nodes under random membership changes, crashes, message loss and reordering. */
function runSchedule(seed: number, rules: RaftSafetyRules, steps: number): InvariantChecker {
  const random = makeRandom(seed);
  const checker = new InvariantChecker();
  const size = random.pick([1, 2, 3, 3]);
  const network = new TestNetwork({
    size,
    spares: 5 - size,
    seed,
    rules,
    electionTimeout: { minNs: random.pick([250, 1000, 1900]) * MS, maxNs: 2000 * MS },
    pipeline: { maxEntriesPerAppend: random.pick([1, 4]) },
    onReady: (node, ready) => checker.onReady(node, ready),
  });
  const names = [...network.nodes.keys()];
  const [crashRate, lossRate] = [random.pick([0, 0.002, 0.01]), random.pick([0, 0.02, 0.15])];
  const changeRate = random.pick([0.005, 0.03]);
  const tickMs = random.pick([50, 150, 400]);
  let cut = new Set<NodeId>();
  for (let id = 1; id <= steps; id++) {
    const name = random.pick(names);
    const dice = random.float();
    if (!network.node(name).isUp) {
      if (dice < 0.2) network.restart(name);
    } else if (dice < crashRate) {
      network.crash(name);
      checker.crashed(network.node(name));
    } else if (dice < 0.15) network.flushNodeDisk(name);
    else if (dice < 0.22)
      network.step(name, { type: 'propose', id, data: Uint8Array.of(id & 255) });
    else if (dice < 0.27) {
      checker.readsFrom.set(id, checker.acknowledged);
      network.step(name, { type: 'read', id });
    } else if (dice < 0.27 + changeRate) {
      const voters = random.shuffle(names).slice(0, random.integer(1, names.length));
      network.step(name, makeMembershipChangeInput(id, ...voters));
    } else if (dice < 0.38) network.advanceClock(random.integer(0, tickMs) * MS);
    else if (dice < 0.383) cut = new Set(names.filter(() => random.float() < 0.4));
    else if (dice < 0.387) cut = new Set();
    const index = random.float() < 0.7 ? 0 : random.integer(0, network.inFlight.length);
    const flight = network.inFlight[index];
    if (flight === undefined) continue;
    if (cut.has(flight.from) !== cut.has(flight.to) || random.float() < lossRate) {
      network.inFlight.splice(index, 1);
      continue;
    }
    if (random.float() < 0.03) network.inFlight.push(flight);
    network.deliver(flight);
  }
  if (rules === PAPER_RULES) expectProgress(network);
  return checker;
}

/** Heals all faults and expects a leader, no unfinished change, and a new entry on all voters. */
function expectProgress(network: TestNetwork): void {
  const nodes = [...network.nodes.values()];
  for (const node of nodes) if (!node.isUp) network.restart(node.id);
  network.inFlight = [];
  const leading = (): TestNode | undefined =>
    network.leaders.toSorted((a, b) => b.ready.term - a.ready.term)[0];
  const isAtRest = (): boolean => {
    const leader = leading();
    if (leader === undefined) return false;
    const { configuration, commitIndex, lastIndex, term } = leader.ready;
    // A stale leader does not count: all of its voters must follow it.
    const isFollowed = configuration.voters.every((voter) => {
      const { ready } = network.node(voter);
      return ready.leader === leader.id && ready.term === term;
    });
    return isFollowed && !isJoint(configuration) && commitIndex === lastIndex;
  };
  network.runUntil(isAtRest);
  const leader = defined(leading(), 'the healed cluster must have a leader');
  network.step(leader.id, { type: 'propose', id: -1, data: Uint8Array.of(0) });
  const index = leader.ready.lastIndex;
  // The voters are looked up each time, since a change in progress may still replace them.
  network.runUntil(() => {
    const voters = leading()?.ready.configuration.voters ?? [];
    const has = (voter: NodeId): boolean => network.node(voter).ready.commitIndex >= index;
    return voters.length > 0 && voters.every(has);
  });
}

test('random membership changes under crashes, loss and reordering are safe and complete (§6, Figure 3)', () => {
  const total = { committed: 0, served: 0, changed: 0, finishedByOthers: 0 };
  for (let seed = 1; seed <= 120; seed++) {
    try {
      const checker = runSchedule(seed, PAPER_RULES, 3000);
      total.committed += checker.committed.size;
      total.served += checker.served;
      total.changed += checker.changed;
      total.finishedByOthers += checker.finishedByOthers;
    } catch (cause) {
      throw new Error(`seed ${seed}: ${String(cause)}`, { cause });
    }
  }
  // Guard against a vacuous pass.
  expect(total.committed).toBeGreaterThan(2000);
  expect(total.served).toBeGreaterThan(1000);
  expect(total.changed).toBeGreaterThan(100);
  expect(total.finishedByOthers).toBeGreaterThan(2);
});

function onlyNew(configuration: Configuration): Configuration {
  return { ...configuration, outgoing: [] };
}

/** The search starts at `firstSeed`, the last seed that was known to expose the rule. */
const WRONG_RULES: readonly { name: string; firstSeed: number; rules: Partial<RaftSafetyRules> }[] =
  [
    {
      name: 'commits with only a majority of C_new during joint consensus (§6)',
      firstSeed: 519,
      rules: {
        leaderCommitIndex: (state) =>
          PAPER_RULES.leaderCommitIndex({ ...state, configuration: onlyNew(state.configuration) }),
      },
    },
    {
      name: 'ends a joint configuration before it is committed (§6)',
      firstSeed: 175,
      rules: { mayEndJointConsensus: () => true },
    },
  ];

test.each(WRONG_RULES)('random schedules detect a leader that $name', ({ rules, firstSeed }) => {
  const seeds = 1500;
  for (let seed = firstSeed; seed < firstSeed + seeds; seed++) {
    try {
      runSchedule(seed, { ...PAPER_RULES, ...rules }, 3000);
    } catch {
      return;
    }
  }
  throw new Error(`the defect was not detected in ${seeds} seeds`);
});

const NAMES = ['n1', 'n2', 'n3', 'n4', 'n5'].map(nodeId);
const voterSet = fc.subarray(NAMES, { minLength: 1 });

test('adding or removing one voter keeps all old and new quorums intersecting (thesis §4.1, §4.3)', () => {
  const quorums = (voters: readonly NodeId[]): NodeId[][] =>
    Array.from({ length: 2 ** NAMES.length }, (_, bits) =>
      NAMES.filter((_name, i) => (bits & (1 << i)) !== 0),
    ).filter((set) => hasQuorum(makeConfiguration(voters), (voter) => set.includes(voter)));
  fc.assert(
    fc.property(voterSet, fc.constantFrom(...NAMES), (before, one) => {
      const after = before.includes(one) ? before.filter((node) => node !== one) : [...before, one];
      fc.pre(after.length > 0);
      const joint = makeConfiguration(after, { outgoing: before });
      for (const a of quorums(before)) {
        for (const b of quorums(after)) {
          expect(
            a.some((node) => b.includes(node)),
            `${a.join()} and ${b.join()}`,
          ).toBe(true);
        }
        // An old quorum is a joint quorum exactly when it is also a new quorum.
        const decides = hasQuorum(joint, (voter) => a.includes(voter));
        expect(decides).toBe(hasQuorum(makeConfiguration(after), (voter) => a.includes(voter)));
      }
    }),
  );
});

/** Applies the membership changes in order and returns the final state of each voter. */
function changed(first: readonly NodeId[], steps: readonly (readonly NodeId[])[], seed: number) {
  const order = [...first, ...NAMES.filter((name) => !first.includes(name))];
  const network = new TestNetwork({
    size: first.length,
    spares: NAMES.length - first.length,
    seed,
  });
  // The network names its nodes n1, n2, … in the sequence of `order`.
  const nameOf = (node: NodeId): string => `n${order.indexOf(node) + 1}`;
  for (const [i, voters] of steps.entries()) {
    const named = voters.map(nameOf);
    const isMade = (): boolean =>
      named.every((name) => {
        const { configuration } = network.node(name).ready;
        return isSameSet(configuration.voters, named.map(nodeId)) && !isJoint(configuration);
      }) && network.leaders.some(({ id }) => named.includes(id));
    network.runUntil(() =>
      network.leaders.some(({ ready }) => ready.commitIndex === ready.lastIndex),
    );
    for (let attempt = 0; !isMade() && attempt < 20; attempt++) {
      for (const { id } of network.leaders)
        network.step(id, makeMembershipChangeInput(i, ...named));
      for (let wait = 0; wait < 10 && !isMade(); wait++) {
        network.deliverUntilIdle();
        network.advanceClock(50 * MS);
      }
    }
    expect(isMade(), `${first.join()} to ${voters.join()}`).toBe(true);
    network.deliverUntilIdle();
    const leader = defined(
      network.leaders.find(({ id }) => named.includes(id)),
      'one of the new voters must be the leader',
    );
    network.step(leader.id, { type: 'propose', id: i, data: Uint8Array.of(i) });
    const { lastIndex } = leader.ready;
    network.runUntil(() =>
      named.every((name) => network.node(name).ready.commitIndex >= lastIndex),
    );
  }
  const last = defined(steps.at(-1), 'there must be at least one change').map(nameOf);
  return last.map((name) => {
    const { applied, ready } = network.node(name);
    const commands = applied.filter(({ kind }) => kind === 'command').map(({ data }) => data[0]);
    return {
      voters: ready.configuration.voters.length,
      last: commands.at(-1) === steps.length - 1,
    };
  });
}

test('one joint change reaches the same result as a series of single-node changes (§6, thesis §4.1)', () => {
  fc.assert(
    fc.property(voterSet, voterSet, fc.nat(1000), (from, to, seed) => {
      const added = to.filter((node) => !from.includes(node));
      const removed = from.filter((node) => !to.includes(node));
      let voters = from;
      const oneByOne = [...added, ...removed].map((node) => {
        voters = voters.includes(node) ? voters.filter((one) => one !== node) : [...voters, node];
        return voters;
      });
      const expected = to.map(() => ({ voters: to.length, last: true }));
      expect(changed(from, [to], seed)).toEqual(expected);
      const stepwise = oneByOne.length > 0 ? oneByOne : [to];
      expect(changed(from, stepwise, seed)).toEqual(expected);
    }),
    { numRuns: 25 },
  );
});
