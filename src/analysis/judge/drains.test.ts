import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { judgeFile, type JudgeOptions, type VerdictWithNotes } from './judge.ts';

const directory = await mkdtemp(join(tmpdir(), 'gong-drains-'));
afterAll(() => rm(directory, { recursive: true }));

/** Checks a history whose lines have the form `process type f value`, with EDN values. */
async function checkLines(
  lines: readonly string[],
  options: JudgeOptions = {},
): Promise<VerdictWithNotes> {
  const file = join(directory, 'history.edn');
  const entries = lines.map((line) => {
    const [process, type, f, ...value] = line.split(' ');
    return `{:process ${process}, :type :${type}, :f :${f}, :value ${value.join(' ')}}\n`;
  });
  await writeFile(file, entries.join(''));
  return judgeFile(file, options);
}

const PUT = ['0 invoke enqueue 1', '0 ok enqueue 1', '0 invoke enqueue 2', '0 ok enqueue 2'];
const drained = (value: string): readonly string[] => ['1 invoke drain nil', `1 ok drain ${value}`];

test('a drained queue is checked without ordering, and a note suggests --model queue', async () => {
  const { verdict, remarks } = await checkLines([...PUT, ...drained('[1 2]')]);
  expect(verdict).toMatchObject({ valid: true, model: 'unordered-queue', isRearranged: true });
  // The counts are those of the file: a drain is one operation.
  expect(verdict).toMatchObject({ operations: 3, completed: 3, crashed: 0 });
  expect(remarks).toEqual([expect.stringMatching(/--model queue$/)]);
});

test('an out-of-order drain violates the model queue but not unordered-queue', async () => {
  const { verdict, remarks } = await checkLines([...PUT, ...drained('[2 1]')]);
  expect(verdict).toMatchObject({ valid: true, model: 'unordered-queue' });
  expect(remarks).toEqual([expect.anything(), expect.stringMatching(/--model queue\b/)]);
  const named = await checkLines([...PUT, ...drained('[2 1]')], { model: 'queue' });
  expect(named).toMatchObject({ verdict: { valid: false, model: 'queue' } });
  expect(named.remarks).toEqual([expect.stringContaining('--model unordered-queue')]);
});

test('a violation by a drain is reported with the line of the drain', async () => {
  const { verdict } = await checkLines([...PUT, ...drained('[2 1]'), ...drained('[1]')]);
  expect(verdict).toMatchObject({
    valid: false,
    model: 'unordered-queue',
    failures: [{ couldNotPlace: { f: 'dequeue', line: 7, process: 1 } }],
  });
});

test('a drain that overlaps other operations produces a note only if the model checks order', async () => {
  const [invocation = '', ended = ''] = drained('[2 1]');
  const crowded = ['2 invoke drain nil', invocation, '2 ok drain []', ended];
  const { verdict, remarks } = await checkLines([...PUT, ...crowded], { model: 'queue' });
  expect(verdict).toMatchObject({ valid: true, model: 'queue' });
  expect(remarks).toEqual([expect.stringMatching(/overlap.*\(2\)/)]);
  const unordered = await checkLines([...PUT, ...crowded], { model: 'unordered-queue' });
  expect(unordered).toMatchObject({ verdict: { valid: true }, remarks: [] });
});

test('a drain that does not list its elements is rejected with its line number', async () => {
  await expect(checkLines([...PUT, ...drained(':exhausted')])).rejects.toMatchObject({
    code: 'GONG-E104',
    message: expect.stringMatching(/:5: .*"exhausted"/),
  });
});
