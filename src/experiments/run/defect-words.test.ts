import { expect, onTestFinished, test, vi } from 'vitest';
import { defined } from '../../lib/assert.ts';
import { DEFECTS } from '../../raft/defects/index.ts';
import { withDefectWords } from './defect-words.ts';
import { runProgram } from '../../cli/program.ts';

// Generous: the first of them loads all of the verb.
vi.setConfig({ testTimeout: 120_000 });

const SEEN = defined(DEFECTS.get('forwarded-twice')?.seenWith, 'its flags').split(' ');

test('flags under which a planted bug is seen stand before those of the user, which win so', async () => {
  const own = ['--nodes', '5', '--defect=forwarded-twice'];
  expect(await withDefectWords(['run', ...own])).toEqual([
    'run',
    ...SEEN,
    '--stop-on-violation',
    ...own,
  ]);
  // The command that repeats it is what stands here, and stays so.
  const written = await withDefectWords(['run', ...own]);
  expect(await withDefectWords(written)).toBe(written);
  const scheduled = ['--defect', 'forwarded-twice', '--schedule', 'faults.json'];
  const words = await withDefectWords(['run', ...scheduled]);
  expect(words.slice(1 + SEEN.length, -scheduled.length)).toContain('none');
});

test('command lines without a planted bug stay as they are', async () => {
  for (const line of [['run', '--nodes', '3'], ['sim', '--defect', 'vote-twice'], []]) {
    expect(await withDefectWords(line)).toBe(line);
  }
});

test.each([
  { words: ['--defect'] },
  { words: ['--defect', '--json'] },
  { words: ['--defect='] },
  { words: ['--defect', 'vote-thrice'] },
])('$words names no planted bug, and so all are told', async ({ words }) => {
  await expect(withDefectWords(['run', ...words])).rejects.toMatchObject({
    code: 'GONG-E063',
    why: expect.stringContaining('forwarded-twice'),
  });
});

const SEEN_BY_CLIENTS = [...DEFECTS.values()].filter(({ seenWith }) => seenWith !== undefined);

test.each(SEEN_BY_CLIENTS)('$name: a run can begin with $seenWith', async ({ name }) => {
  let said = '';
  vi.spyOn(process.stderr, 'write').mockImplementation((text) => {
    said += String(text);
    return true;
  });
  onTestFinished(() => void vi.restoreAllMocks());
  expect(await runProgram(['run', '--defect', name, '--dry-run'])).toBe(0);
  expect(said).toMatch(new RegExp(`PLANTED BUG ${name}`));
  // The same run without it is told with every flag written out.
  const sound = defined(/without +npx gong run (.*)/.exec(said)?.[1], 'its command');
  expect(sound).toContain(' --seed ');
  expect(sound).not.toContain('--defect');
});
