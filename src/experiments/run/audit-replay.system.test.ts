import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, test } from 'vitest';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';
import { readRunRecord } from '../../report/index.ts';
import { dropUnusedFaults } from '../hunt/reproduce.ts';
import { toReplayFile, type Trial } from '../hunt/trial.ts';

const DURABLE = pathToFileURL(
  path.join(import.meta.dirname, '../../dev/testing/durable-target.ts'),
);
const TRIAL: Trial = {
  options: {
    target: './target.mjs',
    workload: 'set',
    duration: '2s',
    audit: true,
    set: ['forgetAt=restart'],
  },
  faults: [],
  isExact: true,
};

test('a bug that only the audit shows is not fixed by removing kill from survives', async () => {
  using project = new ScratchProject();
  const replay = (trial: Trial, survives: string) => {
    project.write(
      'target.mjs',
      `import { target as durable } from '${DURABLE.href}';
      export const target = { ...durable, survives: ['${survives}'] };`,
    );
    project.writeJson('replay.json', {
      ...toReplayFile(trial),
      reproduction: { passesToConfirm: 1 },
    });
    return JSON.parse(
      project.runGong('run', '--schedule=replay.json', '--until-failure=1', '--no-html', '--json')
        .stdout,
    );
  };
  const found = replay(TRIAL, 'kill');
  expect(found.exit).toBe(1);
  const record = await readRunRecord(path.resolve(project.root, found.directory));
  expect(replay(dropUnusedFaults(TRIAL, record), 'pause')).toMatchObject({ exit: 1 });
  // The replay files of earlier versions do not name the faults of their audit.
  expect(replay(TRIAL, 'pause')).toMatchObject({ exit: 0, confirmsFix: false });
});
