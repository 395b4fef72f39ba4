import { expect, test } from 'vitest';
import { runWithCapturedOutput } from '../../dev/testing/captured.ts';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';
import { FakeRunPerformer } from '../../dev/testing/scripted-runs.ts';

async function replay(flags: string, options: object = {}): Promise<string> {
  using project = new ScratchProject();
  using scripted = new FakeRunPerformer();
  const content = {
    options: { workload: 'kv', nodes: 3, ...options },
    reproduction: { passesToConfirm: 1 },
  };
  const file = project.write('replay.json', JSON.stringify(content));
  const args = ['run', '--schedule', file, '--until-failure=1', '--results-dir', project.root];
  return (await runWithCapturedOutput([...args, ...flags.split(' ')], scripted.perform)).stdout;
}

test.for([
  '--allow-documented',
  '--expect known.json',
  '--allow G2-item',
  '--isolation read-committed',
  '--read-from leader',
  '--key-ops 2',
  '--operation-timeout 1ms',
  '--set workload.reads=0',
  '--no-protocol-checks',
  '--nodes 1',
])('a replay with %s confirms no fix', async (flags) => {
  expect(await replay(flags)).toContain(
    `no evidence of a fix, because ${flags.split(' ')[0]} changed`,
  );
});

test.for([
  '--set raft.fsync=always',
  '--target ./fixed.ts',
  '--no-html --verbose',
  '--nodes 3 --read-from any',
])('a replay with %s confirms a fix', async (flags) => {
  expect(await replay(flags)).toContain('that confirms a fix');
});

test('the flags that --bin implies are no change of a replay', async () => {
  expect(await replay('--bin ./fixed', { bin: './node' })).toContain('that confirms a fix');
});
