import { mkdirSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';
import { DEFAULT_RUN_FLAGS } from '../../lib/options/values.ts';
import { planRun } from '../../plan/run-plan.ts';
import { digestInputs } from './inputs.ts';

test('the inputs include a directory that a script requires', async () => {
  using project = new ScratchProject();
  mkdirSync(path.join(project.root, 'engine'));
  project.write('engine/index.js', "require('./cache');");
  project.write('engine/cache.js', '');
  const server = project.write('server.cjs', "require('./engine');");
  const target = project.write(
    'target.mjs',
    `export const target = {
      functions: ['read', 'write'],
      promises: () => ({ consistency: 'linearizable' }),
      launch: () => ({ command: 'node', args: [${JSON.stringify(server)}] }),
      probe: async () => ({}),
      connect: () => ({ invoke: async () => ({ type: 'fail', error: 'down' }) }),
    };`,
  );
  const options = { target, nodes: '1', workload: 'rw-register' };
  const config = await planRun({ ...DEFAULT_RUN_FLAGS, ...options });
  const names = Object.keys(await digestInputs([{ config, options }]));
  expect(names.map((name) => path.basename(name))).toContain('cache.js');
});
