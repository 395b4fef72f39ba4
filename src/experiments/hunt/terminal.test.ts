import { expect, test } from 'vitest';
import { createDiscardingStream } from '../../dev/testing/fake-terminal.ts';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';
import { writeHunt } from '../browse/testing/sample-results.ts';
import { renderStoredHuntPage } from './page.ts';
import { readHunt } from './stored.ts';
import { describeHuntResult } from './terminal.ts';
import { describeHuntExit } from './text.ts';
import type { HuntFinding } from './result.ts';

test('the terminal and the page count the same faults, including those of a failed trial', async () => {
  using project = new ScratchProject();
  const directory = await writeHunt(project.root, 11, 'failed', { faults: { kill: 2 } });
  const text = describeHuntResult(readHunt(directory).result, createDiscardingStream());
  expect(text).toMatch(/all trials +4 × kill[^]*passed faults +kill 2/);
  const page = await renderStoredHuntPage(directory);
  expect(page).toMatch(/Faults injected: 4/);
  expect(page).toMatch(/>kill<.*>tested<.*in the failed trial 2; 2 /s);
});

test('the summary says how many passed faults showed evidence, unless all did', async () => {
  using project = new ScratchProject();
  const { result } = readHunt(await writeHunt(project.root, 11, 'failed', { faults: { kill: 5 } }));
  const summarize = (effectiveFaults: number) =>
    describeHuntResult({ ...result, effectiveFaults }, createDiscardingStream());
  expect(summarize(3)).toContain('kill 5; 3 with evidence');
  expect(summarize(5)).not.toContain('with evidence');
});

async function readHuntWithFinding(change: Partial<HuntFinding>) {
  using project = new ScratchProject();
  const { result } = readHunt(await writeHunt(project.root, 11, 'failed'));
  return { ...result, findings: result.findings.map((one) => ({ ...one, ...change })) };
}

const reproduction = { runs: 10, failed: 10, passesToConfirm: 3 };

test.each([
  [{ faults: 0, needsNoFaults: true, reproduction }, 'none: the failure needs no faults'],
  [{ faults: 0, reproduction }, 'none, apart from those of any audit'],
  [{ trialFaults: 42, injectedFaults: 2, reproduction }, '1 of the 2 that the trial injected'],
  [{ trialFaults: 42, injectedFaults: 1 }, '1 in the trial'],
] as const)('the faults of the finding %j are: %s', async (change, text) => {
  const summary = describeHuntResult(await readHuntWithFinding(change), createDiscardingStream());
  expect(summary).toContain(`  faults  ${text}\n`);
});

test('the summary gives the whole time of a hunt, and links the report of the shrunk run', async () => {
  const result = { ...(await readHuntWithFinding({ shrunkDirectory: 'small' })), shrinkNs: 30e9 };
  expect(describeHuntResult(result, createDiscardingStream())).toMatch(
    /in 40 s \(10 s of search, 30 s of shrinking\)[^]*shrunk +small\/report\.html/,
  );
});

test('the exit code of a stall is not called a broken threshold', async () => {
  const stalled = await readHuntWithFinding({ kind: 'no-progress' });
  expect(describeHuntExit({ ...stalled, exit: 3 })).toBe('no progress');
  expect(describeHuntExit({ ...stalled, exit: 1 })).toBe('violation');
  expect(describeHuntExit({ ...stalled, exit: 3, findings: [] })).toBe('threshold broken');
});
