import { expect, test } from 'vitest';
import { readClusterEvents } from '../../analysis/anomalies/cluster-events.ts';
import type { NodeFiles } from '../../contracts/cluster.ts';
import type { FaultContext, NemesisDefinition } from '../../contracts/custom-nemesis.ts';
import type { NodeId } from '../../contracts/names.ts';
import type { PlannedFault } from '../../contracts/nemesis.ts';
import { planFault, runOnFakeStore } from '../../harness/testing/fake-run.ts';
import { FakeStore } from '../../harness/testing/fake-store.ts';
import type { SimulatedClock } from '../../harness/testing/simulated-clock.ts';
import { defined } from '../../lib/assert.ts';
import { SECOND } from '../../lib/duration.ts';
import { loadDeclaredFaults } from './custom-nemesis.ts';

type Operation = (store: FakeStore, clock: SimulatedClock) => NemesisDefinition;

/** Runs faults in lanes of their own, on three members and two spares with the operation `move`. */
async function run(operation: Operation, ...plan: readonly PlannedFault[]) {
  const [notes, erased]: [string[], string[]] = [[], []];
  const inLanes = plan.map((one, lane) => ({ lane, ...one }));
  const result = await runOnFakeStore(inLanes, (_, clock) => {
    const store = new FakeStore(clock, 3, 2);
    store.latencyNs = SECOND / 25;
    const target = { ...store.createFakeTarget(), faults: { move: operation(store, clock) } };
    const open = async (node: NodeId) =>
      Object.assign(new AsyncDisposableStack(), {
        removeAll: async () => void erased.push(`${node} ${store.downNodes.includes(node)}`),
      }) as unknown as NodeFiles;
    return {
      target,
      up: async () => ({ ...store.cluster(), files: { open } }),
      nemeses: loadDeclaredFaults({ target, hookTimeoutNs: 30 * SECOND }).nemeses,
      onSkip: (text) => void notes.push(text),
      onPreventedOverlap: (text) => void notes.push(text),
      progressTimeoutNs: 4 * SECOND,
    };
  });
  const failures = [...result.gateFailures, ...result.findings].map(({ sentence }) => sentence);
  return { ...result, notes, erased, failures };
}

const move = (at: number, length: number): PlannedFault => planFault('move:custom', at, length);
const last = <T>(list: readonly T[]): T => defined(list.at(-1), 'the list is empty');

test.each(['rolling:kill', 'power:one'])('%s starts during an operation', async (name) => {
  const { faults, notes } = await run(() => ({ inject() {} }), move(1, 4), planFault(name, 2, 1));
  expect(faults[1]?.startedNs).toBeLessThan(faults[0]?.healedNs ?? 0);
  expect(notes).toEqual([]);
});

test('a power failure waits only while an operation holds a node, and the run notes that', async () => {
  const { faults, notes } = await run(
    (_, clock) => ({
      async inject({ nodes, cluster }) {
        await cluster.pause(last(nodes));
        await clock.sleep(2 * SECOND);
        await cluster.resume(last(nodes));
      },
    }),
    move(1, 6),
    planFault('power:one', 2, 1),
  );
  expect(faults[1]?.atNs).toBe(3 * SECOND);
  expect(notes).toEqual([
    'fault 2 (power:one) waited for fault 1 (move:custom) instead of overlapping it as planned, because both stop or restart nodes',
  ]);
});

test('of an operation, only the kill waits for a power failure', async () => {
  const times: number[] = [];
  const { faults, notes } = await run(
    (_, clock) => ({
      async inject({ nodes, cluster }) {
        times.push(clock.now());
        await cluster.kill(last(nodes));
        times.push(clock.now());
      },
    }),
    planFault('power:one', 1, 3),
    move(2, 1),
    planFault('rolling:kill', 2.5, 1),
  );
  expect(times[0]).toBeLessThan(faults[0]?.healedNs ?? 0);
  expect(times[1]).toBeGreaterThanOrEqual(faults[0]?.healedNs ?? Infinity);
  expect(faults[2]?.startedNs).toBeGreaterThanOrEqual(faults[1]?.healedNs ?? Infinity);
  expect(notes).toEqual([expect.stringMatching(/^fault 2 .* 1 other fault waited too$/)]);
});

test('the only operation of a run is healed and repeated if a kill made it fail', async () => {
  const calls: string[] = [];
  const { failures, faults } = await run(
    (store) => ({
      inject() {
        calls.push('inject');
        if (store.downNodes.length > 0) throw new Error('status 503');
      },
      heal: () => calls.push('heal'),
    }),
    planFault('power:follower', 1, 1),
    move(1.5, 2),
  );
  expect(failures).toEqual([]);
  expect(faults[1]?.custom).toEqual({ actions: [] });
  expect(calls.join(' ')).toMatch(/^(inject heal ?){2,}$/);
});

/** Replaces the last member with a spare. */
async function replace(store: FakeStore, { nodes, spares, leader }: FaultContext) {
  const members = [...nodes.slice(0, -1), last(spares)];
  await store.admin.changeMembers(
    leader?.url ?? '',
    members.map(({ id }) => id as NodeId),
    SECOND,
  );
  return members;
}

test('faults, clients and final reads follow the members that an operation reports', async () => {
  const { failures, faults, history, erased, notes } = await run(
    (store) => ({
      effects: ['changes-members', 'may-erase-state'],
      async inject(context) {
        context.reportMembers(await replace(store, context));
        await context.cluster.erase(last(context.nodes));
      },
    }),
    move(1, 2),
    planFault('kill:all', 5, 1),
  );
  expect([failures, notes, erased]).toEqual([[], [], ['n3 true']]);
  expect(faults[0]?.custom?.members).toEqual({ after: ['n1', 'n2', 'n5'], hasChanged: true });
  expect(faults[1]?.victims).toEqual(['n1', 'n2', 'n5']);
  const later = history.filter(({ time, node }) => time > 4 * SECOND && node !== undefined);
  expect(new Set(later.map(({ node }) => node))).toEqual(new Set(['n1', 'n2', 'n5']));
});

test('the heal can report a change whose request has failed', async () => {
  const { failures, faults, notes } = await run(
    (store) => {
      let calls = 0;
      return {
        effects: ['changes-members'],
        async inject(context) {
          await replace(store, context);
          if (calls++ === 1) throw new Error('no response');
        },
        heal: ({ reportMembers }) => reportMembers(store.voters),
      };
    },
    move(1, 1),
    move(3, 1),
  );
  expect([failures, notes]).toEqual([[], []]);
  expect(faults[1]?.custom).toMatchObject({
    error: expect.any(String),
    members: { after: ['n1', 'n2', 'n4'] },
  });
});

test.each<[string, NemesisDefinition['inject']]>([
  ['expected a report of the members', () => {}],
  ['expected the members to change', ({ nodes, reportMembers }) => reportMembers(nodes)],
  ['needs a list of some of n1', ({ reportMembers }) => reportMembers(['10.0.0.1'])],
  ['needs a list of some of n1', ({ reportMembers }) => reportMembers([])],
  ['reportMembers has left out', ({ nodes, cluster }) => cluster.erase(last(nodes))],
  ['to apply at least once, but it did not (no spare)', ({ skip }) => skip('no spare')],
  [
    'skip must precede',
    ({ nodes, cluster, skip }) => cluster.pause(last(nodes)).then(() => skip('late')),
  ],
])('an operation proves nothing: %s', async (text, inject) => {
  const effects = ['changes-members', 'may-erase-state'] as const;
  const { failures, erased } = await run(() => ({ effects, inject }), move(1, 1));
  expect([failures, erased]).toEqual([[expect.stringContaining(text)], []]);
});

test('an operation that does not apply has no heal, fails no run, and excuses nothing', async () => {
  const calls: string[] = [];
  const { failures, faults, paths } = await run(
    () => ({
      inject: ({ skip }) => calls.push('inject') > 1 && skip('balanced'),
      heal: () => calls.push('heal'),
    }),
    move(1, 1),
    move(3, 1),
  );
  expect([failures, calls]).toEqual([[], ['inject', 'heal', 'inject']]);
  expect(faults[1]).toMatchObject({ outcome: 'skipped', reason: 'balanced' });
  const events = await readClusterEvents(paths.cluster);
  expect(events.filter(({ type }) => type === 'inject')).toMatchObject([{ fault: 0 }]);
});
