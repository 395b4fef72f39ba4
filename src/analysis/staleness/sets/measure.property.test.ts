import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  columnsOf,
  MODELS,
  pair,
  type HistoryEvent,
  type Operation,
} from '../../../../checker/index.ts';
import { mulberry32 } from '../../../../checker/testing/generate.ts';
import { propertyTestRuns } from '../../../../checker/testing/runs.ts';
import { defined } from '../../../lib/assert.ts';
import { createSetMeasurement } from './measure.ts';

const SET = defined(MODELS.get('set'), 'the model set is missing');

function toOperations(
  events: readonly Omit<HistoryEvent, 'index' | 'time'>[],
): readonly Operation[] {
  const paired = pair(events.map((event, index) => ({ ...event, index, time: 10 * index })));
  if (!paired.ok) throw new Error(paired.error.message);
  return paired.history.operations;
}

/** Clients add to two sets, and read random subsets of the elements whose add has begun. */
function generateHistory(seed: number): readonly Operation[] {
  const random = mulberry32(seed);
  const below = (count: number): number => Math.floor(random() * count);
  const events: Omit<HistoryEvent, 'index' | 'time'>[] = [];
  const pending = new Map<number, (typeof events)[number]>();
  const missRate = [0, 0.1, 0.5][below(3)] ?? 0;
  for (let step = 0; step < 50; step++) {
    const process = below(3);
    const call = pending.get(process);
    if (call === undefined) {
      const [f, value] = random() < 0.5 ? ['add', random() < 0.2 ? 0 : step] : ['read', null];
      const invocation = { type: 'invoke', process, f, key: `k${below(2)}`, value } as const;
      events.push(invocation);
      pending.set(process, invocation);
      continue;
    }
    const added = events.filter(({ f, key }) => f === 'add' && key === call.key);
    const seen = [...new Set(added.map(({ value }) => value))].filter(() => random() >= missRate);
    events.push({ ...call, type: 'ok', value: call.f === 'add' ? call.value : seen });
    pending.delete(process);
  }
  return toOperations(events);
}

const elementsOf = ({ f, input, output }: Operation): readonly unknown[] =>
  f === 'add' ? [input] : (output as readonly unknown[]);

test('the staleness and the session guarantees of sets equal their definitions', () => {
  fc.assert(
    fc.property(fc.integer(), (seed) => {
      const operations = generateHistory(seed);
      const before = (later: Operation): readonly Operation[] =>
        operations.filter(({ key, return: end }) => key === later.key && end < later.invoke);
      const missedBy = (read: Operation, earlier: Operation): readonly unknown[] =>
        elementsOf(earlier).filter((element) => !elementsOf(read).includes(element));
      const reads = operations.filter(({ f, outcome }) => f === 'read' && outcome === 'ok');
      const stale = reads.flatMap((read) => {
        const proofs = before(read).filter((earlier) => missedBy(read, earlier).length > 0);
        const sinceNs = Math.min(...proofs.map(({ returnTime }) => returnTime));
        const missed = new Set(proofs.flatMap((earlier) => missedBy(read, earlier)));
        return proofs.length === 0 ? [] : [[read.id, read.invokeTime - sinceNs, missed.size]];
      });
      const missesPast = (read: Operation, later: Operation, f: string): boolean =>
        before(later).some(
          (one) => one.process === later.process && one.f === f && missedBy(read, one).length > 0,
        );
      const onlyAdds = (read: Operation): readonly Operation[] =>
        elementsOf(read).flatMap((element) => {
          const adds = operations.filter(
            ({ f, key, input }) => f === 'add' && key === read.key && input === element,
          );
          return adds.length === 1 ? adds : [];
        });
      const countBroken = (laterOf: (read: Operation) => readonly Operation[], f: string) => ({
        broken: reads.filter((read) => laterOf(read).some((one) => missesPast(read, one, f)))
          .length,
      });

      const found = createSetMeasurement({ startNs: Infinity, wereRepeated: () => false })(
        columnsOf(operations),
        SET,
      );
      expect(found.stale.map((one) => [one.read.id, one.lateNs, one.versionsBehind])).toEqual(
        stale,
      );
      expect(found.readsByNode.get(null) ?? 0).toBe(reads.length);
      expect([found.corrupt, found.unmeasured, found.conflictAgesNs]).toEqual([[], [], []]);
      expect(found.guarantees).toMatchObject({
        readYourWrites: countBroken((read) => [read], 'add'),
        monotonicReads: countBroken((read) => [read], 'read'),
        monotonicWrites: countBroken(onlyAdds, 'add'),
        writesFollowReads: countBroken(onlyAdds, 'read'),
      });
    }),
    { numRuns: propertyTestRuns(500) },
  );
});

test('an element that the repeated final reads lack is lost, and makes no read stale', () => {
  const calls = [
    ['add', 1],
    ['add', 2],
    ...Array.from({ length: 8 }, () => ['read', [2]]),
  ] as const;
  const operations = toOperations(
    (calls as readonly (readonly [string, number | number[]])[]).flatMap(([f, value]) => [
      { type: 'invoke', process: 0, f, value: f === 'add' ? value : null } as const,
      { type: 'ok', process: 0, f, value } as const,
    ]),
  );
  const found = createSetMeasurement({ startNs: 40, wereRepeated: () => true })(
    columnsOf(operations),
    SET,
  );
  expect(found).toMatchObject({
    stale: [],
    k: { value: null },
    missing: [{ writes: [{ input: 1 }], isConclusive: true }],
  });
});
