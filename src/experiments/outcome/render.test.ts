import { expect, test } from 'vitest';
import { openRecordedRun } from '../../dev/testing/recorded-runs.ts';
import { decideOutcome } from './outcome.ts';
import { outcomeText } from './render.ts';
import { summarizeRun } from './summarize-run.ts';

test('the outcome of several runs states the share of their load in loss windows', async () => {
  using run = await openRecordedRun('pass');
  const summarize = async (operationShare: number, untested?: { untestedDurability: string }) => {
    const lost = { kind: 'lost-write', count: 2, explanation: '', excusedBy: 'promise' } as const;
    const losses = { windows: [], operationShare };
    const outcome = run.outcome && { ...run.outcome, anomalies: [lost], losses, ...untested };
    return { subject: 'kv', ...(await summarizeRun({ ...run, outcome }, { honorsPromise: true })) };
  };
  const [tested, untested] = [
    await summarize(0.25),
    await summarize(0.5, { untestedDurability: 'x' }),
  ];
  expect(outcomeText(decideOutcome([tested, untested]))).toBe(
    'excused: kv, 2 of 2 runs: 4 × lost-write; up to 50% of the load lay in loss windows\n',
  );
  expect(outcomeText(decideOutcome([untested]))).toContain(
    '; 50% of the load lay in loss windows; tested no durability',
  );
});
