import { expect, test } from 'vitest';
import { parseHistoryInFormat } from '../testing/read-as.ts';

const write = (i: number): string =>
  JSON.stringify({ client: 1, op: 'put', value: `]"}\\${i}`, start: 2 * i + 1, end: 2 * i + 2 });
const array = (length: number): string =>
  `[\n${Array.from({ length }, (_, i) => write(i)).join(',\n')}\n]`;

test.each([2, 700])(
  'a wrapped array of %i operations reads like the array, in any chunks',
  (length) => {
    const { events, lines } = parseHistoryInFormat('json', array(length));
    const text = `{"faults":[{"kind":"cut","start":1}],"run":{"n":"[","calls":${array(length)}},"nodes":[1]}`;
    for (const step of [1, 997]) {
      const offsets = Array.from({ length: text.length / step }, (_, i) => i * step);
      expect(parseHistoryInFormat('json', text, {}, offsets)).toEqual({
        events,
        lines,
        remarks: ['ignored fields: faults, run.n, nodes'],
      });
    }
  },
);

test('an operation that contains an array of operations is no wrapper', () => {
  const { events, remarks } = parseHistoryInFormat(
    'json',
    `{"attempts":${array(3)},${write(0).slice(1)}`,
  );
  expect([events.length, remarks]).toEqual([2, ['ignored fields: attempts']]);
});

test('a mapping chooses between two arrays of operations', () => {
  const text = `{"warmup":${array(1)},"main":${array(3)}}`;
  const read = (operations: string) =>
    parseHistoryInFormat('json', text, { mapping: { operations } });
  expect(parseHistoryInFormat('json', text).error?.message).toContain('both warmup and main');
  expect(read('main').events).toHaveLength(6);
  expect(read('other').error?.message).toContain('no array other');
});

test.each([
  ['is truncated', `{"ops":${array(2).slice(0, -1)}`],
  ['is not closed', `{"ops":${array(2)}`],
  ['is followed by another one', `{"ops":${array(2)}}\n{"ops":${array(2)}}`],
])('a wrapper that %s is an error', (_, text) => {
  expect(parseHistoryInFormat('json', text).error).toBeDefined();
});
