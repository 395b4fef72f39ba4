import { expect, test } from 'vitest';
import { planHunt } from '../../dev/testing/planned-trials.ts';
import { SECOND } from '../../lib/duration.ts';
import { makeRaftTarget } from '../../targets/raft/index.ts';
import { listScenarios } from './scenarios/index.ts';
import { resolveSearchSpace } from './space.ts';
import type { Trial } from './trial.ts';
import { TURN_RECORD_SCHEMA } from './turn-record-schema.ts';
import { mergeTurnRecords, type TurnRecord } from './turn-record.ts';

const RAFT = { target: 'raft' };
const SCENARIOS = listScenarios({ system: { target: makeRaftTarget() } }).map(({ name }) => name);
const isQuick = ({ kind = '' }: Trial) => kind.startsWith('quick');
const listScenariosOf = (trials: readonly Trial[]) =>
  trials.flatMap(({ rounds = [] }) => rounds.filter((name) => SCENARIOS.includes(name ?? '')));

test.each(['1', '2', '3'])(
  'with the seed %s, the quick pass has every kind of fault, and deposes a leader in each read mode',
  async (seed) => {
    const { trials } = await planHunt(RAFT, { seed, trialsMax: 10 });
    const quick = trials.slice(0, trials.findIndex(({ kind }) => kind === 'disconnects') + 1);
    expect(quick.filter((one) => !isQuick(one)).map(({ kind }) => kind)).toEqual([
      'disk-errors',
      'storage',
      'disconnects',
    ]);
    const { clusters } = await resolveSearchSpace({
      options: RAFT,
      nemesis: undefined,
      defect: undefined,
    });
    expect(new Set(quick.flatMap(({ faults }) => faults.map(({ kind }) => kind)))).toEqual(
      new Set(clusters[0]?.faults.map(({ kind }) => kind)),
    );
    const deposing = quick.filter(({ rounds }) => rounds?.includes('deposed-leader'));
    expect(deposing.map(({ options }) => options.readMode)).toEqual(['linearizable', 'lease']);
    const audited = quick.filter(({ options }) => options.audit);
    expect(audited.map(({ rounds }) => rounds)).toEqual([['follower-behind-snapshot']]);
  },
);

test('a long hunt has every scenario, dense rounds and every size of cluster', async () => {
  const { trials } = await planHunt(RAFT);
  expect(new Set(listScenariosOf(trials))).toEqual(new Set(SCENARIOS));
  expect(trials.map(({ kind }) => kind)).toContain('dense');
  expect(new Set(trials.map(({ options }) => options.nodes))).toEqual(new Set(['1', '3', '5']));
});

test('trials on one node and without faults start after two minutes, and contend for every workload', async () => {
  const { trials } = await planHunt({ target: 'etcd' });
  const late = trials.filter(({ options, isContended }) => options.nodes === '1' || isContended);
  expect(late[0]?.startNs).toBeGreaterThanOrEqual(120 * SECOND);
  expect(late.find(({ options }) => options.nodes === '1')?.rounds).toContain('crash-points');
  const contended = late.filter(({ isContended }) => isContended);
  const listWorkloads = (some: readonly Trial[]) =>
    new Set(some.flatMap(({ options }) => options.workload?.split(',')));
  expect(listWorkloads(contended)).toEqual(listWorkloads(trials));
  for (const { faults, options } of contended)
    expect([faults, options.rate]).toEqual([[], undefined]);
});

test.each(['1', '2', '3'])(
  'with the seed %s, five hunts of 90 s with one job continue each other through every scenario',
  async (seed) => {
    let turns: TurnRecord | undefined;
    const all: (readonly Trial[])[] = [];
    for (const night of [1, 2, 3, 4, 5]) {
      const planned = await planHunt(RAFT, {
        seed: `${seed}-${night}`,
        budgetNs: 90 * SECOND,
        turns,
      });
      turns = TURN_RECORD_SCHEMA.parse(JSON.parse(JSON.stringify(planned.turns)));
      all.push(planned.trials);
    }
    expect(all.slice(2).flat().filter(isQuick)).toEqual([]);
    expect(new Set(listScenariosOf(all.flat()))).toEqual(new Set(SCENARIOS));
  },
);

test('two hunts that continue one record start at different places, and their records can be joined', async () => {
  const { turns } = await planHunt(RAFT, { trialsMax: 5 });
  const [one, other] = await Promise.all(
    [0, 0.5].map((turnOffset) => planHunt(RAFT, { turns, turnOffset, trialsMax: 1 })),
  );
  if (one === undefined || other === undefined) throw new Error('a hunt is missing');
  expect(listScenariosOf(one.trials)[0]).not.toBe(listScenariosOf(other.trials)[0]);
  const joined = mergeTurnRecords(one.turns, other.turns);
  expect(Object.keys(joined.scenarios)).toEqual(
    expect.arrayContaining(listScenariosOf([...one.trials, ...other.trials])),
  );
  expect(mergeTurnRecords(joined, other.turns)).toEqual(joined);
});

test('an inconclusive trial uses up its turns, but tests nothing', async () => {
  const { turns } = await planHunt(RAFT, { trialsMax: 3, exit: 5 });
  const all = [
    ...Object.values(turns.faults),
    ...Object.values(turns.scenarios),
    ...Object.values(turns.workloads),
  ];
  expect(all.length).toBeGreaterThan(5);
  expect(all.filter(({ testedAt }) => testedAt !== undefined)).toEqual([]);
});
