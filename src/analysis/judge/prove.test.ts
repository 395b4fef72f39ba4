import { expect, test } from 'vitest';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import { checkAndVerifyKey, type VerifiedKeyVerdict } from './prove.ts';
import { generateKeyedHistory } from './testing/keyed-histories.ts';

const BROKEN = generateKeyedHistory({
  seed: 9,
  model: 'cas-register',
  operations: 600,
  processes: 6,
  keys: 12,
  values: 5,
  crashRate: 0.02,
  plant: { kind: 'stale-read', at: 0.6 },
});

/** Checks the invalid key with a clock that advances by 1 ms per reading. */
function proved(explainNs: number | undefined): VerifiedKeyVerdict {
  let timeNs = 0;
  const budget = {
    now: () => (timeNs += MILLISECOND),
    deadlineNs: 3600 * SECOND,
    memoryBytesMax: 2 ** 30,
  };
  for (const part of BROKEN.parts) {
    const proving = checkAndVerifyKey(part.table(), BROKEN.model, budget, { explainNs });
    let step = proving.next();
    while (step.done !== true) step = proving.next();
    if (step.value.verdict.valid === false) return step.value;
  }
  throw new Error('one key has a violation');
}

test('a violation is reported immediately if there is no time to minimize its counterexample', () => {
  const whole = proved(undefined);
  const hasty = proved(0);
  expect(hasty.verdict).toMatchObject({ valid: false, key: whole.verdict.key });
  expect(hasty.decideNs).toBe(whole.decideNs);
  expect(hasty.evidenceNs).toBeLessThan(whole.evidenceNs);
  expect(hasty.isCutShort).toBe(false);
});
