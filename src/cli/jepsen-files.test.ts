import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { judgeFile, type JudgeOptions } from '../analysis/judge/index.ts';
import { judgeWithCustomModel } from '../analysis/judge/custom-model-judge.ts';
import { runConvertCommand } from './convert/convert.ts';

const directory = mkdtempSync(join(tmpdir(), 'gong-jepsen-'));
afterAll(() => rmSync(directory, { recursive: true }));

function writeInput(name: string, text: string): string {
  const file = join(directory, name);
  writeFileSync(file, text);
  return file;
}

/** Formats sequential, non-overlapping operations as EDN. */
function edn(
  ...operations: readonly (readonly [f: string, asked: string, done: string])[]
): string {
  return operations
    .map(
      ([f, input, done], process) =>
        `{:process ${process}, :type :invoke, :f :${f}, :value ${input}}\n` +
        `{:process ${process}, :type :ok, :f :${f}, :value ${done}}\n`,
    )
    .join('');
}

test.each<[string, string, boolean, JudgeOptions]>([
  ['stack', edn(['push', '1', '7'], ['pop', 'nil', '7']), true, {}],
  ['stack-stale', edn(['push', '1', '7'], ['pop', 'nil', '1']), false, {}],
  ['late', edn(['write', 'nil', '3'], ['write', '4', '"OK"'], ['read', 'nil', '4']), true, {}],
  [
    'txn',
    edn(['txn', '[[:w :x 1]]', '[[:w :x 1]]'], ['txn', '[[:r :x nil]]', '[[:r :x nil]]']),
    true,
    { model: 'multi-register', reading: { nil: 'unknown' } },
  ],
  [
    'txn-absent',
    edn(['txn', '[[:w :x 1]]', '[[:w :x 1]]'], ['txn', '[[:r :x nil]]', '[[:r :x nil]]']),
    false,
    { model: 'multi-register', reading: { nil: 'absent' } },
  ],
  [
    'txn-kv',
    edn(
      ['txn', '[[:write :x 1]]', '[[:write :x 1]]'],
      [
        'txn',
        '[[:if :x 1] [:read :x nil] [:write :x 2]]',
        '[[:if :x 1] [:read :x nil] [:write :x 2]]',
      ],
      ['txn', '[[:read :x nil]]', '[[:read :x 2]]'],
    ),
    true,
    { model: 'txn-kv', reading: { nil: 'unknown' } },
  ],
])(
  'the Jepsen history %s is checked by its completion values, with the same verdict in every format',
  async (name, text, valid, options) => {
    const file = writeInput(`${name}.edn`, text);
    expect((await judgeFile(file, options)).verdict.valid).toBe(valid);
    for (const to of ['jsonl', 'edn', 'csv']) {
      const output = join(directory, `${name}-converted.${to}`);
      const nil = options.reading?.nil;
      await runConvertCommand([file], { output, ...(nil === undefined ? {} : { nil }) });
      const { model } = options;
      expect((await judgeFile(output, { model })).verdict.valid, to).toBe(valid);
    }
  },
);

test('a custom model receives the result of a write separately from its argument', async () => {
  const model = writeInput(
    'list.ts',
    `export const model = {
      name: 'list', about: 'push answers the length', functions: ['push'], initial: 0,
      step: (length) => [{ state: length + 1, output: length + 1 }],
    };\n`,
  );
  const file = writeInput('lengths.edn', edn(['push', '5', '1'], ['push', '5', '2']));
  const { verdict, remarks } = await judgeWithCustomModel(model, { name: file, paths: [file] });
  expect([verdict.valid, remarks]).toEqual([true, []]);
});

test('a custom model whose state becomes a Map is asked for equal and hash', async () => {
  const model = writeInput(
    'map.mjs',
    `export const model = { name: 'map', functions: ['put'], initial: [],
    step: (state, { input }) => [{ state: new Map([...state, input]) }] };`,
  );
  const paths = [writeInput('map.edn', edn(['put', '[1 2]', 'nil']))];
  await expect(judgeWithCustomModel(model, { name: 'map.edn', paths })).rejects.toMatchObject({
    code: 'GONG-E109',
    why: expect.stringMatching(/Map.*equal and hash/),
  });
});
