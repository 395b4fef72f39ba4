import { mkdirSync, readFileSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { deriveAllowance } from '../contracts/allowance.ts';
import { register, rwRegister } from '../../workloads/register.ts';
import { listFinalRoundsNs, readClusterEvents } from '../analysis/anomalies/cluster-events.ts';
import { classifyEvents } from '../analysis/anomalies/testing/simulated-run.ts';
import type { Client, Completion } from '../contracts/client.ts';
import { nodeId } from '../contracts/names.ts';
import type { PlannedFault } from '../contracts/nemesis.ts';
import { ScratchProject } from '../dev/testing/scratch-project.ts';
import { defined } from '../lib/assert.ts';
import { SECOND } from '../lib/duration.ts';
import { locateWorkload } from '../results/workloads.ts';
import { withKeyPrefix } from '../targets/key-prefix.ts';
import type { AuditPlan } from './audit.ts';
import type { WorkloadOptions } from './run-options.ts';
import { executeOnFakeStore, planFault } from './testing/fake-run.ts';
import type { FakeStore } from './testing/fake-store.ts';
import { IDLE_RUN_HOOKS } from './testing/idle-hooks.ts';

const AUDIT: AuditPlan = {
  isolation: { kind: 'partition', shape: 'leader', mayOverlap: true },
  restart: { kind: 'kill', shape: 'all' },
  omitted: [],
};
const FAULTS = [planFault('partition:leader', 1, 2), planFault('kill:one', 5, 1)];

interface Setup {
  readonly plan?: readonly PlannedFault[];
  readonly audit?: AuditPlan;
  /** Replaces the response to a read of this key of the store. */
  readonly flaw?: (key: string, served: Completion, store: FakeStore) => Completion;
  readonly refuses?: (key: string) => boolean;
  readonly first?: Partial<WorkloadOptions>;
}

async function run({ plan = FAULTS, audit, flaw, refuses, first }: Setup) {
  const project = new ScratchProject();
  onTestFinished(() => project[Symbol.dispose]());
  const workloads = [register, rwRegister].map((workload, i) => {
    const paths = locateWorkload(project.root, workload.name);
    mkdirSync(paths.root, { recursive: true });
    const load = { concurrency: 3, keyOps: 50, values: undefined, ratePerSecond: undefined };
    const judge = { ...IDLE_RUN_HOOKS.judge };
    return {
      workload,
      load,
      paths,
      judge,
      onFinding: () => {},
      ...(i === 0 && first),
    };
  });
  const { results, store } = await executeOnFakeStore(plan, (fake) => {
    const connect = (url: string): Client => {
      const client = fake.client(nodeId(new URL(url).host));
      const invoke: Client['invoke'] = async (invocation, deadlineNs) => {
        const { f, key = '' } = invocation;
        if (refuses?.(key) === true) return { type: 'fail', error: 'refused' };
        const served = await client.invoke(invocation, deadlineNs);
        return (f === 'read' && served.type === 'ok' && flaw?.(key, served, fake)) || served;
      };
      return { ...client, invoke };
    };
    const target = { ...fake.createFakeTarget(), connect };
    const withTarget = (i: number): WorkloadOptions => ({
      ...defined(workloads[i], 'no workload'),
      target: withKeyPrefix(target, `w${i + 1}-`),
    });
    return {
      target,
      workloads: [withTarget(0), withTarget(1)],
      audit,
      durationNs: 8 * SECOND,
    };
  });
  const each = workloads.map(async ({ paths, workload }, i) => {
    const lines = readFileSync(paths.history, 'utf8').split('\n').slice(0, -1);
    const history = lines.map((line) => JSON.parse(line));
    const [finalReadsNs = NaN, ...auditRoundsNs] = listFinalRoundsNs(
      await readClusterEvents(paths.cluster),
    );
    const options = { finalReadsNs, auditRoundsNs, hasWeakReads: false };
    const violations = await classifyEvents(workload.model, history, options);
    const own = defined(results[i], 'a workload has no result');
    return { ...own, history, violations, gates: own.gateFailures.map(({ gate }) => gate) };
  });
  const [a, b] = await Promise.all(each);
  return { a: defined(a, 'no result'), b: defined(b, 'no result'), store };
}

test('two workloads with the same key names pass on a correct store, under one set of faults and one audit', async () => {
  const { a, b, store } = await run({ audit: AUDIT });
  for (const { violations, gates, audit, passedGates } of [a, b]) {
    expect([violations, gates, audit?.omitted]).toEqual([[], [], []]);
    expect(passedGates).toEqual(expect.arrayContaining(['enough-read', 'final-reads', 'audit']));
    expect(audit?.rounds.some((one) => one.isAfterRestart && one.reads > 10)).toBe(true);
  }
  const listFaultEvents = ({ history }: typeof a) =>
    history.filter(({ process }) => process === 'nemesis').map(({ f, time }) => [f, time]);
  expect(listFaultEvents(a)).toEqual(listFaultEvents(b));
  expect(a.faults.filter(({ shape }) => shape === 'all')).toHaveLength(1);
  expect([store.activePartitionCount, store.downNodes, store.openClients]).toEqual([0, [], 0]);
});

test('the clients of the workloads together cover all nodes', async () => {
  const { a, b } = await run({ plan: [] });
  const listNodes = ({ history }: typeof a) =>
    new Set(history.filter(({ process }) => process < 3).map(({ node }) => node));
  expect([listNodes(a), listNodes(b)]).toEqual([
    new Set(['n1', 'n2', 'n3']),
    new Set(['n4', 'n5', 'n1']),
  ]);
});

test('a workload that is never served fails its own sanity checks, and the other one reaches the goal of a failover', async () => {
  const plan = [planFault('partition:leader', 1, 2, { untilFailover: true })];
  const { a, b } = await run({ plan, refuses: (key) => key.startsWith('w1-') });
  expect(a.gates).toEqual(expect.arrayContaining(['enough-read', 'enough-write']));
  expect(b.gates).toEqual([]);
  expect(a.faults[0]).toMatchObject({ goal: { isReached: true } });
});

test('a write that one workload misses does not end the audit of the other', async () => {
  const wasRestarted = (store: FakeStore) => (store.processes.pid(nodeId('n1')) ?? 0) > 100;
  const { a, b } = await run({
    plan: [planFault('partition:follower', 1, 1)],
    audit: AUDIT,
    first: { allowance: deriveAllowance({ hasWeakReads: true, permissions: [] }) },
    flaw: (key, served, store) =>
      key === 'w1-k1000000000' || (key === 'w2-k1000000000' && wasRestarted(store))
        ? { type: 'ok', value: null }
        : served,
  });
  expect(a.audit).toMatchObject({ rounds: [], omitted: [{ step: 'restart' }] });
  expect(b.violations).not.toEqual([]);
  expect(b.audit?.rounds.find(({ missesWrites }) => missesWrites)?.isAfterRestart).toBe(true);
});

test("a workload that another one's violation cuts short does not pass", async () => {
  const violation = { key: 'k0', sentence: 'a read was stale', time: 0 };
  const judge = { violation, violated: AbortSignal.abort() };
  const { a, b } = await run({ plan: [], first: { judge, stopOnViolation: true } });
  expect([a.gates, b.gates]).toEqual([[], ['complete-run']]);
  expect(a.endedEarly).toMatchObject({ violation });
  expect(b.endedEarly).toMatchObject({ violation: { key: null } });
});
