import { expect, test } from 'vitest';
import { createDiscardingStream } from '../../dev/testing/fake-terminal.ts';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';
import { writeHunt } from '../browse/testing/sample-results.ts';
import { renderStoredHuntPage } from './page.ts';
import { readHunt } from './stored.ts';
import { describeHuntResult } from './terminal.ts';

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
