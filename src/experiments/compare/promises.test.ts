import { expect, test } from 'vitest';
import type { Weakness } from '../../contracts/anomaly.ts';
import { DEFAULT_RUN_FLAGS } from '../../lib/options/values.ts';
import { documentedAnomalies } from '../../plan/documented-anomalies.ts';
import { planSoleWorkload } from '../../plan/run-plan.ts';
import { listWeakerPromises, readPromise } from './promises.ts';
import { describeDecision } from './result.ts';
import { sampleComparison } from './testing/sample-comparison.ts';

const promiseOf = (weaknesses: readonly Partial<Weakness>[], clientIsolation?: string) =>
  readPromise({
    clientIsolation,
    documented: {
      hasWeakReads: false,
      weaknesses: weaknesses.map((one) => ({ allows: ['lost-write'], note: '', ...one })),
    },
  });

async function planRedis(fsync: string) {
  const flags = {
    ...DEFAULT_RUN_FLAGS,
    target: 'redis',
    set: [`redis.fsync=${fsync}`],
    dryRun: true,
  };
  const [{ promise, workload }] = (await planSoleWorkload(flags)).workloads;
  return promiseOf(documentedAnomalies(promise, workload).weaknesses);
}

test('every answer states that Redis promises less with everysec, and a win has it as its price', async () => {
  const promises = [await planRedis('always'), await planRedis('everysec')];
  const decide = (times: number): string =>
    describeDecision(
      sampleComparison({
        times,
        pairs: 9,
        change: ({ variant }) => ({ promise: promises[variant] }),
      }),
    ).join(' ');
  expect(decide(0.5)).toMatch(/Price: a crash may lose the last 5 s of writes\.$/);
  for (const times of [1, 2])
    expect(decide(times)).toContain(
      'Weaker promise of new: a crash may lose the last 5 s of writes.',
    );
}, 60_000);

test.for([
  [
    { faults: ['kill'], windowNs: 5e9 },
    { faults: ['kill'], windowNs: 1e9 },
    'a crash may lose the last 5 s of writes',
  ],
  [{ needs: 'restart' }, { faults: ['may-crash-node'] }, 'a restart may lose acknowledged writes'],
  [{}, { faults: ['partition'] }, 'the store may lose acknowledged writes'],
  [
    { allows: ['stale-read'] },
    { allows: ['stale-read'], needs: 'leader-change' },
    'reads may be stale',
  ],
] as const)(
  'the weakness %j is a price against %j, but not the reverse',
  ([wide, narrow, text]) => {
    expect(listWeakerPromises(promiseOf([wide]), promiseOf([narrow]))).toEqual([text]);
    expect(listWeakerPromises(promiseOf([narrow]), promiseOf([wide]))).toEqual([]);
  },
);

test('a lower isolation level is a weaker promise, and an unrecorded promise is none', () => {
  const [low, high] = ['read-committed', 'serializable'].map((level) => promiseOf([], level));
  expect(listWeakerPromises(low, high)).toEqual([
    'the isolation level is read-committed instead of serializable',
  ]);
  expect(listWeakerPromises(high, low)).toEqual([]);
  expect(listWeakerPromises(promiseOf([{}]), readPromise({}))).toEqual([]);
});
