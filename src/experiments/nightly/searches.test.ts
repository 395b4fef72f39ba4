import { readFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';
import { runScriptedNight } from '../../dev/testing/scripted-nights.ts';

const LOST = { finding: 'store: lost (register)', kind: 'lost-write' } as const;
const TWICE = { finding: 'store: twice (counter)', kind: 'duplicate' } as const;

test('a hunt is one run, however many findings it has', async () => {
  using project = new ScratchProject();
  let hunts = 0;
  const { result } = await runScriptedNight(project.root, {
    found: [LOST, TWICE],
    beforeJob: ({ slice }) => void (hunts += Number(slice !== undefined)),
  });
  expect(result.cells).toContainEqual(expect.objectContaining({ cell: 'store hunt', runs: hunts }));
  expect(result.reasons).toMatchObject([{ runs: { count: hunts, of: hunts } }]);
});

test('the replays of a finding have different labels', async () => {
  using project = new ScratchProject();
  await runScriptedNight(project.root, {
    beforeJob: ({ slice }) =>
      slice?.onFinding({ ...LOST, exit: 1 }, { options: { seed: '7' }, terms: undefined }),
  });
  const { folder } = await runScriptedNight(project.root, { recurs: () => true });
  const summary = readFileSync(path.join(folder, 'summary.md'), 'utf8');
  expect(summary).toMatch(/^- store hunt, seed 7, replay 1: .*\n- store hunt, seed 7, replay 2: /m);
});
