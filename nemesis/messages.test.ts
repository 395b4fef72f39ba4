import { expect, test } from 'vitest';
import { evidence } from './index.ts';

test.each(['duplicated', 'reordered'])(
  'a fault after which no message was %s has no evidence',
  (effect) => {
    const fault = { victims: ['n0'], links: { [`${effect}Messages`]: 0 } };
    expect(
      evidence.get(`messages-${effect}`)?.describeMissing(fault as never, {} as never),
    ).toContain(`to be ${effect}, but none were`);
  },
);
