import fc from 'fast-check';
import { expect, test } from 'vitest';
import { decodeConfiguration, encodeConfiguration } from './configuration-codec.ts';
import { ConfigurationHistory } from './configurations.ts';
import {
  allVoters,
  hasQuorum,
  isVoter,
  makeConfiguration,
  members,
  highestReachedByQuorum,
} from './configuration.ts';
import { type Entry, logIndex, nodeId, toTerm, type Configuration } from './types.ts';

const NAMES = ['a', 'b', 'c', 'd', 'e', 'f', 'g'].map((name) => nodeId(name));
const someNodes = (minLength: number) => fc.subarray(NAMES, { minLength });

const configuration: fc.Arbitrary<Configuration> = fc
  .record({ voters: someNodes(1), outgoing: someNodes(0), rest: someNodes(0) })
  .map(({ voters, outgoing, rest }) =>
    makeConfiguration(voters, {
      outgoing,
      learners: rest.filter((node) => !voters.includes(node) && !outgoing.includes(node)),
      addresses: new Map(voters.map((node) => [node, `127.0.0.1:${node.length}`])),
    }),
  );

test('a joint quorum requires separate majorities of the old and the new voters (§6)', () => {
  fc.assert(
    fc.property(configuration, someNodes(0), (joint, agreeing) => {
      const agrees = (node: string): boolean => agreeing.some((other) => other === node);
      const half = (voters: readonly string[]): boolean =>
        voters.length === 0 || voters.filter(agrees).length > voters.length / 2;
      expect(hasQuorum(joint, agrees)).toBe(half(joint.voters) && half(joint.outgoing));
    }),
  );
});

test('highestReachedByQuorum returns the greatest value that a quorum has reached (§5.3, §6)', () => {
  const values = fc.array(fc.nat({ max: 9 }), { minLength: NAMES.length, maxLength: NAMES.length });
  fc.assert(
    fc.property(configuration, values, (joint, reached) => {
      const of = (node: string): number => reached[NAMES.findIndex((name) => name === node)] ?? -1;
      const found = highestReachedByQuorum(joint, of);
      expect(hasQuorum(joint, (node) => of(node) >= found)).toBe(true);
      expect(hasQuorum(joint, (node) => of(node) > found)).toBe(false);
    }),
  );
});

test('a joint quorum intersects every quorum of the old or the new configuration (§6)', () => {
  fc.assert(
    fc.property(configuration, someNodes(0), someNodes(0), (joint, one, other) => {
      fc.pre(joint.outgoing.length > 0 && hasQuorum(joint, (node) => one.includes(node)));
      const halves = [joint.voters, joint.outgoing].map((half) => makeConfiguration(half));
      const shared = one.some((node) => other.includes(node));
      const inHalf = halves.some((half) => hasQuorum(half, (node) => other.includes(node)));
      expect(shared || !inHalf).toBe(true);
    }),
  );
});

test('a joint configuration with identical halves has the same quorums as the simple configuration', () => {
  fc.assert(
    fc.property(someNodes(1), someNodes(0), (voters, agreeing) => {
      const agrees = (node: string): boolean => agreeing.some((other) => other === node);
      const joint = makeConfiguration(voters, { outgoing: voters });
      expect(hasQuorum(joint, agrees)).toBe(hasQuorum(makeConfiguration(voters), agrees));
    }),
  );
});

test('members lists the voters of both halves and then the learners, without duplicates', () => {
  fc.assert(
    fc.property(configuration, (joint) => {
      const all = members(joint);
      expect(new Set(all).size).toBe(all.length);
      expect(allVoters(joint).every((node) => isVoter(joint, node))).toBe(true);
      expect(all.slice(allVoters(joint).length)).toEqual(joint.learners);
    }),
  );
});

test('an empty configuration never has a quorum', () => {
  const none: Configuration = { voters: [], outgoing: [], learners: [], addresses: new Map() };
  expect(hasQuorum(none, () => true)).toBe(false);
  expect(highestReachedByQuorum(none, () => 1)).toBe(-Infinity);
});

test('a configuration round-trips through its encoding, and truncated bytes are rejected', () => {
  fc.assert(
    fc.property(configuration, fc.nat(), (what, cut) => {
      const bytes = encodeConfiguration(what);
      expect(decodeConfiguration(bytes)).toEqual(what);
      expect(() => decodeConfiguration(bytes.slice(0, cut % bytes.length))).toThrow();
    }),
  );
});

test('a configuration takes effect when its entry is appended, and is undone by truncation (§6)', () => {
  const simple = (...voters: string[]): Configuration => makeConfiguration(voters.map(nodeId));
  const entry = (index: number, what: Configuration): Entry => ({
    index: logIndex(index),
    term: toTerm(1),
    kind: 'configuration',
    data: encodeConfiguration(what),
  });
  const along = new ConfigurationHistory({ index: logIndex(0), term: toTerm(0) }, simple('a'));
  along.onAppended([entry(3, simple('a', 'b')), entry(7, simple('a', 'b', 'c'))]);
  expect(along.current).toEqual(simple('a', 'b', 'c'));
  expect(along.at(logIndex(6))).toEqual(simple('a', 'b'));
  along.onTruncated(logIndex(5));
  expect(along.current).toEqual(simple('a', 'b'));
  along.onCompacted({ index: logIndex(4), term: toTerm(1) });
  along.onTruncated(logIndex(5));
  expect(along.current, 'the configuration is now part of the snapshot').toEqual(simple('a', 'b'));
  expect(along.at(logIndex(4))).toEqual(simple('a', 'b'));
});
