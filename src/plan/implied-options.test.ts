import { expect, onTestFinished, test, vi } from 'vitest';
import { defined } from '../lib/assert.ts';
import { DEFECTS } from '../raft/defects/index.ts';
import { runWithCapturedOutput } from '../dev/testing/captured.ts';
import { runProgram } from '../cli/program.ts';
import { parseRunArgs } from '../lib/options/command-line.ts';
import { addImpliedOptions } from './implied-options.ts';

// The timeout is long because the first test loads all modules of `gong run`.
vi.setConfig({ testTimeout: 120_000 });

const EXPOSING_FLAGS = defined(
  DEFECTS.get('forwarded-twice')?.seenWith,
  'the flags of the defect',
).split(' ');

test("the user's options replace those that expose a planted bug", () => {
  const own = { nodes: '7', defect: 'forwarded-twice', stopOnViolation: false };
  const options = addImpliedOptions(own);
  expect(options).toEqual({ ...parseRunArgs(EXPOSING_FLAGS), ...own });
  expect(addImpliedOptions(options)).toEqual(options);
  const scheduled = addImpliedOptions({ defect: 'stale-leader-read', schedule: 'faults.json' });
  expect([scheduled.nemesis, scheduled.stopOnViolation]).toEqual([undefined, true]);
});

test('options without a planted bug are left unchanged', () => {
  expect(addImpliedOptions({ nodes: '3' })).toEqual({ nodes: '3' });
});

test.each([
  { words: ['--defect'] },
  { words: ['--defect', '--json'] },
  { words: ['--defect='] },
  { words: ['--defect', 'vote-thrice'] },
])('$words fails with an error that lists all planted bugs', async ({ words: args }) => {
  const { stderr } = await runWithCapturedOutput(['run', ...args], () => expect.unreachable());
  expect(stderr).toMatch(/GONG-E063.*forwarded-twice/s);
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
