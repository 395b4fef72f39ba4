import { expect, onTestFinished, test, vi } from 'vitest';
import { defined } from '../../lib/assert.ts';
import { DEFECTS } from '../../raft/defects/index.ts';
import { withDefectWords } from './defect-words.ts';
import { runProgram } from '../../cli/program.ts';

// The timeout is long because the first test loads all modules of `gong run`.
vi.setConfig({ testTimeout: 120_000 });

const SEEN = defined(DEFECTS.get('forwarded-twice')?.seenWith, 'the flags of the defect').split(
  ' ',
);

test("the flags that expose a planted bug are inserted before the user's flags", async () => {
  const own = ['--nodes', '5', '--defect=forwarded-twice'];
  expect(await withDefectWords(['run', ...own])).toEqual([
    'run',
    ...SEEN,
    '--stop-on-violation',
    ...own,
  ]);
  // An already expanded command line is not expanded again.
  const written = await withDefectWords(['run', ...own]);
  expect(await withDefectWords(written)).toBe(written);
  const scheduled = ['--defect', 'forwarded-twice', '--schedule', 'faults.json'];
  const words = await withDefectWords(['run', ...scheduled]);
  expect(words.slice(1 + SEEN.length, -scheduled.length)).toContain('none');
});

test('a command line without gong run --defect is left unchanged', async () => {
  for (const line of [['run', '--nodes', '3'], ['sim', '--defect', 'vote-twice'], []]) {
    expect(await withDefectWords(line)).toBe(line);
  }
});

test.each([
  { words: ['--defect'] },
  { words: ['--defect', '--json'] },
  { words: ['--defect='] },
  { words: ['--defect', 'vote-thrice'] },
])('$words fails with an error that lists all planted bugs', async ({ words }) => {
  await expect(withDefectWords(['run', ...words])).rejects.toMatchObject({
    code: 'GONG-E063',
    why: expect.stringContaining('forwarded-twice'),
  });
});

const SEEN_BY_CLIENTS = [...DEFECTS.values()].filter(({ seenWith }) => seenWith !== undefined);

test.each(SEEN_BY_CLIENTS)(
  'gong run --defect $name accepts the flags $seenWith',
  async ({ name }) => {
    let said = '';
    vi.spyOn(process.stderr, 'write').mockImplementation((text) => {
      said += String(text);
      return true;
    });
    onTestFinished(() => void vi.restoreAllMocks());
    expect(await runProgram(['run', '--defect', name, '--dry-run'])).toBe(0);
    expect(said).toMatch(new RegExp(`PLANTED BUG ${name}`));
    // The banner shows the full command for the same run without the defect.
    const sound = defined(
      /without +npx gong run (.*)/.exec(said)?.[1],
      'the command without the defect',
    );
    expect(sound).toContain(' --seed ');
    expect(sound).not.toContain('--defect');
  },
);
