import { expect, test } from 'vitest';
import type { FaultRecord } from '../../contracts/fault-record.ts';
import { SECOND } from '../../lib/duration.ts';
import { adaptNoise } from './noise-strength.ts';

const NOISE = { kind: 'noise', shape: 'all', atNs: 0, durationNs: 10 * SECOND };

test.each([
  [undefined, '300/s', [900, 500], undefined],
  [undefined, '300/s', [900, 20], 0.05],
  [undefined, '300/s', [20, 20], 0.02],
  [0.002, '300/s', [0, 0], 0.002],
  [0.02, '300/s', [900, 200], 0.02],
  [0.02, '300/s', [900, 500], 0.04],
  [undefined, '10/s', [20, 20], undefined],
])(
  'with the limit %s and the rate %s, %j operations in two periods of noise give the limit %s',
  (limit, rate, served, expected) => {
    const faults = [0.04, 0.1].map((probability) => ({ ...NOISE, probability }));
    const times = { outcome: 'injected', startedNs: 0, healedNs: NOISE.durationNs };
    const records = served.map((ok, fault) => ({ ...times, fault, victimOperations: { ok } }));
    expect(adaptNoise(limit, { options: { rate }, faults }, records as FaultRecord[])).toBe(
      expected,
    );
  },
);
