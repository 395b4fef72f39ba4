import { cpSync, mkdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { createSampleRunDirectory } from '../../report/testing/sample-run.ts';
import { FLAWED_RUN_ARGS, ScratchProject } from '../../dev/testing/scratch-project.ts';
import { runWithCapturedOutput } from '../../dev/testing/captured.ts';

function gong(...args: readonly string[]) {
  return runWithCapturedOutput(['compare', ...args], () =>
    Promise.reject(new Error('no run may start')),
  );
}

const FSYNC = ['--set', 'raft.fsync=always', '--set', 'raft.fsync=interval'];

test.each([
  ['no variants', [], 'GONG-E340'],
  ['a variant without a name', ['--variant', 'raft.fsync=never'], 'GONG-E341'],
  ['three values of a setting', [...FSYNC, '--set', 'raft.fsync=never'], 'GONG-E342'],
  ['an unknown setting', ['--set', 'raft.sync=1', '--set', 'raft.sync=2'], 'GONG-E051'],
  ['an unknown flag in a variant', ['--variant', 'a: --nods 3', '--variant', 'b: x=1'], '--nodes'],
  ['an unknown metric', [...FSYNC, '--metric', 'speed'], 'GONG-E344'],
  ['a precision without a percent sign', [...FSYNC, '--precision', '5'], 'GONG-E345'],
  ['both a baseline and a variant', ['--baseline', 'x.json', '--variant', 'a: b=1'], 'GONG-E351'],
  ['an invalid baseline file', ['--baseline', 'package.json'], 'GONG-E352'],
  ['--update-baseline without --baseline', [...FSYNC, '--update-baseline'], 'GONG-E600'],
  [
    'a Markdown path whose parent is a file',
    [...FSYNC, '--markdown', 'package.json/pr.md'],
    'GONG-E601',
  ],
  ['only one directory', ['results/monday'], 'GONG-E347'],
  ['directories without runs', ['src', 'docs'], 'GONG-E349'],
])('gong compare with %s fails with a usage error', async (_, args, expected) => {
  const { exit, stderr } = await gong(...args);
  expect(stderr).toContain(expected);
  expect(exit).toBe(64);
});

test('gong compare --dry-run prints the variants and the deciding metric', async () => {
  const variants = ['--variant', 'calm: --nodes 3', '--variant', 'stale: --read-mode stale'];
  const { exit, stderr } = await gong(...variants, '--nemesis', 'kill:leader', '--dry-run');
  expect(stderr).toContain('stale against calm');
  expect(stderr).toContain('longest outage');
  expect(exit).toBe(0);
});

test.for([
  ['a built-in target', FSYNC, /method: simultaneous$/m],
  ['--sequential', [...FSYNC, '--sequential'], /method: sequential$/m],
  ['faults', [...FSYNC, '--nemesis', 'kill'], /method: sequential, because the runs have faults/],
  [
    'different rates',
    ['--variant', 'a: --rate 5/s', '--variant', 'b: --rate 9/s'],
    /method: sequential, because/,
  ],
  [
    'a target file',
    [...FLAWED_RUN_ARGS, '--set', 'x=1', '--set', 'x=2'],
    /method: sequential, because .* fixed ports/,
  ],
  [
    'two lists of endpoints',
    ['--endpoints', 'http://127.0.0.1:1', '--endpoints', 'http://127.0.0.1:2'],
    /method: simultaneous$/m,
  ],
  ['--simultaneous and faults', [...FSYNC, '--nemesis', 'kill', '--simultaneous'], /GONG-E353/],
] as const)('gong compare chooses the method for %s', async ([, args, expected]) => {
  expect((await gong(...args, '--dry-run')).stderr).toMatch(expected);
});

test('gong compare reads stored runs, and one run per variant is inconclusive', async () => {
  using run = await createSampleRunDirectory();
  using broken = await createSampleRunDirectory({ isStale: true });
  const results = path.dirname(run.paths.root);
  const [monday, tuesday] = ['monday', 'tuesday'].map((name) => path.join(results, name));
  for (const folder of [monday, tuesday]) mkdirSync(folder ?? '');
  cpSync(run.paths.root, `${monday}/1`, { recursive: true });
  cpSync(run.paths.root, `${tuesday}/1`, { recursive: true });
  const file = path.join(results, 'new-folder/answer.md');
  const same = await gong(
    monday ?? '',
    tuesday ?? '',
    '--markdown',
    file,
    '--results-dir',
    results,
  );
  const page = /^page: (.+)$/m.exec(same.stderr)?.[1] ?? '';
  expect(readFileSync(page, 'utf8')).toContain('tuesday against monday');
  expect(same.stdout).toMatch(
    /^tuesday against monday: cannot tell from median latency: too few pairs; estimate equal$/m,
  );
  expect(same.stdout).toContain('tuesday: 0 of 1 run violated (at most 95 %');
  expect(same.exit).toBe(2);
  expect(readFileSync(file, 'utf8')).toContain('| median latency');
  // This run uses stale reads, so its stale read is not a violation.
  cpSync(broken.paths.root, `${tuesday}/2`, { recursive: true });
  // A results directory that cannot be written does not fail the comparison.
  const unwritable = ['--results-dir', file];
  const { exit, stdout, stderr } = await gong(monday ?? '', tuesday ?? '', '--json', ...unwritable);
  expect(stderr).toContain('warning: the page was not written');
  expect(exit).toBe(2);
  expect(JSON.parse(stdout)).toMatchObject({
    schema: 1,
    variants: [{ name: 'monday' }, { name: 'tuesday', runs: 2, violated: 0 }],
  });
});

test('a target that documents stale reads still fails a comparison when it loses writes', () => {
  using project = new ScratchProject();
  const variants = [
    '--variant',
    'safe: x=1',
    '--variant',
    'cached: cache=on loseEvery=1 refuseTenths=1',
  ];
  const { status, stdout } = project.runGong(
    'compare',
    ...FLAWED_RUN_ARGS,
    ...variants,
    '--max-time',
    '1ms',
  );
  expect(stdout).toMatch(/^exit 1 \(violation\): cached, 1 of 1 run: /m);
  // Errors are listed by frequency, and a busy machine adds operations that were never sent.
  expect(stdout).toMatch(/^cached: \d+ started, .*[:;] \d+ × overloaded/m);
  expect(status).toBe(1);
});
