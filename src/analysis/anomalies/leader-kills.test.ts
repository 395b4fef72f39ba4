import { expect, test } from 'vitest';
import { MODELS, type Operation } from '../../../checker/index.ts';
import { defined } from '../../lib/assert.ts';
import { SECOND } from '../../lib/duration.ts';
import type { ClusterEvent } from '../../results/cluster-log.ts';
import { summarizeViolations } from './excuses.ts';
import { makeLeaderKillPredicate } from './leader-kills.ts';
import { KeyViolationCollector } from './violation.ts';
import { lookUpEffects } from '../../../nemesis/index.ts';

type Fault = readonly [kind: string, victim: string, fromSeconds: number, toSeconds: number];

/** Builds a minimal cluster log in which n1 is the leader. */
function makeEvents(faults: readonly Fault[]): readonly ClusterEvent[] {
  const events = faults.flatMap(([kind, victim, from, to], fault) => [
    {
      type: 'inject',
      time: from * SECOND,
      fault,
      effects: lookUpEffects({ kind, shape: 'kill' }),
      victims: [victim],
    },
    { type: 'fault', outcome: 'injected', fault, healedNs: to * SECOND },
  ]);
  return [{ type: 'status', time: 0, node: 'n1', role: 'leader' }, ...events] as ClusterEvent[];
}

test.each<[string, boolean, ...Fault[]]>([
  ['without a fault', true],
  ['during a partition', true, ['partition', 'n1', 9, 12]],
  ['after a kill of a follower', true, ['kill', 'n2', 7, 9]],
  ['before a kill of the leader', true, ['kill', 'n1', 11, 12]],
  ['after a kill of the leader', false, ['kill', 'n1', 7, 9]],
  ['after a wipe of the leader', false, ['wipe', 'n1', 7, 9]],
  ['during rolling kills, which may reach the leader later', true, ['rolling', 'n1', 7, 12]],
  ['after a healed partition and a kill', false, ['partition', 'n1', 1, 4], ['kill', 'n1', 7, 9]],
  ['after a kill during a partition', true, ['partition', 'n2', 1, 12], ['kill', 'n1', 7, 9]],
  ['after a kill and a pause', true, ['kill', 'n1', 1, 4], ['pause', 'n1', 7, 9]],
])('a deposed leader can explain a stale read %s: %s', (_, isExcused, ...faults) => {
  const evidence = new KeyViolationCollector({
    model: defined(MODELS.get('register'), 'the model is unknown'),
    key: 'k',
    failed: [],
    hasWeakReads: true,
    finalReadsNs: Infinity,
    followsLeaderKill: makeLeaderKillPredicate(makeEvents(faults)),
  });
  const times = { invokeTime: 10 * SECOND, returnTime: 10 * SECOND };
  const read = { id: 0, f: 'read', input: null, output: 1, outcome: 'ok', ...times } as Operation;
  evidence.addViolation('stale-read', read, () => 'missed a write');
  const excusedBy = (needsOldLeader: boolean) =>
    summarizeViolations(evidence.violations, {
      verdict: undefined,
      faults: [],
      expectations: null,
      weaknesses: [{ allows: ['stale-read'], note: 'a lease', needsOldLeader }],
    })[0]?.excusedBy;
  expect(excusedBy(true)).toBe(isExcused ? 'promise' : null);
  expect(excusedBy(false)).toBe('promise');
});
