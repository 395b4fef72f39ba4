import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { nemeses } from '../../../nemesis/index.ts';
import { register } from '../../../workloads/register.ts';
import { withAdminOperations } from '../../clusters/admin-operations.ts';
import { nodeId } from '../../contracts/names.ts';
import type { PlannedFault } from '../../contracts/nemesis.ts';
import { defined } from '../../lib/assert.ts';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import { parseClusterLog } from '../../results/cluster-log.ts';
import type { RunPaths } from '../../results/paths.ts';
import { createRunDir } from '../../results/run-dir.ts';
import type { UncheckedRunResult } from '../run-options.ts';
import { runOnFakeStore } from '../testing/fake-run.ts';
import { loadScheduleAsFaultPlan } from './schedule.ts';
import { FakeStore } from '../testing/fake-store.ts';
import { SimulatedClock } from '../testing/simulated-clock.ts';
import { IDLE_RUN_HOOKS } from '../testing/idle-hooks.ts';
import { type SoleWorkloadOptions, executeSoleWorkload } from '../testing/sole-workload.ts';

let results: string;
let paths: RunPaths;
beforeEach(async () => {
  results = mkdtempSync(join(tmpdir(), 'gong-steering-'));
  paths = await emptyRun('7');
});
afterEach(() => rmSync(results, { recursive: true, force: true }));

function emptyRun(seed: string): Promise<RunPaths> {
  const startedAt = new Date('2026-11-21T08:22:07Z');
  return createRunDir({ resultsDir: results, suite: 'run', seed, startedAt });
}

/** Builds a plan with one fault every five seconds. */
function buildPlan(...names: readonly string[]): readonly PlannedFault[] {
  return names.map((name, i) => {
    const [kind = '', shape = ''] = name.split(':');
    const atNs = (2 + 5 * i) * SECOND;
    return { kind, shape, atNs, durationNs: 2 * SECOND, seed: `${name}${i}` };
  });
}

interface RunWithStore extends UncheckedRunResult {
  readonly store: FakeStore;
}

/** Runs a plan on five members and two spare nodes. */
async function runPlan(
  plan: readonly PlannedFault[],
  change: Partial<SoleWorkloadOptions> & { readonly break?: (store: FakeStore) => void } = {},
): Promise<RunWithStore> {
  const clock = new SimulatedClock();
  const store = new FakeStore(clock, 5, 2);
  store.latencyNs = SECOND / 40;
  change.break?.(store);
  const result = await clock.drive(
    executeSoleWorkload({
      ...IDLE_RUN_HOOKS,
      seed: '7',
      target: store.createFakeTarget(),
      settings: {},
      readMode: 'linearizable',
      up: async () => store.cluster(),
      workload: register,
      load: { concurrency: 10, keyOps: 200, values: undefined, ratePerSecond: undefined },
      nemeses,
      plan,
      durationNs: (4 + 5 * plan.length) * SECOND,
      paths,
      clock,
      signal: new AbortController().signal,
      ...change,
    }),
  );
  return { ...result, store };
}

const formatFailures = ({ gateFailures }: UncheckedRunResult): string =>
  gateFailures.map(({ gate, sentence }) => `${gate}: ${sentence}`).join('\n');

const everyShape = ['membership', 'transfer'].flatMap((kind) =>
  (nemeses.get(kind)?.shapes ?? []).map(({ shape }) => `${kind}:${shape}`),
);

test('every membership and leader change works between other faults and is undone at the end', async () => {
  const between = ['partition:majority', 'kill:leader', 'kill:minority', 'partition:ring'];
  const names = everyShape.flatMap((name, i) => [name, between[i % between.length] ?? '']);
  const result = await runPlan(buildPlan(...names));
  expect(formatFailures(result)).toBe('');
  expect(result.faults.map(({ outcome }) => outcome)).toEqual(names.map(() => 'injected'));
  expect(result.store.voters).toEqual(['n1', 'n2', 'n3', 'n4', 'n5']);
  expect(result.settledAgain).toBe(true);
  const members = parseClusterLog(paths.cluster).flatMap((event) =>
    event.type === 'members' ? [event.voters.length] : [],
  );
  expect(Math.max(...members)).toBeGreaterThan(5);
  expect(Math.min(...members)).toBeLessThan(5);
});

test('a fault uses the current membership: with seven voters, a majority partition isolates four', async () => {
  const grown = { changes: [['n1', 'n2', 'n3', 'n4', 'n5', 'n6', 'n7']] };
  const [add, cut] = buildPlan('membership:add', 'partition:majority');
  const victims = ['n6', 'n7'].map(nodeId);
  const resolved = { victims, leader: undefined, value: grown };
  const plan = [{ ...defined(add, 'one'), resolved }, defined(cut, 'the second fault')];
  const result = await runPlan(plan);
  expect(result.faults[1]).toMatchObject({ voters: grown.changes[0] });
  const { victims: cutOff = [] } = result.faults[1] as { victims?: readonly string[] };
  expect(cutOff).toHaveLength(4);
});

test('clients follow membership changes, and final reads go only to members', async () => {
  const result = await runPlan(buildPlan('membership:replace'));
  expect(formatFailures(result)).toBe('');
  const lines = readFileSync(paths.history, 'utf8').trim().split('\n');
  const events = lines.map((line) => JSON.parse(line) as { node?: string; type: string });
  const nodes = new Set(events.map(({ node }) => node));
  const [fault] = result.faults as readonly { members?: { joined: { node: string }[] } }[];
  const joined = fault?.members?.joined[0]?.node ?? 'nobody';
  expect(nodes).toContain(joined);
  expect([...nodes].filter((node) => node === 'n6' || node === 'n7')).toEqual([joined]);
  const last = events.slice(-60).filter(({ type }) => type === 'ok');
  expect(new Set(last.map(({ node }) => node))).toEqual(new Set(['n1', 'n2', 'n3', 'n4', 'n5']));
});

test('a leader that the last heal removed gets no final reads', async () => {
  const [replace, lead] = buildPlan('membership:replace', 'transfer:to-follower');
  const resolved = { victims: [nodeId('n6')], leader: undefined };
  const changes = [['n1', 'n2', 'n3', 'n4', 'n6']];
  const plan = [
    { ...defined(replace, 'one'), resolved: { ...resolved, value: { changes } } },
    { ...defined(lead, 'another'), resolved: { ...resolved, value: { to: ['n6'] } } },
  ];
  const result = await runPlan(plan, {
    break(store) {
      // The change completes before the next membership probe.
      store.changeNs = MILLISECOND;
      store.stepsDownWhenLeft = true;
    },
  });
  expect(result.faults.map(({ outcome }) => outcome)).toEqual(['injected', 'injected']);
  expect(formatFailures(result)).not.toContain('n6');
  expect(result.store.voters).toEqual(['n1', 'n2', 'n3', 'n4', 'n5']);
  expect(result.settledAgain).toBe(true);
});

test('a schedule repeats recorded changes with the same members and leaders', async () => {
  const names = ['membership:several', 'transfer:round', 'membership:remove-leader'];
  const first = await runPlan(buildPlan(...names));
  const again = await emptyRun('8');
  const plan = loadScheduleAsFaultPlan({
    path: paths.cluster,
    nemeses,
    capabilities: new Set(['processes', 'links', 'membership', 'leadership'] as const),
    nodes: first.store.nodes,
    spares: 2,
    seed: '8',
    durationNs: 60 * SECOND,
  });
  const second = await runPlan(plan, { paths: again, seed: '8' });
  expect(formatFailures(second)).toBe('');
  const values = ({ faults }: UncheckedRunResult) =>
    faults.map((one) => 'value' in one && one.value);
  expect(values(second)).toEqual(values(first));
});

test.each<[string, (store: FakeStore) => void, RegExp]>([
  [
    'membership:add',
    (store) => (store.refusesAdmin = 'no'),
    /fault 1 \(membership:add\) on n[67] from .+n1, .+15\.\d s.+\(no\)/,
  ],
  [
    'membership:replace',
    (store) => (store.pretendsAdmin = true),
    /fault 1 \(membership:replace\).+no leader/,
  ],
  [
    'membership:add',
    (store) => ['n6', 'n7'].map(nodeId).forEach((node) => store.starved.add(node)),
    /fault 1 \(membership:add\).+n[67] had applied (only )?0/,
  ],
  [
    'transfer:to-follower',
    (store) => (store.refusesAdmin = 'no'),
    /fault 1 \(transfer:to-follower\).+n[2-5] .+10\.\d s/,
  ],
])(
  '%s fails its gate with the reason when the change does not happen',
  async (name, sabotage, expected) => {
    const result = await runPlan(buildPlan(name), { break: sabotage }).catch(String);
    if (typeof result === 'string') throw new Error(result);
    expect(formatFailures(result)).toMatch(expected);
    expect(result.gateFailures).toHaveLength(1);
  },
);

test('a fault that needs more voters than remain is not injected, and its gate explains why', async () => {
  const changes = [['n1', 'n2', 'n3']];
  const [shrink, ring] = buildPlan('membership:remove', 'partition:ring');
  const victims = ['n4', 'n5'].map(nodeId);
  const resolved = { victims, leader: undefined, value: { changes } };
  const plan = [{ ...defined(shrink, 'one'), resolved }, defined(ring, 'the second fault')];
  const result = await runPlan(plan);
  expect(result.faults[1]).toMatchObject({ outcome: 'unresolved', voters: changes[0] });
  expect(formatFailures(result)).toMatch(/too few voters \(n1, n2, n3\) for 10\.0 s/);
});

test('a run fails when the original members cannot be restored at the end', async () => {
  const breaking = { break: (store: FakeStore) => (store.refusesAdmin = 'no') };
  const grown = [['n1', 'n2', 'n3', 'n4', 'n5', 'n6']];
  const resolved = { victims: [nodeId('n6')], leader: undefined, value: { changes: grown } };
  const plan = buildPlan('membership:add').map((one) => ({ ...one, resolved }));
  let store: FakeStore | undefined;
  const onStage = (stage: string): void => {
    if (stage === 'heal' && store !== undefined) store.refusesAdmin = 'no more';
  };
  const sabotage = (one: FakeStore): void => void (store = one);
  await expect(runPlan(plan, { onStage, break: sabotage })).rejects.toMatchObject({
    code: 'GONG-E128',
    why: expect.stringContaining('no more') as unknown,
  });
  await expect(runPlan([], breaking)).resolves.toMatchObject({ gateFailures: [] });
});

test('an outage during an unfinished membership change is a stall only while all nodes are up', async () => {
  const findStallSeconds = async (...names: readonly string[]) => {
    const findings: unknown[] = [];
    const plan = buildPlan('membership:remove', ...names).map((fault, lane) => ({
      ...fault,
      lane,
      atNs: (1 + lane) * SECOND,
      durationNs: 8 * SECOND,
    }));
    await runPlan(plan, {
      progressTimeoutNs: 4 * SECOND,
      onFinding: ({ atNs }) => void findings.push(Math.floor(atNs / SECOND)),
      break(store) {
        // The request has no response, and the store stops serving but reports the old members.
        let isStalled = false;
        store.admin.changeMembers = async () => {
          isStalled = true;
          return { type: 'unknown', error: 'timed out' };
        };
        const target = store.createFakeTarget();
        const connect: typeof target.connect = (url, options) => {
          const client = target.connect(url, options);
          const invoke: typeof client.invoke = async (...args) =>
            isStalled ? { type: 'fail', error: 'no leader' } : client.invoke(...args);
          return { ...client, invoke };
        };
        store.createFakeTarget = () => ({ ...target, connect });
      },
    });
    return findings;
  };
  expect(await findStallSeconds()).toEqual([5]);
  paths = await emptyRun('8');
  // The stall counts only from the end of the pause.
  expect(await findStallSeconds('pause:follower')).toEqual([14]);
});

test('a store without a leader changes its members, and faults follow them', async () => {
  const plan = buildPlan('membership:add', 'pause:all', 'membership:replace');
  const result = await runOnFakeStore(plan, (_, clock) => {
    const store = new FakeStore(clock, 3, 2);
    store.latencyNs = SECOND / 40;
    const probe = async (url: string) => store.status(nodeId(url.slice(-2))) && {};
    const target = { ...store.createFakeTarget(), hasLeader: false, probe };
    const { signal } = new AbortController();
    const up = async () => withAdminOperations(store.baseCluster(), { target, clock, signal });
    return { target, up, durationNs: 19 * SECOND, progressTimeoutNs: 4 * SECOND };
  });
  expect([formatFailures(result), result.findings]).toEqual(['', []]);
  const [added, paused] = result.faults;
  expect(added?.members?.after).toHaveLength(4);
  expect(paused?.victims).toEqual(added?.members?.after);
});
