import { expect, test } from 'vitest';
import { defined } from '../../lib/assert.ts';
import { makeRandom } from '../../lib/prng.ts';
import { makeConfiguration } from '../core/configuration.ts';
import { encodeConfiguration } from '../core/configuration-codec.ts';
import { PAPER_RULES } from '../core/rules.ts';
import { type Entry, logIndex, nodeId, toTerm, type Configuration } from '../core/types.ts';
import type { MembershipChangeResponse } from './membership.ts';
import { PendingRequests } from './pending.ts';
import type { Request } from './requests.ts';
import { TestDriverCluster } from './testing/drivers.ts';

const MS = 1_000_000;
const [n1, n2] = [nodeId('n1'), nodeId('n2')];
const C_NEW = makeConfiguration([n1, n2]);
const C_OLD_NEW = makeConfiguration([n1, n2], { outgoing: [n1] });

function makeFixture() {
  const answers: MembershipChangeResponse[] = [];
  const pending = new PendingRequests({
    rules: PAPER_RULES,
    requestTimeoutNs: 10,
    changeTimeoutNs: 100,
    random: makeRandom('changes'),
    ok: () => ({ type: 'unknown', error: 'no command is applied here' }),
  });
  const done = (answer: MembershipChangeResponse): void => void answers.push(answer);
  /** Registers a change whose deciding entry was appended at `index`. */
  const appended = (index: number): void => {
    pending.trackChangeEntry({
      id: pending.addMembershipChange(0, done),
      index: logIndex(index),
      term: toTerm(2),
    });
  };
  return { answers, pending, done, appended };
}

function committed(index: number, what?: Configuration, at = 2): Entry {
  const [kind, data] =
    what === undefined
      ? (['noop', new Uint8Array(0)] as const)
      : (['configuration', encodeConfiguration(what)] as const);
  return { index: logIndex(index), term: toTerm(at), kind, data };
}

test('a membership change succeeds when C_new is committed, by any leader (§6)', () => {
  const { answers, pending, appended } = makeFixture();
  appended(5);
  pending.onEntryApplied(committed(4, C_NEW), undefined);
  pending.onEntryApplied(committed(5, C_OLD_NEW), undefined);
  pending.onEntryApplied(committed(6, undefined, 3), undefined);
  expect(answers).toEqual([]);
  pending.onEntryApplied(committed(7, C_NEW, 3), undefined);
  pending.onEntryApplied(committed(8, C_NEW, 3), undefined);
  expect(answers).toEqual([{ type: 'ok', index: 7 }]);
});

test('a membership change that keeps the voters succeeds with its single entry (§6)', () => {
  const { answers, pending, appended } = makeFixture();
  appended(5);
  pending.onEntryApplied(committed(5, C_NEW), undefined);
  expect(answers).toEqual([{ type: 'ok', index: 5 }]);
});

test('a membership change is rejected when another entry is committed at its index (§5.3, §6)', () => {
  const { answers, pending, appended } = makeFixture();
  appended(5);
  pending.onEntryApplied(committed(5, C_NEW, 3), undefined);
  expect(answers).toMatchObject([{ type: 'refused' }]);
  expect(pending.deadlineNs).toBe(Infinity);
});

test('a membership change has an unknown outcome when a snapshot covers its entry or C_new (§7)', () => {
  for (const isDecided of [false, true]) {
    const { answers, pending, appended } = makeFixture();
    appended(5);
    if (isDecided) pending.onEntryApplied(committed(5, C_OLD_NEW), undefined);
    pending.onSnapshotInstalled({ index: logIndex(7), term: toTerm(3) });
    expect(answers).toMatchObject([{ type: 'unknown' }]);
    pending.onEntryApplied(committed(8, C_NEW, 3), undefined);
    expect(answers).toHaveLength(1);
  }
});

test('a membership change has an unknown outcome when the re-elected node appends another at its index', () => {
  const { answers, pending, appended } = makeFixture();
  appended(5);
  appended(5);
  expect(answers).toMatchObject([{ type: 'unknown' }]);
  pending.onEntryApplied(committed(5, C_NEW), undefined);
  expect(answers).toMatchObject([{ type: 'unknown' }, { type: 'ok' }]);
});

test('a forwarded membership change accepts a response only from its target, and times out as unknown', () => {
  const { answers, pending, done } = makeFixture();
  expect(pending.deadlineNs).toBe(Infinity);
  const [first, second] = [
    pending.addMembershipChange(0, done, n2),
    pending.addMembershipChange(10, done, n2),
  ];
  expect(second).not.toBe(first);
  expect(pending).toMatchObject({ deadlineNs: 100, size: 2 });
  const answer: MembershipChangeResponse = { type: 'ok', index: 3 };
  pending.respondToChangeFromPeer(n1, second, answer);
  expect(answers).toEqual([]);
  pending.respondToChangeFromPeer(n2, second, answer);
  pending.expireOverdue(99);
  expect(answers.splice(0)).toEqual([answer]);
  pending.expireOverdue(100);
  expect(answers).toMatchObject([{ type: 'unknown' }]);
});

test('a membership change that commits after its timeout gets no second response', () => {
  const { answers, pending, appended } = makeFixture();
  appended(5);
  pending.expireOverdue(100);
  expect(answers).toMatchObject([{ type: 'unknown' }]);
  pending.onEntryApplied(committed(5, C_NEW), undefined);
  expect(answers).toHaveLength(1);
});

test('a deposed leader that catches up by snapshot does not mistake a later change for its own (§6, §7)', async () => {
  const cluster = new TestDriverCluster(3, 'always', { snapshots: { threshold: 10, trailing: 0 } });
  await cluster.startAll();
  const old = await cluster.runUntilElected();
  const [other1 = old, other2 = old] = cluster.ids.filter((id) => id !== old);
  const leads = (): boolean =>
    [other1, other2].some((id) => cluster.driver(id).status().role === 'leader');
  // The leader is isolated after it appends C_old,new and before any follower has that entry.
  let isCut = false;
  let isOver = false;
  cluster.isOpen = (from, to) => {
    isCut ||= cluster.driver(old).configuration.outgoing.length > 0;
    return isOver || !isCut || (from !== old && to !== old);
  };
  const first: MembershipChangeResponse[] = [];
  const requested = { voters: [old, other1], addresses: new Map() };
  cluster.driver(old).changeMembers(requested, (answer) => void first.push(answer));
  await cluster.runUntil(() => leads() && cluster.driver(old).status().role !== 'leader');
  const leader = defined(cluster.leader, 'another node must be the leader');
  const put: Request = { type: 'command', command: { type: 'put', key: 'k', value: 'v' } };
  for (let i = 0; i < 30; i++) {
    expect(await cluster.request(leader, put)).toMatchObject({ type: 'ok' });
    await cluster.advanceClock(5 * MS);
  }
  isOver = true;
  await cluster.runUntil(() => cluster.driver(old).status().snapshot.installed === 1);
  // The new leader makes a different change.
  const second: MembershipChangeResponse[] = [];
  const made = { voters: [old, other2], addresses: new Map() };
  cluster.driver(leader).changeMembers(made, (answer) => void second.push(answer));
  await cluster.runUntil(() => second.length > 0);
  await cluster.advanceClock(500 * MS);
  expect(second).toMatchObject([{ type: 'ok' }]);
  expect(cluster.driver(old).configuration.voters).toEqual([old, other2]);
  expect(first).toMatchObject([{ type: 'unknown' }]);
});
