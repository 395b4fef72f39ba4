import { expect, onTestFinished, test, vi } from 'vitest';
import { defined } from '../../lib/assert.ts';
import { DEFECTS } from '../../raft/defects/index.ts';
import { addImpliedArgs } from './implied-args.ts';
import { runProgram } from '../../cli/program.ts';

// The timeout is long because the first test loads all modules of `gong run`.
vi.setConfig({ testTimeout: 120_000 });

const EXPOSING_FLAGS = defined(
  DEFECTS.get('forwarded-twice')?.seenWith,
  'the flags of the defect',
).split(' ');

test("the flags that expose a planted bug are inserted before the user's flags", async () => {
  const own = ['--nodes', '5', '--defect=forwarded-twice'];
  expect(await addImpliedArgs(['run', ...own])).toEqual([
    'run',
    ...EXPOSING_FLAGS,
    '--stop-on-violation',
    ...own,
  ]);
  // An already expanded command line is not expanded again.
  const written = await addImpliedArgs(['run', ...own]);
  expect(await addImpliedArgs(written)).toEqual(written);
  const scheduled = ['--defect', 'forwarded-twice', '--schedule', 'faults.json'];
  const args = await addImpliedArgs(['run', ...scheduled]);
  expect(args.slice(1 + EXPOSING_FLAGS.length, -scheduled.length)).toContain('none');
});

test('a command line without gong run --defect is left unchanged', async () => {
  for (const line of [['run', '--nodes', '3'], ['sim', '--defect', 'vote-twice'], []]) {
    expect(await addImpliedArgs(line)).toEqual(line);
  }
});

test.each([
  { words: ['--defect'] },
  { words: ['--defect', '--json'] },
  { words: ['--defect='] },
  { words: ['--defect', 'vote-thrice'] },
])('$words fails with an error that lists all planted bugs', async ({ words: args }) => {
  await expect(addImpliedArgs(['run', ...args])).rejects.toMatchObject({
    code: 'GONG-E063',
    why: expect.stringContaining('forwarded-twice'),
  });
});

const CLIENT_VISIBLE_DEFECTS = [...DEFECTS.values()].filter(
  ({ seenWith }) => seenWith !== undefined,
);

test.each(CLIENT_VISIBLE_DEFECTS)(
  'gong run --defect $name accepts the flags $seenWith',
  async ({ name }) => {
    let stderr = '';
    vi.spyOn(process.stderr, 'write').mockImplementation((text) => {
      stderr += String(text);
      return true;
    });
    onTestFinished(() => void vi.restoreAllMocks());
    expect(await runProgram(['run', '--defect', name, '--dry-run'])).toBe(0);
    expect(stderr).toMatch(new RegExp(`PLANTED BUG ${name}`));
    // The banner shows the full command for the same run without the defect.
    const sound = defined(
      /without +npx gong run (.*)/.exec(stderr)?.[1],
      'the command without the defect',
    );
    expect(sound).toContain(' --seed ');
    expect(sound).not.toContain('--defect');
  },
);
