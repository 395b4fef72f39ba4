import { expect, test } from 'vitest';
import type { AnomalyKind } from '../../contracts/anomaly.ts';
import { buildCrashSignature, nameViolation } from '../outcome/failure-name.ts';
import { groupRunsByFinding } from './findings.ts';
import type { LoggedRun } from './log-line.ts';

function violation(workload: string, kind: AnomalyKind, cell: string = workload): LoggedRun {
  const finding = nameViolation({ target: 'store', workload, kind });
  const run = { night: 'n', seed: '1', at: '', scope: 'store', seconds: 1, exit: 1, version: 'v' };
  return { ...run, type: 'run', purpose: 'search', cell, finding, anomaly: kind };
}

function countByName(...runs: readonly LoggedRun[]): Record<string, number> {
  return Object.fromEntries(groupRunsByFinding(runs).map((each) => [each.name, each.runs.length]));
}

test('crashes that differ only in addresses and numbers get the same name', () => {
  const [first, second] = [
    'panic: index 7 out of range at 0x7ffee1',
    'panic: index 12 out of range at 0x7aa',
  ].map((line) => buildCrashSignature('store', line));
  expect(first).toBe('store: a node crashed: panic: index # out of range at #');
  expect(second).toBe(first);
});

test('the name of a crash omits the random name of a temporary directory', () => {
  expect(buildCrashSignature('store', 'cannot read /tmp/gong-aB3xYz/n2/node-id')).toBe(
    'store: a node crashed: cannot read /tmp/gong-#/n#/node-id',
  );
});

test.each([
  '2026/12/28 09:41:07.123456 ',
  '2026-12-28T09:41:07.123Z ',
  '[2026-12-28 09:41:07,123] ',
  'F1228 09:41:07.123456 ',
  'Dec 28 09:41:07 ',
])('the name of a crash omits the timestamp %j', (timestamp) => {
  expect(buildCrashSignature('store', `${timestamp}fatal: entry 7 is missing`)).toBe(
    'store: a node crashed: fatal: entry # is missing',
  );
});

test('violations are grouped by their cause, in any workload', () => {
  expect(
    countByName(
      violation('register', 'stale-read', 'a'),
      violation('register', 'value-never-written', 'a'),
      violation('set', 'stale-read'),
      { ...violation('counter', 'stale-read'), scope: 'store cache=on' },
    ),
  ).toEqual({
    'store: not linearizable (register, stale-read)': 2,
    'store: not linearizable (register, value-never-written)': 1,
    'store: not linearizable (counter, stale-read)': 1,
  });
});

test('an ambiguous anomaly and a definite one are one finding with the definite name', () => {
  expect(
    countByName(
      violation('register', 'stale-or-lost', 'a'),
      violation('register', 'lost-write', 'a'),
      violation('register', 'stale-or-lost', 'b'),
    ),
  ).toEqual({ 'store: not linearizable (register, lost-write)': 3 });
});

test('a symptom is not merged with a lost write if its own run shows stale reads', () => {
  const stale = { ...violation('set', 'stale-or-lost'), kind: 'stale-read' } as const;
  expect(groupRunsByFinding([stale, violation('set', 'lost-write')])).toHaveLength(2);
});

test('the symptoms of lost writes form one finding', () => {
  const symptoms = [violation('register', 'stale-or-lost'), violation('register', 'lost-update')];
  expect(countByName(...symptoms)).toEqual({
    'store: not linearizable (register, lost-update)': 2,
  });
  expect(countByName(...symptoms, violation('register', 'lost-write'))).toEqual({
    'store: not linearizable (register, lost-write)': 3,
  });
});
