import { expect, test } from 'vitest';
import { makeRandom } from '../../../lib/prng.ts';
import { adaptSessions, createEntrySampler, SUCCESS } from './own-load.ts';

const entriesOf = (...weights: number[]) =>
  weights.map((weight, i) => ({ name: `e${i}`, weight, source: '' }));

test('2000 draws have the shares of the weights within one percentage point', () => {
  for (let seed = 0; seed < 50; seed++) {
    const draw = createEntrySampler(entriesOf(50, 30, 19.5, 0.5), makeRandom(String(seed)));
    const drawn = Array.from({ length: 2000 }, draw);
    for (const [position, share] of [0.5, 0.3, 0.195, 0.005].entries()) {
      const { length } = drawn.filter((one) => one === position);
      expect(Math.abs(length / 2000 - share)).toBeLessThan(0.01);
    }
  }
});

test('an entry that is rarer than one draw in a block still has its share', () => {
  const draw = createEntrySampler(entriesOf(999, 1), makeRandom('rare'));
  const { length } = Array.from({ length: 200_000 }, draw).filter((one) => one === 1);
  expect(length).toBeGreaterThan(150);
  expect(length).toBeLessThan(250);
});

test('workers number their sessions apart, and a new session takes the number of a closed one', async () => {
  const numbers: number[] = [];
  const open = (_: string, client: number) => {
    numbers.push(client);
    return { perform: async () => SUCCESS, [Symbol.asyncDispose]: async () => {} };
  };
  const { connect } = adaptSessions(entriesOf(1), open, {
    index: 1,
    count: 3,
    random: makeRandom('1'),
  });
  const [, second] = [connect(''), connect(''), connect('')];
  await second[Symbol.asyncDispose]();
  connect('');
  expect(numbers).toEqual([1, 4, 7, 4]);
});
