import { expect, test } from 'vitest';
import type { LoggedRun } from './log-line.ts';
import { validateJunit } from '../../report/testing/junit-schemas.ts';
import { STRING_NEEDING_ESCAPES } from '../../report/testing/sample-run.ts';
import { EXIT } from '../../lib/exit-codes.ts';
import { nightlyJunit } from './junit.ts';
import { nightlyMarkdown } from './page.ts';
import type { NightlyResult } from './result.ts';

const RUN: LoggedRun = {
  type: 'run',
  night: 'n1',
  cell: `store register ${STRING_NEEDING_ESCAPES}`,
  seed: '7',
  purpose: 'search',
  at: '2026-12-21T03:00:00.000Z',
  seconds: 20,
  exit: 1,
  finding: `store: ${STRING_NEEDING_ESCAPES}`,
  directory: 'results/nightly/a b',
  version: 'v',
};

const PASSED: NightlyResult = {
  schema: 1,
  night: 'n1',
  suite: 'nightly',
  startedAt: '2026-12-21T02:00:00.000Z',
  exit: EXIT.pass,
  seconds: 3600,
  findings: [],
  controls: { planted: 12, found: 11 },
  earlierControls: { planted: 100, found: 97 },
  blind: null,
  cells: [{ cell: 'store register', runs: 3, exit: 0, why: null, lastAt: RUN.at }],
  problems: [],
  reasons: [],
  excused: [],
};

const FAILED: NightlyResult = {
  ...PASSED,
  exit: EXIT.violation,
  reasons: [
    { exit: EXIT.violation, subject: RUN.cell, text: STRING_NEEDING_ESCAPES },
    { exit: EXIT.infrastructure, subject: 'store kv', text: STRING_NEEDING_ESCAPES },
  ],
  findings: [
    {
      name: `store: ${STRING_NEEDING_ESCAPES}`,
      sentence: `read of ${STRING_NEEDING_ESCAPES}`,
      runs: [RUN],
      again: { command: 'npx gong run --seed 7', how: 'without faults', failed: 3, runs: 4 },
    },
  ],
  cells: [
    { cell: RUN.cell, runs: 1, exit: 1, why: null, lastAt: RUN.at },
    { cell: 'store kv', runs: 1, exit: 75, why: STRING_NEEDING_ESCAPES, lastAt: RUN.at },
    { cell: 'store set', runs: 0, exit: null, why: null, lastAt: null },
  ],
  problems: [STRING_NEEDING_ESCAPES],
};

test('the summary of a passed nightly run states its detection rate of planted bugs', () => {
  const text = nightlyMarkdown(PASSED);
  expect(text).toContain('# nightly, 2026-12-21: nothing found');
  expect(text).toContain(
    'Passed. Self-tests detected 11 of 12 planted bugs; over all nightly runs 108 of 112 ' +
      '(detection rate 91 to 99 %, 95 % confidence interval).',
  );
  expect(nightlyMarkdown({ ...PASSED, exit: 5, blind: 'none of 3 was found' })).toContain(
    'This nightly run proved nothing: none of 3 was found.',
  );
});

test('the summary of a failed nightly run never says that it passed', () => {
  expect(nightlyMarkdown({ ...PASSED, exit: EXIT.thresholdBroken })).not.toContain('Passed');
});

test('the summary states the limits of bugs that were planted in the client', () => {
  expect(nightlyMarkdown({ ...PASSED, clientControls: { planted: 4, found: 4 } })).toContain(
    '4 of the 12 were planted in the client',
  );
});

test('node output in the summary cannot inject workflow commands or Markdown', () => {
  const line = '::error title=x::![x](http://a.invalid/t.png) **bold** ##[error]y';
  const again = {
    command: 'npx gong run --set "a=\n```\n::error::z"',
    how: '',
    failed: 0,
    runs: 0,
  };
  const text = nightlyMarkdown({
    ...FAILED,
    findings: [{ name: line, sentence: line, runs: [{ ...RUN, cell: line }], again }],
    reasons: [{ exit: EXIT.nodeCrashed, subject: 'store', text: line }],
    problems: [line],
  });
  expect(text).toContain('t.png');
  expect(text).not.toMatch(/^\s*::|^```$[^]*^```$|!\[x\]|\*\*bold|##\[/m);
});

test('the summary lists each finding with the command that reproduces it', () => {
  const text = nightlyMarkdown(FAILED);
  expect(text).toContain('3 of 4 runs without faults:');
  expect(text).toContain('npx gong run --seed 7');
  expect(text).not.toMatch(/(?<!\\)<b>/);
});

test.each([
  ['passed', PASSED],
  ['failed', FAILED],
])(
  'the JUnit file of a %s nightly run is valid under the Ant and Jenkins schemas',
  async (_, night) => {
    const xml = nightlyJunit(night);
    expect(await validateJunit(xml)).toEqual([]);
    // A violation fails its reason, its finding and its combination.
    expect(xml.match(/<failure/g) ?? []).toHaveLength(3 * night.findings.length);
  },
);

test('the summary and JUnit state the diagnosis of a finding', () => {
  const diagnosis = {
    name: 'replicas-diverged',
    title: 'Replicas diverged',
    summary: 'n1 missed a write',
    typicalCause: 'a snapshot',
  } as const;
  const result = { ...FAILED, findings: FAILED.findings.map((one) => ({ ...one, diagnosis })) };
  for (const text of [nightlyJunit(result), nightlyMarkdown(result)])
    expect(text).toMatch(/Replicas diverged: n1 missed a write[^]*usual cause: a snapshot/);
});
