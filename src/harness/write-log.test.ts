import { expect, test } from 'vitest';
import { type Json, MODELS } from '../../checker/index.ts';
import {
  classifyEvents,
  UNBOUNDED_SEARCH_LIMITS,
} from '../analysis/anomalies/testing/simulated-run.ts';
import { measureEvents } from '../analysis/staleness/testing/measure-steps.ts';
import { nodeId } from '../contracts/names.ts';
import { defined } from '../lib/assert.ts';
import type { FinishedOperation } from './recorder.ts';
import { MissedWriteDetector } from './write-log.ts';

const MODEL = 'cas-register';
const call = (f: string, value: Json, invokedNs: number, completedNs = invokedNs + 1) =>
  ({
    process: invokedNs,
    node: nodeId('n1'),
    invocation: { f, key: 'k', value: f === 'read' ? null : value },
    completion: { type: 'ok', value },
    intendedNs: invokedNs,
    invokedNs,
    completedNs,
  }) satisfies FinishedOperation;

const toEvents = (operations: readonly FinishedOperation[]) =>
  operations
    .flatMap(({ process, invocation, completion, invokedNs, completedNs }) => [
      { process, ...invocation, type: 'invoke' as const, time: invokedNs },
      { process, ...invocation, ...completion, time: completedNs },
    ])
    .toSorted((a, b) => a.time - b.time)
    .map((event, index) => ({ ...event, index }));

test.each([
  ['a compare-and-set', true, [call('cas', ['old', 'new'], 4)]],
  ['a read', true, [call('read', 'old', 2), call('write', 'new', 4)]],
  ['nothing', false, [call('write', 'new', 4)]],
  ['a repeated value', false, [call('write', 'old', 2), call('cas', ['old', 'new'], 4)]],
])(
  'if %s orders two overlapping writes, the loss of the second is proven: %s',
  async (_, isLost, during) => {
    const load = [...during, call('write', 'old', 0, 10), call('read', 'new', 12)];
    const finalReads = [20, 22, 24, 26, 28].map((ns) => call('read', 'old', ns));
    const detector = new MissedWriteDetector(defined(MODELS.get(MODEL), 'the model is unknown'));
    for (const operation of load) detector.trackReadOrWrite(operation);
    expect(await detector.allReadsMissWrite('k', finalReads, UNBOUNDED_SEARCH_LIMITS)).toBe(isLost);

    const events = toEvents([...load, ...finalReads]);
    const violations = await classifyEvents(MODEL, events, {
      finalReadsNs: 20,
      hasWeakReads: true,
    });
    expect(violations.map(({ kind }) => kind)).toEqual([isLost ? 'lost-write' : 'stale-or-lost']);
    expect(measureEvents(MODEL, events, 20).missingWrites).toHaveLength(isLost ? 1 : 0);
  },
);

test('a final read misses a write that completed at the time of its invocation', async () => {
  const detector = new MissedWriteDetector(defined(MODELS.get(MODEL), 'the model is unknown'));
  for (const one of [call('write', 'old', 0), call('write', 'new', 4, 20)])
    detector.trackReadOrWrite(one);
  const reads = [call('read', 'old', 20)];
  expect(await detector.allReadsMissWrite('k', reads, UNBOUNDED_SEARCH_LIMITS)).toBe(true);
});

test.each([
  ['follows the write that it found', 2, 'lost-update'],
  ['may precede the write that it found', 0, undefined],
])('final reads of a compare-and-set that overlaps a write which %s', async (_, startNs, kind) => {
  const load = [
    call('write', 'a', 0),
    { ...call('write', 'b', startNs, 6), process: 99 },
    call('cas', ['a', 'c'], 4, 7),
    call('read', null, 10),
  ];
  const finalReads = [20, 22, 24, 26, 28].map((ns) => call('read', 'c', ns));
  const detector = new MissedWriteDetector(defined(MODELS.get(MODEL), 'the model is unknown'));
  for (const operation of load) detector.trackReadOrWrite(operation);
  const isRepeated = await detector.allReadsMissWrite('k', finalReads, UNBOUNDED_SEARCH_LIMITS);
  const violations = await classifyEvents(MODEL, toEvents([...load, ...finalReads]), {
    finalReadsNs: 20,
    hasWeakReads: true,
  });
  expect([isRepeated, violations.find((one) => !one.kind.startsWith('stale'))?.kind]).toEqual([
    kind !== undefined,
    kind,
  ]);
});

test('a write that starts at the time of another response replaces that write', async () => {
  const detector = new MissedWriteDetector(defined(MODELS.get(MODEL), 'the model is unknown'));
  for (const one of [call('write', 'old', 0, 4), call('write', 'new', 4, 10)])
    detector.trackReadOrWrite(one);
  const reads = [call('read', 'old', 20)];
  expect(await detector.allReadsMissWrite('k', reads, UNBOUNDED_SEARCH_LIMITS)).toBe(true);
});
