import { expect, test } from 'vitest';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import type { RaftSafetyRules } from '../../raft/core/rules.ts';
import { makeConfiguration } from '../../raft/core/configuration.ts';
import { LOG_START } from '../../raft/core/log.ts';
import { type RaftCoreInput, nodeId, toTerm } from '../../raft/core/types.ts';
import { SimCluster } from '../cluster.ts';
import { makeHardState } from '../invariants/testing/scripted-cluster.ts';
import {
  isQuorumConnected,
  deriveRecoveryBounds,
  type MeasuredRecoveryTimes,
  checkLiveness,
} from './liveness.ts';
import { makeLivenessObserver } from './availability.ts';
import type { SimProfile } from '../profile.ts';
import { QUICK_RESTART_PROFILE } from '../testing/test-profile.ts';
import { startTestCluster } from '../testing/small-cluster.ts';

const ms = (min: number, max: number) => ({ minNs: min * MILLISECOND, maxNs: max * MILLISECOND });

async function prove(
  rules: Partial<RaftSafetyRules>,
  before: (cluster: SimCluster) => Promise<unknown> = async () => {},
): Promise<MeasuredRecoveryTimes | undefined> {
  const { sim, cluster, play } = startTestCluster({
    seed: 'liveness',
    profile: QUICK_RESTART_PROFILE,
    rules,
  });
  return play(async () => {
    await sim.sleep(SECOND);
    await before(cluster);
    const proof = await checkLiveness(sim, cluster);
    // Let one more event pass, so that a reported violation ends the run.
    await sim.sleep(1);
    return proof;
  });
}

test('a healthy cluster elects a leader and makes progress well within the bounds (§5.2)', async () => {
  const proof = await prove({});
  expect(proof?.leaderNs).toBeLessThan(SECOND);
  expect(proof?.progressNs).toBeLessThan(100 * MILLISECOND);
});

test('a cluster that grants no votes violates liveness-leader (§5.2)', async () => {
  await expect(prove({ mayGrantVote: () => false })).rejects.toMatchObject({
    violation: {
      invariant: 'liveness-leader',
      sentence: expect.stringMatching(
        /^no leader had a quorum of followers within \d+\.\d s after the last heal \(n1 /,
      ),
    },
  });
});

test('a cluster that commits nothing violates liveness-progress (§5.3)', async () => {
  await expect(
    prove({ leaderCommitIndex: ({ commitIndex }) => commitIndex }),
  ).rejects.toMatchObject({
    violation: {
      invariant: 'liveness-progress',
      sentence: expect.stringMatching(/^n\d leads.* committed 0 of/),
    },
  });
});

test('a quorum does not count as connected if its nodes are down, paused or cut off', async () => {
  const seen: boolean[] = [];
  await prove({}, async (cluster) => {
    seen.push(isQuorumConnected(cluster));
    const [n1, n2, n3] = ['n1', 'n2', 'n3'].map((id) => cluster.node(id));
    n3?.stop({ type: 'killed' });
    seen.push(isQuorumConnected(cluster));
    const [from, to] = cluster.nodes;
    const links = from === undefined || to === undefined ? [] : [{ from, to }];
    const cut = await cluster.links.cut(links);
    seen.push(isQuorumConnected(cluster));
    await cut[Symbol.asyncDispose]();
    n1?.pause();
    seen.push(isQuorumConnected(cluster));
    n1?.resume();
    n2?.start();
    cluster.startAllNodes();
  });
  expect(seen).toEqual([true, true, false, false]);
});

test('liveness bounds grow with narrow election timeouts, clock drift, restart time and log length (§5.6)', () => {
  const bounds = deriveRecoveryBounds({ profile: QUICK_RESTART_PROFILE, nodes: 3, entries: 100 });
  const grown = (change: Partial<SimProfile>, entries = 100) =>
    deriveRecoveryBounds({ profile: { ...QUICK_RESTART_PROFILE, ...change }, nodes: 3, entries });
  const narrow = { ...QUICK_RESTART_PROFILE.node, electionTimeout: ms(150, 160) };
  expect(grown({ node: narrow }).leaderNs, 'more split votes').toBeGreaterThan(bounds.leaderNs);
  expect(grown({ driftPpmMax: 100_000 }).leaderNs).toBeGreaterThan(bounds.leaderNs);
  expect(grown({ restartNs: ms(1, 5000) }).leaderNs).toBeGreaterThan(bounds.leaderNs);
  expect(grown({}, 5000).progressNs, 'more entries to replicate').toBeGreaterThan(
    bounds.progressNs,
  );
  expect(bounds.leaderNs).toBeLessThan(60 * SECOND);
  expect(bounds.progressNs).toBeLessThan(60 * SECOND);
});

const nodes = ['n1', 'n2', 'n3'].map(nodeId);
const [n1, n2] = [nodeId('n1'), nodeId('n2')];

/** Creates a liveness observer of three nodes whose steps the test scripts. */
function watched(isConnected: () => boolean = () => true) {
  const clock = { ns: 0 };
  const watch = makeLivenessObserver({
    sim: { now: () => clock.ns },
    nodes,
    electionTimeoutNsMin: 160,
    isQuorumConnected: isConnected,
  });
  const restored = { hardState: makeHardState(0), base: LOG_START, entries: [] };
  for (const node of nodes) watch.onNodeStarted?.({ node, number: 1 }, restored, 0);
  const step = (
    atNs: number,
    node: typeof n1,
    what: { role: 'follower' | 'candidate' | 'leader'; at: number },
    inputs: readonly RaftCoreInput[] = [],
  ): void => {
    clock.ns = atNs;
    const { role, at } = what;
    const hardState = role === 'candidate' ? makeHardState(at, node) : undefined;
    const none = { entries: [], messages: [], messagesAfterSync: [], committed: [], accepted: [] };
    const zero = { commitIndex: 0, firstIndex: 1, lastIndex: 0 } as never;
    const rest = { ...none, refused: [], reads: [], refusedReads: [], ...(zero as object) };
    const configuration = makeConfiguration(nodes);
    const ready = {
      hardState,
      configuration,
      write: undefined,
      role,
      term: toTerm(at),
      leader: undefined,
    };
    watch.onRaftStep?.({ node, number: 1 }, inputs, { ...rest, ...ready, deadlineNs: 0 } as never);
  };
  return { watch, step };
}

const heard: RaftCoreInput = {
  type: 'message',
  from: n2,
  message: {
    type: 'append-response',
    term: toTerm(1),
    round: 0,
    result: { success: true, matchIndex: 0 as never },
  },
};

/** Makes n1 the leader of term 1, with its last follower response at time 1000. */
function led(isConnected?: () => boolean) {
  const { watch, step } = watched(isConnected);
  step(0, n1, { role: 'candidate', at: 1 });
  step(10, n1, { role: 'leader', at: 1 });
  for (let atNs = 20; atNs <= 1000; atNs += 20) step(atNs, n1, { role: 'leader', at: 1 }, [heard]);
  return { watch, step };
}

test('an election counts as needless while the leader has an active quorum (thesis §9.6)', () => {
  const { watch, step } = led();
  step(1010, n2, { role: 'candidate', at: 2 });
  expect(watch.livenessStats()).toMatchObject({ elections: 2, needlessElections: 1 });
});

test.each([
  ['has lost its quorum', () => {}],
  [
    'stopped',
    ({ watch }: ReturnType<typeof led>) =>
      watch.onNodeStopped?.({ node: n1, number: 1 }, { type: 'killed' }),
  ],
])('an election is not needless when the leader %s (thesis §9.6)', (why, before) => {
  const run = led();
  before(run);
  run.step(why === 'stopped' ? 1010 : 1200, n2, { role: 'candidate', at: 2 });
  expect(run.watch.livenessStats()).toMatchObject({ elections: 2, needlessElections: 0 });
});

test('leaderless time is counted only while a quorum is connected (§5.2)', () => {
  const connected = { is: true };
  const { watch, step } = led(() => connected.is);
  for (let atNs = 1020; atNs <= 1500; atNs += 20) step(atNs, n2, { role: 'follower', at: 1 });
  const { leaderlessNsMax } = watch.livenessStats();
  expect(leaderlessNsMax).toBeGreaterThan(300);
  expect(leaderlessNsMax).toBeLessThanOrEqual(500);
  connected.is = false;
  for (let atNs = 1520; atNs <= 9000; atNs += 20) step(atNs, n2, { role: 'follower', at: 1 });
  expect(watch.livenessStats().leaderlessNsMax, 'without a quorum').toBe(leaderlessNsMax);
});

test('requests that are rejected or lost with their node count as failed', () => {
  const { watch } = watched();
  const incarnation = { node: n1, number: 1 };
  const read = { type: 'read', key: 'k', consistency: 'linearizable' } as const;
  for (const request of [1, 2, 3]) watch.onClientRequest?.(incarnation, request, read);
  const served = { servedBy: n1, term: 1, appliedIndex: 1 };
  watch.onClientResponse?.(incarnation, 1, { type: 'ok', value: null, applied: true, ...served });
  watch.onClientResponse?.(incarnation, 2, { type: 'refused', error: 'no leader is known here' });
  watch.onNodeStopped?.(incarnation, { type: 'killed' });
  expect(watch.livenessStats()).toMatchObject({ requests: 3, failedRequests: 2 });
});
