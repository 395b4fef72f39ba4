import { text as readText } from 'node:stream/consumers';
import { PassThrough } from 'node:stream';
import { expect, test } from 'vitest';
import { openRecordedRun } from '../../dev/testing/recorded-runs.ts';
import { exitCodeName, type LoadedRunDirectory } from '../../report/index.ts';
import { describeRunInFull, sendRunSummary, sendRunEnding } from './summary.ts';
import { githubAnnotations } from '../../report/annotations.ts';
import { recordEvents } from '../../dev/testing/events.ts';

/** Returns the output of a run, with both streams in one terminal. */
function print(results: LoadedRunDirectory, columns?: number): Promise<string> {
  const stream = Object.assign(new PassThrough(), columns && { isTTY: true, columns });
  const exit = results.outcome?.exit ?? 0;
  const status = `exit ${exit} (${exitCodeName(exit)})   seed 1   results/run/1`;
  const ending = { exit, status, page: 'results/run/1/report.html' };
  const run = { results, identity: results.manifest, thresholds: [] };
  const control = recordEvents();
  sendRunSummary(control, run, ending, false);
  sendRunEnding(control, run, ending);
  for (const { text } of control.events.filter((event) => 'text' in event))
    stream.write(typeof text === 'string' ? text : text(stream));
  return readText(stream.end());
}

const countRows = (text: string, columns = Infinity): number =>
  text
    .trimEnd()
    .split('\n')
    .reduce((rows, { length }) => rows + Math.max(1, Math.ceil(length / columns)), 0);

test.each([
  ['pass', 12],
  ['stale-leader-read', 25],
  ['lost-writes', 25],
  ['txn-g2-item', 25],
  ['redis-split-brain', 25],
])(
  'the output of the run %s equals its golden file, and has at most %i rows',
  async (name, rowsMax) => {
    using run = await openRecordedRun(name);
    const text = await print(run);
    await expect(text).toMatchFileSnapshot(`testdata/${name}.txt.golden`);
    expect(countRows(text)).toBeLessThanOrEqual(rowsMax);
    expect(countRows(await print(run, 80), 80)).toBeLessThanOrEqual(rowsMax);
  },
);

test('a run with many problems stays within 25 rows, names each kind, and does not end with a pass', async () => {
  using run = await openRecordedRun('pass');
  const many = <T>(make: (i: number) => T): T[] => Array.from({ length: 30 }, (_, i) => make(i));
  const troubled = {
    ...run,
    gateFailures: many((i) => ({ gate: `gate-${i}`, sentence: 'expected more' })),
    exits: many((i) => ({
      node: 'n1',
      atNs: i,
      code: 1,
      signal: null,
      finding: 'node-crashed' as const,
      lastLines: many((line) => `line ${line}\u001B[2J`),
    })),
    outcome: run.outcome && { ...run.outcome, exit: 6 },
  };
  const text = await print(troubled);
  expect(countRows(text)).toBeLessThanOrEqual(25);
  expect(text).toMatch(
    /^NODE CRASHED {2}node n1 [^]*line 29[^]*^PROVED NOTHING {2}gate-0\n {2}expected more$/m,
  );
  expect(text).not.toContain('\u001B');
  expect(text).toMatch(/\nLINEARIZABLE\nNODE CRASHED\n$/);
  expect(
    describeRunInFull({ results: troubled, identity: run.manifest, thresholds: [] }),
  ).toContain('gate-29');
});

test('a run that tested no durability says so after its verdict, and in a warning for CI', async () => {
  using run = await openRecordedRun('pass');
  const outcome = run.outcome && { ...run.outcome, untestedDurability: 'no room' };
  const line = 'this run tested no durability: no room\n';
  expect(await print({ ...run, outcome })).toMatch(new RegExp(`\nLINEARIZABLE\n  ${line}$`));
  expect(githubAnnotations({ ...run, outcome })).toEqual([
    `::warning title=Tested no durability::${line}`,
  ]);
});
