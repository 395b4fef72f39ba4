import { expect, test } from 'vitest';
import { DecodeError } from '../../lib/bytes.ts';
import { isJoint, makeConfiguration, members, NO_CONFIGURATION } from './configuration.ts';
import { decodeConfiguration, encodeConfiguration } from './configuration-codec.ts';
import { ConfigurationHistory } from './configurations.ts';
import { LOG_START, RaftLog } from './log.ts';
import { logOf } from './testing/network.ts';
import { type Entry, logIndex, nodeId, toTerm, type Configuration } from './types.ts';

/** Returns entries of term 1 with the given data sizes. */
function sized(...sizes: readonly number[]): readonly Entry[] {
  return sizes.map((size, i) => ({
    index: logIndex(i + 1),
    term: toTerm(1),
    kind: 'command',
    data: new Uint8Array(size),
  }));
}

test('a log slice is limited by entry count and bytes, but has at least one entry', () => {
  const log = new RaftLog(LOG_START, sized(3, 3, 3, 100, 3));
  const taken = (from: number, countMax: number, bytesMax?: number): number =>
    log.slice(logIndex(from), countMax, bytesMax).length;
  expect(taken(1, 2)).toBe(2);
  expect(taken(1, 9)).toBe(5);
  expect([taken(1, 9, 5), taken(1, 9, 6), taken(1, 9, 8), taken(1, 9, 9)]).toEqual([1, 2, 2, 3]);
  expect(taken(4, 9, 10), 'an oversized entry is returned alone').toBe(1);
});

test('compacting to the same or an earlier index has no effect (§7)', () => {
  const log = new RaftLog(LOG_START, logOf(1, 1, 2, 2));
  log.compact(logIndex(3));
  log.compact(logIndex(3));
  log.compact(logIndex(1));
  expect(log).toMatchObject({ base: { index: 3, term: 2 }, firstIndex: 4, lastIndex: 4 });
});

test('the previous configuration follows appends and truncation (§6)', () => {
  const [one, two, three] = [['n1'], ['n1', 'n2'], ['n1', 'n2', 'n3']].map((names) =>
    makeConfiguration(names.map(nodeId)),
  ) as [Configuration, Configuration, Configuration];
  const configurations = new ConfigurationHistory(LOG_START, one);
  expect(configurations).toMatchObject({ current: one, previous: one, currentIndex: 0 });
  const entries = [two, three].map((configuration, i): Entry => ({
    index: logIndex(i + 1),
    term: toTerm(1),
    kind: 'configuration',
    data: encodeConfiguration(configuration),
  }));
  configurations.onAppended(entries);
  expect(configurations).toMatchObject({ current: three, previous: two, currentIndex: 2 });
  configurations.onTruncated(logIndex(2));
  expect(configurations).toMatchObject({ current: two, previous: one, currentIndex: 1 });
});

test('a configuration with a single outgoing voter is joint (§6)', () => {
  const configuration = makeConfiguration([nodeId('n1')], { outgoing: [nodeId('n2')] });
  expect(isJoint(configuration)).toBe(true);
  expect(members(configuration)).toEqual(['n1', 'n2']);
});

test('the empty configuration can be encoded, and trailing bytes are rejected', () => {
  const bytes = encodeConfiguration(NO_CONFIGURATION);
  expect(decodeConfiguration(bytes)).toEqual(NO_CONFIGURATION);
  expect(() => decodeConfiguration(Uint8Array.of(...bytes, 0))).toThrow(DecodeError);
});
