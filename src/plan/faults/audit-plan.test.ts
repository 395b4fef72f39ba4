import { expect, test } from 'vitest';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';
import { DEFAULT_RUN_FLAGS } from '../../lib/options/values.ts';
import type { KnownViolationEntry } from '../../results/expectations.ts';
import { planAudit } from './audit-plan.ts';
import { planSoleWorkload } from '../run-plan.ts';

async function planWithTerms(
  members: string,
  named?: string,
  known: Partial<KnownViolationEntry>[] = [],
) {
  using project = new ScratchProject();
  const target = project.write(
    'store.ts',
    `export const target = {
      name: 'store', functions: ['read', 'write'], nodes: 3, hasLeader: true,
      launch: () => ({ command: 'true' }), probe: async () => ({}), connect: () => ({}),
      promises: () => ({ consistency: 'linearizable' }), ...{ ${members} },
    };`,
  );
  const config = await planSoleWorkload({ ...DEFAULT_RUN_FLAGS, target });
  const entries = known.map((one) => ({ target: 'store', workload: 'rw-register', ...one }));
  const { isolation, restart, omitted, terms } = planAudit(config, {
    flags: { ...DEFAULT_RUN_FLAGS, ...(named !== undefined && { auditFaults: named }) },
    known: entries as KnownViolationEntry[],
  });
  const faults = [isolation, restart].map((one) => one && `${one.kind}:${one.shape}`);
  const why = omitted.map((one) => one.why).join();
  return { terms, faults, mayOverlap: isolation?.mayOverlap, why };
}

async function plan(...args: Parameters<typeof planWithTerms>) {
  const { terms: _terms, ...audit } = await planWithTerms(...args);
  return audit;
}

const weakIn = (faults: string) =>
  `promises: () => ({ consistency: 'linearizable', weaknesses: [{ allows: ['lost-write'], note: 'data is lost', ${faults} }] })`;

test('an audit isolates leaders with a partition and restarts all nodes', async () => {
  expect(await plan('')).toEqual({
    faults: ['partition:leader', 'kill:all'],
    mayOverlap: true,
    why: '',
  });
  expect((await plan('hasLeader: false')).faults).toEqual(['partition:one', 'kill:all']);
});

test('an audit uses only the shapes that the target survives, or that the user names', async () => {
  expect(await plan(`survives: ['kill:one']`)).toEqual({
    faults: ['kill:one', undefined],
    mayOverlap: false,
    why: 'the target does not list kill:all in survives',
  });
  expect((await plan('', 'pause')).faults).toEqual(['pause:leader', undefined]);
  expect((await plan(`nodes: 1, survives: ['kill:one']`)).faults).toEqual([undefined, undefined]);
  await expect(plan('', 'slow')).rejects.toMatchObject({ code: 'GONG-E761' });
  expect((await plan('survives: []')).faults).toEqual([undefined, undefined]);
});

test.each(['kill', 'kill:all', 'crashes-cluster', 'may-restart-node'])(
  'an audit omits the restart if an excuse depends on %s',
  async (name) => {
    const documented = await plan(weakIn(`faults: ['${name}']`));
    const known = await plan('', undefined, [{ faults: [name], reason: 'no fsync' }]);
    for (const { faults } of [documented, known])
      expect(faults).toEqual(['partition:leader', undefined]);
    expect([documented.why, known.why]).toEqual([
      expect.stringContaining('data is lost'),
      expect.stringContaining('no fsync'),
    ]);
  },
);

test('an audit deposes leaders with a fault that activates no weakness', async () => {
  expect((await plan(weakIn(`faults: ['partition']`))).faults[0]).toBe('pause:leader');
  expect((await plan(weakIn('needsOldLeader: true'))).faults[0]).toBe('kill:leader');
});

test('an audit does not change the leader of a single node', async () => {
  expect(await plan('nodes: 1')).toMatchObject({
    faults: [undefined, 'kill:one'],
    why: 'a failover needs 3 nodes',
  });
});

test.each([
  [3, `['partition', 'kill']`],
  [3, `['kill:one']`],
  [3, `['pause:leader', 'kill:all']`],
  [1, `['kill', 'pause']`],
  [1, `['pause']`],
])(
  'the terms of an audit of %i nodes that survive %s select its faults again',
  async (nodes, survives) => {
    const { terms, faults, mayOverlap } = await planWithTerms(
      `nodes: ${nodes}, survives: ${survives}`,
    );
    for (const other of ['[]', `['partition', 'pause', 'kill']`])
      expect(
        await planWithTerms(`nodes: ${nodes}, survives: ${other}`, terms?.faults),
      ).toMatchObject({
        faults,
        mayOverlap,
        terms: { mayLackFault: false },
      });
  },
);
