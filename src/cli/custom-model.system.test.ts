import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import {
  judgeWithCustomModel,
  type CustomModelOptions,
} from '../analysis/judge/custom-model-judge.ts';

const directory = mkdtempSync(join(tmpdir(), 'gong-own-model-'));
afterAll(() => rmSync(directory, { recursive: true }));

function writeInput(name: string, text: string): string {
  const file = join(directory, name);
  writeFileSync(file, text);
  return file;
}

const EXAMPLES = 'checker/models/examples';
const LIMITS = { reading: {} };

const ACCOUNT = writeInput(
  'account.csv',
  `process,f,value,output,start,end
1,deposit,10,,0,10
2,withdraw,7,true,5,20
3,withdraw,7,false,12,22
1,balance,,3,30,35
`,
);
const QUEUE = writeInput(
  'queue.csv',
  'f,value,output,start,end\nput,a,true,0,1\nput,b,true,2,3\ntake,,b,4,5\n',
);
const LIMITER = writeInput(
  'limiter.csv',
  `f,output,start,end\n${Array.from({ length: 7 }, (_, i) => `allow,${i < 5 || i === 6},${2 * i},${2 * i + 1}`).join('\n')}\n`,
);

function judgeBy(file: string, model: string, options: Partial<CustomModelOptions>) {
  return judgeWithCustomModel(model, { name: file, paths: [file], ...options });
}

test.each([
  [ACCOUNT, 'bank-account', true],
  [QUEUE, 'bounded-queue', false],
  [LIMITER, 'rate-limiter', true],
])('%s checked with the example model %s gives valid=%s', async (file, model, valid) => {
  const { verdict } = await judgeBy(file, `${EXAMPLES}/${model}.ts`, LIMITS);
  expect(verdict).toMatchObject({ valid, model });
});

test('a check with a custom model gives no verdict if its signal is already aborted', async () => {
  const options = { ...LIMITS, signal: AbortSignal.abort() };
  const valid = await judgeBy(QUEUE, `${EXAMPLES}/bounded-queue.ts`, options).then(
    ({ verdict }) => verdict.valid,
  );
  expect(valid).toBe('unknown');
});

test('checking with a custom model reports read progress', async () => {
  const read: number[] = [];
  const onRead = ({ position }: { readonly position: number }): void => void read.push(position);
  await judgeBy(ACCOUNT, `${EXAMPLES}/bank-account.ts`, { ...LIMITS, onRead });
  expect(read[0]).toBeGreaterThan(0);
});

/** Writes a model that runs the given code for `balance` operations. */
function withBalance(name: string, code: string): string {
  return writeInput(
    `${name}.mjs`,
    `export const model = { name: 'wrong', functions: ['deposit', 'withdraw', 'balance'], initial: 0,
      step(state, { f }) { if (f === 'balance') { ${code} } return [{ state: state + 1 }]; } };`,
  );
}

test.each([
  ['throws', 'throw new Error("no idea")', /account\.csv:5: .*wrong/, /no idea.*balance/],
  ['loops', 'for (;;);', /account\.csv, event 7: /, /0\.3 s/],
  ['exits', 'process.exit(0)', /account\.csv, event 7: /, /thread/],
  ['returns-nothing', 'return', /account\.csv:5: .*wrong/, /undefined.*array/],
])(
  'a custom model that %s gives an error with the offending operation instead of a verdict',
  async (name, code, what, why) => {
    // Only the looping model gets a short timeout, so that a busy machine cannot fail the others.
    const limits = name === 'loops' ? { ...LIMITS, answerLimitNs: 300_000_000 } : LIMITS;
    await expect(judgeBy(ACCOUNT, withBalance(name, code), limits)).rejects.toMatchObject({
      code: 'GONG-E109',
      message: expect.stringMatching(what),
      why: expect.stringMatching(why),
    });
  },
);

test.each([
  ['nothing.mjs', 'export {}', 'GONG-E266', /export/],
  ['part.mjs', 'export const model = { name: "a" }', 'GONG-E266', /functions.*initial.*step/],
  [
    'misspelt.mjs',
    'export const model = { name: "a", functions: ["f"], initial: 0, step() {}, isReadonly() {} }',
    'GONG-E266',
    /isReadonly/,
  ],
  ['broken.mjs', 'export const model = {', 'GONG-E265', /Unexpected/],
])('the invalid model file %s is rejected with a reason', async (name, text, code, why) => {
  const judged = judgeBy(ACCOUNT, writeInput(name, text), LIMITS);
  await expect(judged).rejects.toMatchObject({ code, why: expect.stringMatching(why) });
});

test('the keyOf function of a custom model partitions the history by object', async () => {
  const model = writeInput(
    'accounts.ts',
    `import type { OwnModel } from 'gong/checker';
export const model: OwnModel<number> = {
  name: 'accounts', functions: ['deposit', 'balance'], initial: 0,
  keyOf: ({ input }) => String((input as { of: string }).of),
  step: (sum, { f, input }) =>
    f === 'balance' ? [{ state: sum, output: sum }] : [{ state: sum + (input as { by: number }).by }],
};`,
  );
  const history = writeInput(
    'accounts.jsonl',
    [
      { f: 'deposit', input: { of: 'a', by: 5 }, start: 0, end: 1 },
      { f: 'balance', input: { of: 'b' }, output: 0, start: 2, end: 3 },
      { f: 'balance', input: { of: 'a' }, output: 5, start: 4, end: 5 },
    ]
      .map((each) => JSON.stringify(each))
      .join('\n'),
  );
  const { verdict } = await judgeBy(history, model, LIMITS);
  expect(verdict).toMatchObject({ valid: true, keys: { total: 2 } });
});

test('a custom model checks a history on standard input', () => {
  const args = [
    'src/cli/gong.mjs',
    'check',
    '-',
    '--json',
    '--model',
    `${EXAMPLES}/bank-account.ts`,
  ];
  const { stdout } = spawnSync(process.execPath, args, {
    input: readFileSync(ACCOUNT),
    encoding: 'utf8',
  });
  expect(JSON.parse(stdout)).toMatchObject({ valid: true, completed: 4 });
});
