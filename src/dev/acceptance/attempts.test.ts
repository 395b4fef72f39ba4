import { expect, test } from 'vitest';
import { type Attempt, runWithSecondAttempts } from './attempts.ts';
import { readAttempts } from './vitest-report.ts';

test('only an inconclusive scenario is repeated: once, alone, and after all others', async () => {
  const statuses: Record<string, Attempt['status']> = {
    a: 'inconclusive',
    b: 'failed',
    c: 'inconclusive',
    d: 'skipped',
  };
  const calls: string[] = [];
  const run = async (names: readonly string[]): Promise<Attempt[]> => {
    calls.push(names.join(''));
    return names.map((name) => ({
      name,
      status: statuses[name] ?? 'passed',
      note: '',
      isShort: true,
      minutes: 0,
    }));
  };
  expect(await runWithSecondAttempts(['a', 'b', 'c', 'd', 'e'], run, () => {})).toHaveLength(7);
  expect(calls).toEqual(['abcde', 'a', 'c']);
});

const PASSED = { status: 'passed', meta: { outcome: { status: 'passed', note: '' } } } as const;
const INCONCLUSIVE = {
  status: 'skipped',
  meta: { outcome: { status: 'inconclusive', note: 'exit 5' } },
} as const;

test.each([
  [0, PASSED, 'passed', ''],
  [0, INCONCLUSIVE, 'inconclusive', 'exit 5'],
  [1, { status: 'failed', failureMessages: ['Error: lost\n  at run'] }, 'failed', 'Error: lost'],
  [1, PASSED, 'failed', 'Vitest exited with 1'],
  [1, INCONCLUSIVE, 'failed', 'Vitest exited with 1'],
])('exit code %i with the test %j counts as %s', (exit, one, status, note) => {
  const report = { testResults: [{ name: '', assertionResults: [{ title: 'a', ...one }] }] };
  expect(readAttempts({ names: ['a'], isShort: true }, exit, report)).toMatchObject([
    { status, note },
  ]);
});

test('a missing report, a missing test and an error outside the tests are failures', () => {
  const request = { names: ['a', 'b'], isShort: true };
  const assertionResults = request.names.map((title) => ({ title, ...PASSED }));
  for (const attempts of [
    readAttempts(request, 0, undefined),
    readAttempts(request, 0, { testResults: [] }),
    readAttempts(request, 1, { testResults: [{ name: '', assertionResults }] }),
  ])
    expect(attempts.at(-1)?.status).toBe('failed');
});
