import { describe, expect, test } from 'vitest';
import {
  columnsOf,
  MODELS,
  pair,
  type HistoryEvent,
  type Operation,
} from '../../../checker/index.ts';
import { generateRegisterHistory } from '../../../checker/testing/generate.ts';
import { generateStaleReadHistory } from '../../../checker/testing/lagging.ts';
import { defined } from '../../lib/assert.ts';
import { measureStaleness, type StalenessMeasurements } from './measure.ts';
import { runLaggingStore } from './testing/lagging-store.ts';

function measure(operations: readonly Operation[], model = 'cas-register'): StalenessMeasurements {
  return measureStaleness(
    columnsOf(operations),
    defined(MODELS.get(model), 'the model is unknown'),
  );
}

function operationsOf(events: readonly HistoryEvent[]): readonly Operation[] {
  const paired = pair(events);
  if (!paired.ok) throw new Error(paired.error.message);
  return paired.history.operations;
}

describe('a simulated store with known overwrite times', () => {
  test('measured staleness never exceeds the true staleness and is within two request times of it', () => {
    const requestNs = 1_000;
    let checked = 0;
    for (let seed = 0; seed < 40; seed++) {
      const lagNs = seed % 4 === 0 ? 2_000 : 20_000;
      const options = { requestNs, lagNs, writers: 1 + (seed % 3), readers: 4 };
      const run = runLaggingStore({ ...options, seed, durationNs: 60_000 });
      const reported = new Map(measure(run.operations).stale.map((each) => [each.read.id, each]));
      // The last writes have no later writes that could prove staleness.
      const reads = run.operations.filter(
        ({ f, invokeTime }) => f === 'read' && invokeTime < 55_000,
      );
      for (const read of reads) {
        const value = read.output as number | null;
        const lateNs = read.invokeTime - (run.overwrittenAt.get(value) ?? Infinity);
        const found = reported.get(read.id);
        const where = `seed ${seed}, operation ${read.id}`;
        expect(found?.lateNs ?? -Infinity, where).toBeLessThanOrEqual(lateNs);
        const missed = run.log
          .slice(run.log.indexOf(value))
          .filter((old) => (run.overwrittenAt.get(old) ?? Infinity) < read.invokeTime);
        expect(found?.versionsBehind ?? 0, where).toBeLessThanOrEqual(missed.length);
        if (lateNs <= 2 * requestNs) continue;
        checked++;
        expect(found?.lateNs ?? 0, where).toBeGreaterThanOrEqual(lateNs - 2 * requestNs - 1);
      }
    }
    expect(checked).toBeGreaterThan(2_000);
  });

  test('no stale read is reported if the store always returns its newest value', () => {
    for (let seed = 0; seed < 50; seed++) {
      const load = { requestNs: 1_000, writers: 3, readers: 3, durationNs: 30_000 };
      const { stale, delta, k } = measure(runLaggingStore({ ...load, seed, lagNs: 0 }).operations);
      expect({ stale, delta, k }, `seed ${seed}`).toEqual({
        stale: [],
        delta: { value: 0, isExact: true },
        k: { value: 1, isExact: true },
      });
    }
  });
});

test('a linearizable history has no stale read, satisfies every session guarantee and has Δ = 0', () => {
  for (let seed = 0; seed < 600; seed++) {
    const model = seed % 2 === 0 ? 'cas-register' : 'kv';
    const isRepeating = seed % 3 === 0;
    const { stale, corrupt, delta, k, guarantees } = measure(
      operationsOf(
        generateRegisterHistory({
          seed,
          model,
          operations: 80,
          processes: 2 + (seed % 5),
          crashRate: seed % 4 === 0 ? 0.1 : 0,
          isCasObserved: seed % 5 === 0,
          ...(isRepeating ? { values: 10 } : {}),
        }),
      ),
      model,
    );
    const broken = Object.values(guarantees).reduce((sum, each) => sum + each.broken, 0);
    expect({ stale, corrupt, broken }, `seed ${seed}`).toEqual({
      stale: [],
      corrupt: [],
      broken: 0,
    });
    expect([delta?.value, k.value], `seed ${seed}`).toEqual([0, 1]);
  }
});

test('every reported stale read missed a newer value that was confirmed before the read began', () => {
  let claims = 0;
  for (let seed = 0; seed < 400; seed++) {
    const load = { operations: 30, processes: 4, crashRate: 0.1, values: Infinity };
    const { events, indexOf, seenBy } = generateStaleReadHistory({ seed, staleRate: 0.4, ...load });
    const operations = operationsOf(events);
    for (const { read, newer, proof } of measure(operations).stale) {
      claims++;
      const where = `seed ${seed}, operation ${read.id}`;
      const overwrittenAs = defined(indexOf.get(newer.id), 'the write took effect');
      expect(overwrittenAs, where).toBeGreaterThan(
        defined(seenBy.get(read.id), 'the read completed'),
      );
      const proving = defined(
        operations.find(({ id }) => id === proof),
        'the proof is in the history',
      );
      expect(proving.return, where).toBeLessThan(read.invoke);
      const provenBy = seenBy.get(proof) ?? indexOf.get(proof);
      expect(provenBy, where).toBeGreaterThanOrEqual(overwrittenAs);
    }
  }
  expect(claims).toBeGreaterThan(1_000);
});
