import { mkdirSync, realpathSync, symlinkSync } from 'node:fs';
import path from 'node:path';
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

test('each repeat replays the same run, although the link latest moves', async () => {
  using project = new ScratchProject();
  using scripted = new FakeRunPerformer();
  mkdirSync(path.join(project.root, 'first'));
  const file = project.write('first/replay.json', JSON.stringify({ options: { nodes: 3 } }));
  symlinkSync('first', path.join(project.root, 'latest'));
  const schedules: unknown[] = [];
  const perform: typeof scripted.perform = (request, control) => {
    schedules.push(request.options.schedule);
    return scripted.perform(request, control);
  };
  const linked = path.join(project.root, 'latest/replay.json');
  const args = ['run', '--schedule', linked, '--until-failure=2', '--results-dir', project.root];
  await runWithCapturedOutput(args, perform);
  expect(schedules).toEqual([realpathSync(file), realpathSync(file)]);
});

test('a setting that changes the promise confirms no fix, also with a replay file without terms', async () => {
  const options = { target: 'postgres', workload: 'register,list-append', nodes: 1 };
  expect(await replay('--set postgres.isolation=read-committed', options)).toContain(
    "the target's promise has changed",
  );
  expect(await replay('--set postgres.server.jit=off', options)).toContain('that confirms a fix');
});
