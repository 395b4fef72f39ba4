import { expect, test } from 'vitest';
import { assessHistory, parseHistory } from './testing/assess-history.ts';

test('the share of the operations in windows leaves out the final reads', async () => {
  const { losses } = await assessHistory(
    { model: 'register' },
    parseHistory('1 write 1; 11.2 write 2; 11.4 write 3; 11.6 write 4; 41 read null 1'),
    { weaknesses: [{ allows: ['lost-write'], faults: ['kill'], windowNs: 1e9 }] },
  );
  expect(losses?.operationShare).toBe(0.75);
});
