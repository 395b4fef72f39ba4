import { describe, expect, test } from 'vitest';
import type { Weakness } from '../../contracts/anomaly.ts';
import type { KnownViolationEntry } from '../../results/expectations.ts';
import { ConditionTimeline } from './conditions.ts';
import { FINAL_READ_ROUNDS_MIN } from './convergence.ts';
import { ClusterTimeline } from './diagnosis/cluster-timeline.ts';
import { coversByKind, summarizeViolations, toExcuse } from './excuses.ts';
import { classifyEvents } from './testing/simulated-run.ts';
import { buildSequentialHistory, type Step } from './testing/steps.ts';

const CONTEXT = { verdict: undefined, faults: [], expectations: null };
const LAG: Weakness = { allows: ['stale-read'], note: 'replicas lag' };
const WITHOUT_RESTARTS = new ConditionTimeline([], new ClusterTimeline([]));

describe.each([
  ['register', 'write', 1, null],
  ['set', 'add', [1], []],
  ['append-list', 'append', [1], []],
  ['counter', 'incr', 1, 0],
])('in a %s with weak reads', (model, f, present, absent) => {
  describe.each([1, FINAL_READ_ROUNDS_MIN])('after %i final reads', (length) => {
    const classify = (steps: readonly Step[]) => {
      const reads = Array.from({ length }, () => ({ f: 'read', output: absent }));
      const { events, finalReadsNs } = buildSequentialHistory([...steps, 'final', ...reads]);
      const run = { finalReadsNs, hasWeakReads: true, conditions: WITHOUT_RESTARTS };
      return classifyEvents(model, events, run);
    };
    const isExcused = async (steps: readonly Step[], weakness: Omit<Weakness, 'note'>) => {
      const weaknesses = [LAG, { ...weakness, note: 'documented' }];
      const tallies = summarizeViolations(await classify(steps), { ...CONTEXT, weaknesses });
      return tallies.every(({ excusedBy }) => excusedBy !== null);
    };
    const acknowledged = [{ f, input: 1, output: 1 }];

    test('a missing acknowledged write needs an excuse for losses that applies', async () => {
      const allows = ['lost-write'] as const;
      expect(await isExcused(acknowledged, { allows })).toBe(true);
      expect(await isExcused(acknowledged, { allows, needs: 'restart' })).toBe(false);
      expect(await isExcused(acknowledged, { allows, faults: ['kill'] })).toBe(false);
      expect(await isExcused(acknowledged, { allows: ['dirty-read'] })).toBe(false);
    });

    test('a missing write that was only observed needs an excuse for dirty reads', async () => {
      const observed: Step[] = [
        { f, input: 1, type: 'info' },
        { f: 'read', output: present },
      ];
      expect(await isExcused(observed, { allows: ['dirty-read'] })).toBe(true);
      expect(await isExcused(observed, { allows: ['lost-write'] })).toBe(false);
    });

    test.each([
      ['lost-write', true],
      ['stale-read', false],
    ])('a known %s covers the missing write: %s', async (kind, expected) => {
      const entry = { kinds: [kind], reason: '' } as unknown as KnownViolationEntry;
      const violations = await classify(acknowledged);
      expect(violations.every((one) => coversByKind(toExcuse(entry), one, CONTEXT))).toBe(expected);
    });
  });
});

// `+1` enqueues 1, `-1` dequeues it, and `-` finds the queue empty.
test.each<[string, Omit<Weakness, 'note'>, boolean]>([
  ['+1 -', { allows: ['lost-write'] }, true],
  ['+1 +2 -2 +3', { allows: ['lost-write'] }, true],
  ['+1 +2 -2', { allows: ['lost-write'], needs: 'restart' }, false],
  ['+1 +2 -2', { allows: ['stale-read', 'duplicate'] }, false],
  ['+1 +2 -2 -1', { allows: ['lost-write'] }, false],
  ['+1 +2 +3 -3 -2', { allows: ['lost-write'] }, false],
  ['+1 +2 -2 -2', { allows: ['lost-write'] }, false],
])('the undrained queue %s is excused by %j: %s', async (text, weakness, expected) => {
  const steps = text.split(' ').map((step) => {
    const output = step === '-' ? null : Number(step.slice(1));
    return step.startsWith('+')
      ? { f: 'enqueue', input: output, output }
      : { f: 'dequeue', output };
  });
  const { events } = buildSequentialHistory(steps);
  const violations = await classifyEvents('queue', events, { conditions: WITHOUT_RESTARTS });
  const weaknesses = [{ ...weakness, note: 'documented' }];
  const tallies = summarizeViolations(violations, { ...CONTEXT, weaknesses });
  expect(tallies).not.toEqual([]);
  expect(tallies.every(({ excusedBy }) => excusedBy !== null)).toBe(expected);
});

test('an empty final dequeue proves no loss if an element follows it', async () => {
  const { events, finalReadsNs } = buildSequentialHistory([
    { f: 'enqueue', input: 1 },
    { f: 'enqueue', input: 2 },
    'final',
    { f: 'dequeue', output: null },
    { f: 'dequeue', output: 1 },
  ]);
  const kinds = (await classifyEvents('queue', events, { finalReadsNs })).map(({ kind }) => kind);
  expect(kinds).toContain('stale-read');
  expect(kinds).not.toContain('lost-write');
});
