import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { sampleRun } from '../../report/testing/sample-run.ts';
import { FLAWED_RUN, ScratchProject } from '../../dev/testing/scratch-project.ts';

const DOOR = path.join(import.meta.dirname, '../../cli/gong.mjs');

function gong(...args: readonly string[]) {
  const words = [DOOR, 'compare', ...args];
  return spawnSync(process.execPath, words, { encoding: 'utf8' });
}

const FSYNC = ['--set', 'raft.fsync=always', '--set', 'raft.fsync=interval'];

test.each([
  ['nothing to compare', [], 'GONG-E340'],
  ['a variant without a name', ['--variant', 'raft.fsync=never'], 'GONG-E341'],
  ['three values', [...FSYNC, '--set', 'raft.fsync=never'], 'GONG-E342'],
  ['an unknown setting', ['--set', 'raft.sync=1', '--set', 'raft.sync=2'], 'GONG-E051'],
  ['an unknown flag in a variant', ['--variant', 'a: --nods 3', '--variant', 'b: x=1'], '--nodes'],
  ['an unknown metric', [...FSYNC, '--metric', 'speed'], 'GONG-E344'],
  ['a precision without unit', [...FSYNC, '--precision', '5'], 'GONG-E345'],
  ['a baseline and a variant', ['--baseline', 'x.json', '--variant', 'a: b=1'], 'GONG-E351'],
  ['a baseline that is none', ['--baseline', 'package.json'], 'GONG-E352'],
  ['--update-baseline alone', [...FSYNC, '--update-baseline'], 'GONG-E600'],
  ['a Markdown file below a file', [...FSYNC, '--markdown', 'package.json/pr.md'], 'GONG-E601'],
  ['one directory', ['results/monday'], 'GONG-E347'],
  ['directories without runs', ['src', 'docs'], 'GONG-E349'],
])('%s is refused before anything starts', (_, args, said) => {
  const { status, stderr } = gong(...args);
  expect(stderr).toContain(said);
  expect(status).toBe(64);
});

test('--dry-run says what will be compared, and starts nothing', () => {
  const variants = ['--variant', 'calm: --nodes 3', '--variant', 'stale: --read-mode stale'];
  const { status, stderr } = gong(...variants, '--nemesis', 'kill:leader', '--dry-run');
  expect(stderr).toContain('stale against calm');
  expect(stderr).toContain('longest time without service');
  expect(status).toBe(0);
});

test('runs that exist already are compared, and one of each cannot tell', async () => {
  using run = await sampleRun();
  using broken = await sampleRun({ isStale: true });
  const results = path.dirname(run.paths.root);
  const [monday, tuesday] = ['monday', 'tuesday'].map((name) => path.join(results, name));
  for (const folder of [monday, tuesday]) mkdirSync(folder ?? '');
  cpSync(run.paths.root, `${monday}/1`, { recursive: true });
  cpSync(run.paths.root, `${tuesday}/1`, { recursive: true });
  const file = path.join(results, 'new-folder/answer.md');
  const same = gong(monday ?? '', tuesday ?? '', '--markdown', file);
  expect(same.stdout).toMatch(
    /^tuesday against monday: cannot tell from median latency: too few pairs$/m,
  );
  expect(same.stdout).toContain('tuesday: 0 of 1 run violated (at most 95 %');
  expect(same.status).toBe(2);
  expect(readFileSync(file, 'utf8')).toContain('| median latency');
  // Its reads promise no more: what they return late is no violation.
  cpSync(broken.paths.root, `${tuesday}/2`, { recursive: true });
  const { status, stdout } = gong(monday ?? '', tuesday ?? '', '--json');
  expect(status).toBe(2);
  expect(JSON.parse(stdout)).toMatchObject({
    schema: 1,
    variants: [{ name: 'monday' }, { name: 'tuesday', runs: 2, violated: 0 }],
  });
});

test('a promise of stale reads does not excuse lost writes', () => {
  using project = new ScratchProject();
  const variants = [
    '--variant',
    'safe: x=1',
    '--variant',
    'cached: cache=on loseEvery=1 refuseTenths=1',
  ];
  const { status, stdout } = project.gong(
    'compare',
    ...FLAWED_RUN,
    ...variants,
    '--max-time',
    '1ms',
  );
  expect(stdout).toMatch(/^exit 1 \(violation\): cached, 1 of 1 run: /m);
  expect(stdout).toMatch(/^cached: \d+ started, .*: \d+ × overloaded/m);
  expect(status).toBe(1);
});
