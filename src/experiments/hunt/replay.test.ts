import { expect, test } from 'vitest';
import { inferCause } from '../outcome/finding-cause.ts';
import { judgeReplay } from './replay.ts';

const MISSED = { finding: 'store: missed', kind: 'stale-or-lost', exit: 1 } as const;

test.each([
  [[], 'other-finding'],
  [['pause', 'restart'], 'recurred'],
  [undefined, 'recurred'],
])(
  'if a finding needs a restart, a failure after the faults %j counts as %s',
  (priorFaults, outcome) => {
    const finding = {
      ...MISSED,
      cause: inferCause(MISSED, { classes: ['restart'], areNeeded: true }),
    };
    const result = { ...MISSED, why: undefined, record: undefined, workloads: [], seconds: 1 };
    const failures = [{ ...MISSED, priorFaults }];
    expect(judgeReplay({ finding, terms: undefined }, { ...result, failures }).outcome).toBe(
      outcome,
    );
  },
);
