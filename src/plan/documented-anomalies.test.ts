import { expect, test } from 'vitest';
import { listAppend } from '../../workloads/isolation.ts';
import { register } from '../../workloads/register.ts';
import { summarizeViolations } from '../analysis/anomalies/excuses.ts';
import { ANOMALY_KINDS } from '../contracts/anomaly.ts';
import type { ConsistencyPromise } from '../contracts/target.ts';
import type { Workload } from '../contracts/workload.ts';
import { findMalformedWeakness } from '../targets/file/definition.ts';
import {
  documentedAnomalies,
  requireKnownFaults,
  describeDocumentedAnomalies,
} from './documented-anomalies.ts';

function documentedKinds(
  promise: ConsistencyPromise,
  workload: Workload,
  fault?: string,
): string[] {
  const violations = ANOMALY_KINDS.map((kind) => {
    return { kind, key: null, f: null, count: 1, explanation: '', tallies: [] };
  });
  const anomalies = summarizeViolations(violations, {
    ...documentedAnomalies(promise, workload),
    verdict: undefined,
    expectations: null,
    faults: fault === undefined ? [] : [{ kind: fault, shape: 'one', effects: [] }],
  });
  return anomalies.filter(({ excusedBy }) => excusedBy === 'promise').map(({ kind }) => kind);
}

const CACHED = { consistency: 'weaker', note: 'a cache serves reads' } as const;

test('a weaker consistency promise without "allows" excuses only stale reads', () => {
  expect(documentedKinds(CACHED, register)).toEqual(['stale-or-lost', 'stale-read']);
  expect(documentedKinds({ ...CACHED, isolation: 'serializable' }, listAppend)).toEqual([]);
});

test('a consistency promise that allows lost writes also applies to transactions', () => {
  const promise: ConsistencyPromise = {
    consistency: 'weaker',
    note: 'a failover loses commits',
    allows: ['lost-write'],
    isolation: 'serializable',
  };
  expect(documentedKinds(promise, listAppend)).toEqual([
    'lost-write',
    'lost-update',
    'stale-or-lost',
  ]);
  expect(describeDocumentedAnomalies({ promise, workload: listAppend }, 'primary')).toContain(
    'a failover loses commits; that allows only lost-write',
  );
});

test('a documented weakness that lists faults applies only to runs with one of those faults', () => {
  const weaknesses = [{ allows: ['dirty-read'], note: 'the log lags', faults: ['kill'] }] as const;
  const promise = { consistency: 'linearizable', weaknesses } as const;
  expect(documentedKinds(promise, register, 'kill')).toEqual(['dirty-read']);
  expect(documentedKinds(promise, register, 'pause')).toEqual([]);
  expect(describeDocumentedAnomalies({ promise, workload: register }, 'safe')).toBe(
    'this target has a documented weakness with the fault kill: the log lags; that allows only dirty-read',
  );
});

test.each<[object, RegExp]>([
  [{ allows: ['stale'] }, /^allows .*stale-read$/],
  [{ consistency: 'linearizable', allows: ['stale-read'] }, /^allows .*consistency: 'weaker'/],
  [{ weaknesses: {} }, /^weaknesses .*array/],
  [{ weaknesses: [{ allows: 'lost-write', note: 'n' }] }, /^weaknesses\[0\]\.allows /],
  [{ weaknesses: [{ allows: ['lost-write'] }] }, /^weaknesses\[0\]\.note /],
  [{ weaknesses: [{ allows: ['lost-write'], note: 'n', fault: ['kill'] }] }, /\.fault\b/],
])("a target file's consistency promise with %j is rejected", (fields, problem) => {
  expect(findMalformedWeakness({ ...CACHED, ...fields })).toMatch(problem);
});

test('a documented weakness that names an unknown fault is rejected', () => {
  const weaknesses = [{ allows: ['lost-write'], note: 'n', faults: ['crash'] }] as const;
  expect(() => requireKnownFaults({ ...CACHED, weaknesses }, { name: 'store' })).toThrow(
    'unknown fault "crash"',
  );
});
