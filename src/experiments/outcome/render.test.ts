import { expect, test } from 'vitest';
import { openRecordedRun } from '../../dev/testing/recorded-runs.ts';
import { DURABILITY_GATE } from '../../results/excuses.ts';
import { decideOutcome } from './outcome.ts';
import { outcomeAnnotations, outcomeText } from './render.ts';
import { summarizeRun } from './summarize-run.ts';

test('the outcome of several runs states the share of their load in loss windows', async () => {
  using run = await openRecordedRun('pass');
  const summarize = async (operationShare: number) => {
    const lost = { kind: 'lost-write', count: 2, explanation: '', excusedBy: 'promise' } as const;
    const losses = { windows: [], operationShare };
    const outcome = run.outcome && { ...run.outcome, anomalies: [lost], losses };
    return { subject: 'kv', ...(await summarizeRun({ ...run, outcome }, { honorsPromise: true })) };
  };
  expect(outcomeText(decideOutcome([await summarize(0.25), await summarize(0.5)]))).toBe(
    'excused: kv, 2 of 2 runs: 4 × lost-write; up to 50% of the load lay in loss windows\n',
  );
});

test('runs in which no write had to survive an event say so, even if none was lost', async () => {
  using run = await openRecordedRun('pass');
  const summarize = async (facts: object) => {
    const outcome = run.outcome && { ...run.outcome, ...facts };
    return { subject: 'kv', ...(await summarizeRun({ ...run, outcome }, { honorsPromise: true })) };
  };
  const withoutEvent = await summarize({});
  const tested = await summarize({ gatesKept: [DURABILITY_GATE] });
  const untested = await summarize({ untestedDurability: 'no room' });
  const outcome = decideOutcome([withoutEvent, untested]);
  const line = 'tested no durability: kv: no room';
  expect(outcomeText(outcome)).toBe(`${line}\n`);
  expect(outcomeAnnotations(outcome)).toMatchObject([{ level: 'warning', message: line }]);
  expect(outcomeText(decideOutcome([withoutEvent]))).toBe('');
  expect(outcomeText(decideOutcome([untested, tested]))).toBe('');
});
