import { expect, test } from 'vitest';
import { deriveAllowance } from '../contracts/allowance.ts';
import { rwRegister } from '../../workloads/register.ts';
import { readClusterEvents, listFinalRoundsNs } from '../analysis/anomalies/cluster-events.ts';
import { classifyEvents } from '../analysis/anomalies/testing/simulated-run.ts';
import type { Client, Completion } from '../contracts/client.ts';
import { nodeId } from '../contracts/names.ts';
import { defined } from '../lib/assert.ts';
import { SECOND } from '../lib/duration.ts';
import { listAuditedLeaders } from '../results/audit.ts';
import type { AuditPlan } from './audit.ts';
import { isMarkerKey } from './marker-keys.ts';
import { type FakeRunResult, planFault, runOnFakeStore } from './testing/fake-run.ts';
import type { FakeStore } from './testing/fake-store.ts';

const FULL_AUDIT: AuditPlan = {
  isolation: { kind: 'partition', shape: 'leader', mayOverlap: true },
  restart: { kind: 'kill', shape: 'all' },
  omitted: [],
};
const FIRST_MARKER = 'k1000000000';

type Flaw = (store: FakeStore, key: string, served: Completion & { type: 'ok' }) => Completion;

/** @param flaw - replaces the response to each successful read */
function run(
  flaw: Flaw,
  audit: AuditPlan | undefined,
  prepare?: (store: FakeStore) => void,
  hasWeakReads = false,
) {
  return runOnFakeStore([planFault('partition:follower', 1, 1)], (store) => {
    prepare?.(store);
    const connect = (url: string): Client => {
      const client = store.client(nodeId(new URL(url).host));
      const invoke: Client['invoke'] = async (invocation, deadlineNs) => {
        const completion = await client.invoke(invocation, deadlineNs);
        const isRead = invocation.f === 'read' && completion.type === 'ok';
        return isRead ? flaw(store, invocation.key ?? '', completion) : completion;
      };
      return { ...client, invoke };
    };
    const target = { ...store.createFakeTarget(), connect };
    const allowance = deriveAllowance({ hasWeakReads, permissions: [] });
    return { target, audit, allowance, workload: rwRegister, durationNs: 3 * SECOND };
  });
}

async function listAnomalies({ history, paths }: FakeRunResult, hasWeakReads = false) {
  const [finalReadsNs = NaN, ...auditRoundsNs] = listFinalRoundsNs(
    await readClusterEvents(paths.cluster),
  );
  const options = { finalReadsNs, auditRoundsNs, hasWeakReads };
  const violations = await classifyEvents('register', history, options);
  return [...new Set(violations.map(({ kind }) => kind))];
}

const correct: Flaw = (_store, _key, served) => served;
const wasRestarted = (store: FakeStore) => (store.processes.pid(nodeId('n1')) ?? 0) > 100;
const divergedThirdNode: Flaw = (_store, key, served) =>
  key === FIRST_MARKER && served.servedBy === 'n3' ? { ...served, value: null } : served;

test('an audit of a correct store changes the leader, restarts all nodes, and leaves no fault', async () => {
  const result = await run(correct, FULL_AUDIT);
  const { audit, store, faults, gateFailures } = result;
  expect(listAuditedLeaders(defined(audit, 'no audit'))).toEqual(
    expect.arrayContaining(['n1', 'n2', 'n3']),
  );
  expect(new Set(audit?.rounds.map(({ isAfterRestart }) => isAfterRestart)).size).toBe(2);
  expect(audit?.rounds.filter(({ reads, missesWrites }) => reads < 10 || missesWrites)).toEqual([]);
  expect(faults.slice(1).every(({ isAudit }) => isAudit)).toBe(true);
  expect([await listAnomalies(result), gateFailures, audit?.omitted]).toEqual([[], [], []]);
  expect([store.activePartitionCount, store.downNodes, store.openClients]).toEqual([0, [], 0]);
});

test('only an audit exposes a replica that has diverged and did not lead', async () => {
  expect(await listAnomalies(await run(divergedThirdNode, undefined))).toEqual([]);
  const result = await run(divergedThirdNode, FULL_AUDIT);
  expect(await listAnomalies(result)).toEqual(['lost-write']);
  expect(result.audit?.omitted).toMatchObject([{ step: 'restart' }]);
});

test('an audit exposes writes that a restart loses, even if the store permits stale reads', async () => {
  const forgetful: Flaw = (store, key, served) =>
    isMarkerKey(key) && wasRestarted(store) ? { ...served, value: null } : served;
  const result = await run(forgetful, FULL_AUDIT, undefined, true);
  expect(await listAnomalies(result, true)).toEqual(['lost-write']);
});

test('a run proves nothing if the store serves no read after the restart', async () => {
  const dead: Flaw = (store, _key, served) =>
    wasRestarted(store) ? { type: 'fail', error: 'no quorum' } : served;
  const { gateFailures } = await run(dead, { ...FULL_AUDIT, isolation: undefined });
  expect(gateFailures.map(({ gate }) => gate)).toEqual(['audit']);
});

test('an audit reports a store that elects no other leader, and still restarts it', async () => {
  const { audit, gateFailures } = await run(correct, FULL_AUDIT, (store) => {
    store.blocksElections = true;
  });
  expect(audit).toMatchObject({
    omitted: [{ step: 'change-leader' }],
    rounds: [{ isAfterRestart: true, missesWrites: false }],
  });
  expect(gateFailures).toEqual([]);
});

test('an audit changes the leader although an election of the run was too slow', async () => {
  const plan = [1, 4].map((at) => ({
    ...planFault('partition:leader', at, 1),
    untilFailover: true,
  }));
  const { audit, faults } = await runOnFakeStore(plan, (store, clock) => {
    const get = () => clock.now() > 3.5 * SECOND && clock.now() < 30 * SECOND;
    Object.defineProperty(store, 'blocksElections', { get });
    return { audit: FULL_AUDIT, workload: rwRegister, durationNs: 35 * SECOND };
  });
  expect(faults.slice(0, 2).map(({ election }) => election !== null)).toEqual([true, false]);
  expect(audit?.omitted).toEqual([]);
});

test('a run proves nothing if some keys become unreadable, or one leader serves no read', async () => {
  const damaged = { type: 'fail', error: 'checksum mismatch' } as const;
  const flaws: readonly Flaw[] = [
    (store, key, served) => (key === FIRST_MARKER && wasRestarted(store) ? damaged : served),
    (_store, _key, served) => (served.servedBy === 'n3' ? damaged : served),
  ];
  for (const flaw of flaws) {
    const { gateFailures } = await run(flaw, FULL_AUDIT);
    expect(gateFailures).toEqual([
      { gate: 'audit', sentence: expect.stringMatching(/every read of .* \(checksum mismatch\)/) },
    ]);
  }
});

/** Audits a store without a leader, in which one key is unreadable whenever `isLost` holds. */
function runWithoutLeader(isLost: (store: FakeStore) => boolean) {
  return runOnFakeStore([], (store) => {
    const connect = (url: string): Client => {
      const client = store.client(nodeId(new URL(url).host));
      const invoke: Client['invoke'] = async (invocation, deadlineNs) => {
        const completion = await client.invoke(invocation, deadlineNs);
        const isRead = invocation.f === 'read' && invocation.key === 'k0';
        return isRead && isLost(store) ? { type: 'fail', error: 'no owner' } : completion;
      };
      return { ...client, invoke };
    };
    const probe = async (url: string) => ({ id: url });
    const target = { ...store.createFakeTarget(), hasLeader: false, probe, connect };
    const isolation = { kind: 'partition', shape: 'one', mayOverlap: true };
    const audit = { ...FULL_AUDIT, isolation, restart: undefined };
    const times = { durationNs: 3 * SECOND, failoverTimeoutNs: 10 * SECOND };
    return { target, audit, workload: rwRegister, ...times };
  });
}

test('without a leader, a key may be unreadable during an isolation, and the audit says so', async () => {
  const { audit, gateFailures } = await runWithoutLeader((store) => store.activePartitionCount > 0);
  expect(gateFailures).toEqual([]);
  expect(audit?.omitted).toEqual([
    { step: 'change-leader', why: expect.stringMatching(/1 key without n1, .*1 key without n3/) },
  ]);
  expect(audit?.rounds.at(-1)).toMatchObject({ isolated: [], missesWrites: false });
});

test('without a leader, a run proves nothing if a key stays unreadable after the heal', async () => {
  let wasIsolated = false;
  const { gateFailures } = await runWithoutLeader(
    (store) => (wasIsolated ||= store.activePartitionCount > 0),
  );
  expect(gateFailures).toEqual([
    { gate: 'audit', sentence: expect.stringContaining('every read of 1 key failed (no owner)') },
  ]);
});

test('an audit repeats a read that fails once', async () => {
  let hasFailed = false;
  const flaky: Flaw = (_store, key, served) => {
    if (hasFailed || key !== FIRST_MARKER || served.servedBy !== 'n3') return served;
    hasFailed = true;
    return { type: 'fail', error: 'leader changed' };
  };
  expect([(await run(flaky, FULL_AUDIT)).gateFailures, hasFailed]).toEqual([[], true]);
});

test('a run proves nothing if one node does not return from the restart', async () => {
  const { gateFailures } = await run(correct, { ...FULL_AUDIT, isolation: undefined }, (store) => {
    const status = store.status.bind(store);
    store.status = (node) => (node === 'n3' && wasRestarted(store) ? undefined : status(node));
  });
  expect(gateFailures).toEqual([
    { gate: 'audit', sentence: expect.stringContaining('n3 did not respond within') },
  ]);
});
