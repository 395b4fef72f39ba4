import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, test } from 'vitest';
import { makeRandom } from '../../lib/prng.ts';
import { PAPER_RULES } from '../core/rules.ts';
import { type RaftCoreInput, logIndex, nodeId, toTerm } from '../core/types.ts';
import { ProposalBatcher } from './batch-delay.ts';
import { EntryTimestampClock } from './log-clock.ts';
import { PendingRequests, TIMEOUT_MESSAGE } from './pending.ts';
import type { StoreResponse, Request } from './requests.ts';

const [n2, n3] = [nodeId('n2'), nodeId('n3')];
const READ: Request = { type: 'read', key: 'k', consistency: 'linearizable' };
const DELETE: Request = { type: 'command', command: { type: 'delete', key: 'k' } };

/** Returns pending requests with a timeout of 100 ns, and their responses. */
function pending() {
  const answers: [string, StoreResponse][] = [];
  const requests = new PendingRequests({
    rules: PAPER_RULES,
    requestTimeoutNs: 100,
    changeTimeoutNs: 1000,
    random: makeRandom('pending'),
    ok: () => ({ type: 'unknown', error: 'nothing is applied here' }),
  });
  const add = (name: string, request: Request, nowNs: number, to?: typeof n2): number =>
    requests.add(request, nowNs, (answer) => answers.push([name, answer]), to);
  return { answers, requests, add };
}

test('a timeout rejects reads and held requests, and gives other writes an unknown outcome', () => {
  const { answers, requests, add } = pending();
  expect(requests.deadlineNs).toBe(Infinity);
  add('read', READ, 0);
  add('write', DELETE, 0);
  requests.holdForLeader(add('held', DELETE, 0));
  add('later', DELETE, 1);
  expect(requests.deadlineNs).toBe(100);
  requests.expireOverdue(99);
  expect(answers).toEqual([]);
  requests.expireOverdue(100);
  expect(answers.splice(0)).toEqual([
    ['read', { type: 'refused', error: TIMEOUT_MESSAGE }],
    ['write', { type: 'unknown', error: TIMEOUT_MESSAGE }],
    ['held', { type: 'refused', error: TIMEOUT_MESSAGE }],
  ]);
  expect(requests).toMatchObject({ deadlineNs: 101, size: 1, hasHeldRequests: false });
});

test('a request gets one response, and a forwarded one only from its target', () => {
  const { answers, requests, add } = pending();
  const first = add('first', DELETE, 0, n2);
  const second = add('second', DELETE, 10, n2);
  const answer: StoreResponse = { type: 'unknown', error: 'who knows' };
  requests.respondFromPeer(n3, second, answer);
  expect(answers).toEqual([]);
  requests.respondFromPeer(n2, second, answer);
  requests.respondFromPeer(n2, second, answer);
  requests.respond(second, answer);
  expect(answers).toEqual([['second', answer]]);
  expect(requests).toMatchObject({ size: 1, deadlineNs: 100 });
  expect([requests.get(first), requests.get(second)]).toEqual([DELETE, undefined]);
});

test('held requests are released in arrival order and bound to the new leader', () => {
  const { answers, requests, add } = pending();
  const [one, two, three] = [add('1', READ, 0), add('2', DELETE, 0), add('3', READ, 0)];
  expect(requests.hasHeldRequests).toBe(false);
  requests.holdForLeader(three);
  requests.holdForLeader(one);
  requests.holdForLeader(one);
  requests.holdForLeader(one + 99);
  expect(requests.hasHeldRequests).toBe(true);
  expect(requests.releaseHeld(n3)).toEqual([
    { id: one, request: READ },
    { id: three, request: READ },
  ]);
  expect(requests.hasHeldRequests).toBe(false);
  expect(requests.releaseHeld(n3)).toEqual([]);
  const answer: StoreResponse = { type: 'refused', error: 'no' };
  requests.respondFromPeer(n3, two, answer);
  requests.respondFromPeer(n3, three, answer);
  expect(answers).toEqual([['3', answer]]);
  requests.holdForLeader(two);
  requests.holdForLeader(one);
  requests.respond(two, answer);
  expect(requests.hasHeldRequests, 'one request is still held').toBe(true);
  requests.respond(one, answer);
  expect(requests.hasHeldRequests).toBe(false);
});

test('a request has an unknown outcome when the re-elected node appends another at its index', () => {
  const { answers, requests, add } = pending();
  const [first, second] = [add('first', DELETE, 0), add('second', DELETE, 0)];
  requests.trackProposalEntry({ id: first, index: logIndex(5), term: toTerm(2) });
  requests.trackProposalEntry({ id: second, index: logIndex(5), term: toTerm(4) });
  expect(answers).toMatchObject([['first', { type: 'unknown' }]]);
});

test('a request resolved by an entry or a snapshot can be garbage collected', async () => {
  const { answers, requests, add } = pending();
  const awaited = [1, 2].map((index) => {
    const one = { id: add(`${index}`, DELETE, 0), index: logIndex(index), term: toTerm(1) };
    requests.trackProposalEntry(one);
    return new WeakRef(one);
  });
  const entry = {
    index: logIndex(2),
    term: toTerm(2),
    kind: 'noop',
    data: new Uint8Array(0),
  } as const;
  requests.onSnapshotInstalled({ index: logIndex(1), term: toTerm(2) });
  requests.onEntryApplied(entry, undefined);
  expect(answers).toMatchObject([
    ['1', { type: 'unknown' }],
    ['2', { type: 'refused' }],
  ]);
  // A WeakRef target stays alive until the end of the current turn.
  await new Promise(setImmediate);
  setFlagsFromString('--expose-gc');
  runInNewContext('gc')();
  expect(awaited.map((one) => one.deref())).toEqual([undefined, undefined]);
});

test('delayed proposals are released together when the first one is due', () => {
  const [a, b] = [1, 2].map((id): RaftCoreInput => ({
    type: 'propose',
    id,
    data: new Uint8Array(0),
  }));
  expect([new ProposalBatcher(0).isEnabled, new ProposalBatcher(1).isEnabled]).toEqual([
    false,
    true,
  ]);
  const delay = new ProposalBatcher(10);
  expect(delay.dueNs).toBe(Infinity);
  delay.add(a as RaftCoreInput, 5);
  delay.add(b as RaftCoreInput, 9);
  expect(delay).toMatchObject({ dueNs: 15, length: 2 });
  expect(delay.takeDue(14)).toEqual([]);
  expect(delay.takeDue(15)).toEqual([a, b]);
  expect(delay).toMatchObject({ dueNs: Infinity, length: 0 });
});

test('log time continues from the latest applied timestamp and never decreases', () => {
  const ms = 1_000_000;
  const clock = new EntryTimestampClock(5 * ms);
  expect(clock.readMs(8 * ms - 1)).toBe(2);
  clock.advanceToEntryTime(100, 8 * ms);
  expect(clock.readMs(10 * ms)).toBe(102);
  clock.advanceToEntryTime(101, 10 * ms);
  expect(clock.readMs(10 * ms), 'an earlier timestamp is ignored').toBe(102);
  expect(clock.readMs(0)).toBe(100);
});
