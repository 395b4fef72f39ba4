import { readdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { expect, test } from 'vitest';
import { createTempDirectory, gong } from '../../dev/acceptance/gong.ts';

/** Its states are not JSON, so only the thread of the model can describe them. */
const MODEL = `export const model = {
  name: 'tape',
  functions: ['push', 'peek', 'ping'],
  initial: new Map(),
  equal: (a, b) => a.get('last') === b.get('last'),
  hash: (state) => String(state.get('last')),
  describe: (state) => 'a tape that ends in ' + state.get('last'),
  step(state, { f, input }) {
    if (f === 'push') return [{ state: new Map([['last', input]]) }];
    return [f === 'peek' ? { state, output: state.get('last') } : { state }];
  },
  isReadOnly: ({ f }) => f !== 'push',
};`;

/** The pushes overlap, and no later operation reveals their order. */
const HISTORY = [
  'f,value,output,start,end',
  'push,198,,0,5',
  'push,199,,1,6',
  ...Array.from({ length: 500 }, (_, i) => `ping,,,${10 + 2 * i},${11 + 2 * i}`),
  'peek,,7,2000,2001',
  '',
].join('\n');

test('a counterexample shows its start states, and is not stored as a history', async () => {
  await using directory = await createTempDirectory();
  const file = (name: string): string => path.join(directory.path, name);
  await writeFile(file('tape.mjs'), MODEL);
  await writeFile(file('history.csv'), HISTORY);
  const command = ['check', file('history.csv'), '--model', file('tape.mjs')];
  const id = `start-states-${process.pid}`;

  const { code, stdout } = await gong([...command, '--explain-dir', file('failure')], { id });
  expect(code).toBe(1);
  expect(stdout).toMatch(
    /the counterexample starts in state a tape that ends in 19[89]\n +or a tape that ends in 19[89]\n +Minimal counterexample \(1 operation\)/,
  );
  expect((await readdir(file('failure'))).filter((name) => name.endsWith('.jsonl'))).toEqual([]);
  expect(await readFile(file('failure/explain.md'), 'utf8')).toMatch(/leaves a tape .* or a tape /);

  const json = await gong([...command, '--json'], { id });
  expect(JSON.parse(json.stdout).failures[0].counterexample).toMatchObject({
    before: null,
    start: { statesTotal: 2, unlisted: 0 },
    operations: [{ f: 'peek', isOwn: false }],
  });
});
