import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { judgeFile, type JudgeOptions, type Judgement } from './judge.ts';

const directory = await mkdtemp(join(tmpdir(), 'gong-drains-'));
afterAll(() => rm(directory, { recursive: true }));

/** @param lines - `process type f value`, with the value as EDN */
async function judged(lines: readonly string[], options: JudgeOptions = {}): Promise<Judgement> {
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

test('a drained queue is checked without order, and a remark names the model with order', async () => {
  const { verdict, remarks } = await judged([...PUT, ...drained('[1 2]')]);
  expect(verdict).toMatchObject({ valid: true, model: 'unordered-queue', isRearranged: true });
  // The counts are those of the file: a drain is one operation.
  expect(verdict).toMatchObject({ operations: 3, completed: 3, crashed: 0 });
  expect(remarks).toEqual([expect.stringMatching(/--model queue$/)]);
});

test('a drain in another order violates only the model queue', async () => {
  const { verdict, remarks } = await judged([...PUT, ...drained('[2 1]')]);
  expect(verdict).toMatchObject({ valid: true, model: 'unordered-queue' });
  expect(remarks).toEqual([expect.anything(), expect.stringMatching(/ queue .* does not/)]);
  const named = await judged([...PUT, ...drained('[2 1]')], { model: 'queue' });
  expect(named).toMatchObject({ verdict: { valid: false, model: 'queue' } });
  expect(named.remarks).toEqual([expect.stringContaining('--model unordered-queue')]);
});

test('a violation by a drain is reported with the line of the drain', async () => {
  const { verdict } = await judged([...PUT, ...drained('[2 1]'), ...drained('[1]')]);
  expect(verdict).toMatchObject({
    valid: false,
    model: 'unordered-queue',
    failures: [{ couldNotPlace: { f: 'dequeue', line: 7, process: 1 } }],
  });
});

test('a remark says if others were at work during a drain, but only where order counts', async () => {
  const [begun = '', ended = ''] = drained('[2 1]');
  const crowded = ['2 invoke drain nil', begun, '2 ok drain []', ended];
  const { verdict, remarks } = await judged([...PUT, ...crowded], { model: 'queue' });
  expect(verdict).toMatchObject({ valid: true, model: 'queue' });
  expect(remarks).toEqual([expect.stringMatching(/overlap a drain \(2\)/)]);
  const unordered = await judged([...PUT, ...crowded], { model: 'unordered-queue' });
  expect(unordered).toMatchObject({ verdict: { valid: true }, remarks: [] });
});

test('a drain that does not say which elements it took is refused with its line', async () => {
  await expect(judged([...PUT, ...drained(':exhausted')])).rejects.toMatchObject({
    code: 'GONG-E104',
    message: expect.stringMatching(/:5: drain returned "exhausted", expected an array/),
  });
});
