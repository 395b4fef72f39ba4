import { expect, test } from 'vitest';
import type { InjectedFault } from '../../contracts/evidence.ts';
import type { LoadedRunDirectory } from '../../report/index.ts';
import { judgeScenarios } from './tested.ts';
import type { Trial } from './trial.ts';

function cut(heldBytes: number, more: Partial<InjectedFault> = {}): Partial<InjectedFault> {
  const held = { heldFromVictimsBytes: heldBytes, heldToVictimsBytes: heldBytes };
  return {
    outcome: 'injected',
    effects: ['cuts-links'],
    victims: ['n1'],
    leader: null,
    election: null,
    startedNs: 1,
    healedNs: 2,
    required: ['cut-off-side'],
    victimOperations: { ok: 0, fail: 0, info: 1, servedElsewhere: 0 },
    links: { links: 2, forwardedBytes: 0, leaked: [], ...held },
    ...more,
  };
}

/** Judges a trial whose rounds have these scenarios and faults. */
function judge(...rounds: readonly (readonly [string, ...Partial<InjectedFault>[]])[]) {
  const all = rounds.flatMap(([, ...own], round) => own.map((one) => ({ ...one, round })));
  const faults = all.map((one, fault) => ({ ...one, fault }));
  const trial = { faults, rounds: rounds.map(([name]) => name) } as unknown as Trial;
  return judgeScenarios(trial, { faults } as unknown as LoadedRunDirectory);
}

const hasReached = (scenario: string, ...faults: readonly Partial<InjectedFault>[]) =>
  judge([scenario, ...faults])[0]?.hasReachedGoal;

test('a scenario is judged by its own faults, and not at all if its round was skipped', () => {
  const five = Array.from({ length: 5 }, () => cut(9));
  const skipped = { outcome: 'skipped' } as unknown as InjectedFault;
  expect(
    judge(['storm', cut(9)], ['late-messages', ...five], ['restart-all', skipped]),
  ).toMatchObject([{ name: 'storm', hasReachedGoal: false }, { name: 'late-messages' }]);
  expect(judge(['storm', cut(9)], ['storm', ...five])).toEqual([
    { name: 'storm', hasReachedGoal: true },
  ]);
});

test('only faults with an effect count towards the goal of a scenario', () => {
  const four = Array.from({ length: 4 }, () => cut(9));
  expect(hasReached('storm', ...four, cut(9))).toBe(true);
  expect(hasReached('storm', ...four, cut(0))).toBe(false);
});

test('a minority is outdated only if the other nodes acknowledged a write', () => {
  const onLeader = cut(9, { effects: [], leader: 'n2', healedNs: 3 });
  expect(hasReached('outdated-minority', cut(9, { otherWrites: 1 }), onLeader)).toBe(true);
  expect(hasReached('outdated-minority', cut(9, { otherWrites: 0 }), onLeader)).toBe(false);
});

test('an election is interrupted only if the victim was a candidate', () => {
  const election = { node: 'n2', term: 2, termBefore: 1, atNs: 1 };
  expect(hasReached('interrupted-election', cut(9, { election, hitCandidate: true }))).toBe(true);
  expect(hasReached('interrupted-election', cut(9, { election, shape: 'one' }))).toBe(false);
});

test('a follower is behind a snapshot only if it has installed one after its fault', () => {
  const election = { node: 'n1', term: 2, termBefore: 1, atNs: 6 };
  const own = [cut(9), cut(9, { victims: ['n2'], startedNs: 5, healedNs: 7, election })];
  const faults = own.map((one, fault) => ({ ...one, fault }));
  const trial = { faults, rounds: ['follower-behind-snapshot'] } as unknown as Trial;
  const judgeWith = (...snapshots: readonly object[]) =>
    judgeScenarios(trial, { faults, snapshots } as unknown as LoadedRunDirectory)[0]
      ?.hasReachedGoal;
  expect(judgeWith({ node: 'n1', atNs: 3 })).toBe(true);
  expect(judgeWith()).toBe(false);
  expect(judgeWith({ node: 'n1', atNs: 0 }, { node: 'n3', atNs: 3 })).toBe(false);
});

test('the operations of a store do not count towards the goal of a scenario', () => {
  const four = Array.from({ length: 4 }, () => cut(9));
  expect(hasReached('storm', ...four, cut(9, { shape: 'one' }))).toBe(true);
  expect(hasReached('storm', ...four, cut(9, { shape: 'custom', required: [] }))).toBe(false);
});

test('a node has missed writes only if another node is absent when it returns', () => {
  const first = cut(9, { otherWrites: 3, startedNs: 1, healedNs: 5 });
  const second = (victims: string[], healedNs: number) =>
    cut(9, { victims, startedNs: 4, healedNs });
  expect(hasReached('missed-writes', first, second(['n2'], 9))).toBe(true);
  expect(hasReached('missed-writes', first, second(['n2'], 5))).toBe(false);
  expect(hasReached('missed-writes', first, second(['n1'], 9))).toBe(false);
  expect(hasReached('missed-writes', { ...first, otherWrites: 0 }, second(['n2'], 9))).toBe(false);
});
