import { expect, test } from 'vitest';
import type { Invocation } from '../../contracts/client.ts';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import type { Call } from './calls.ts';
import { type AttemptOutcome, SessionClient, type SessionAndSequence } from './session-client.ts';

const WRITE: Invocation = { f: 'write', key: 'k', value: 5 };
const READ: Invocation = { f: 'read', key: 'k', value: null };
const done = (value: number | null = null, applied = true): AttemptOutcome => ({
  type: 'ok',
  value,
  applied,
  served: {},
});
const LOST: AttemptOutcome = { type: 'unknown', error: 'lost' };
const NO_LEADER: AttemptOutcome = { type: 'refused', error: 'no leader' };
const SESSION_EXPIRED: AttemptOutcome = {
  type: 'refused',
  error: 'the session is over',
  reason: 'session',
};

/** Returns a client whose attempts have the given outcomes in order and take 200 ms each. */
function makeClient(...ends: readonly AttemptOutcome[]) {
  let nowNs = 0;
  const left = [...ends];
  const sent: { call: Call; stamp: SessionAndSequence | undefined; deadlineNs: number }[] = [];
  const client = new SessionClient({
    model: 'cas-register',
    toCall: ({ f, key = '' }) =>
      f === 'read'
        ? { type: 'read', of: 'value', key }
        : { type: 'command', command: { type: 'put', key, value: '5' } },
    attempt: async (call, stamp, deadlineNs) => {
      sent.push({ call, stamp, deadlineNs });
      nowNs += 200 * MILLISECOND;
      return left.shift() ?? LOST;
    },
    clock: {
      now: () => nowNs,
      sleep: async (ns) => void (nowNs += ns),
    },
    close: async () => {},
  });
  const stamps = (): unknown => sent.map(({ stamp }) => stamp && [stamp.id, stamp.sequence]);
  return { client, sent, stamps };
}

test('the client opens one session and gives each write the next sequence number', async () => {
  const { client, stamps } = makeClient(done(7), done(), done(), done());
  for (let i = 0; i < 3; i++)
    expect(await client.invoke(WRITE, SECOND)).toMatchObject({ type: 'ok' });
  expect(stamps()).toEqual([undefined, [7, 0], [7, 1], [7, 2]]);
});

test('an unanswered write is retried with the same sequence number until a response arrives', async () => {
  const { client, stamps } = makeClient(done(7), LOST, NO_LEADER, LOST, done(null, false), done());
  const cas: Invocation = { f: 'cas', key: 'k', value: [1, 2] };
  expect(await client.invoke(cas, 5 * SECOND)).toMatchObject({ type: 'ok', applied: false });
  await client.invoke(WRITE, SECOND);
  expect(stamps()).toEqual([undefined, [7, 0], [7, 0], [7, 0], [7, 0], [7, 1]]);
});

test('a rejected write is fail on the first attempt, but info after a lost attempt', async () => {
  expect(await makeClient(done(7), NO_LEADER).client.invoke(WRITE, SECOND)).toEqual({
    type: 'fail',
    error: 'no leader',
  });
  const late = makeClient(done(7), LOST, NO_LEADER, NO_LEADER, NO_LEADER, NO_LEADER, NO_LEADER);
  expect(await late.client.invoke(WRITE, SECOND)).toEqual({ type: 'info', error: 'lost' });
});

test('an expired session makes a write fail, or info after a lost attempt, and a new session is opened', async () => {
  const first = makeClient(done(7), SESSION_EXPIRED, done(8), done());
  expect(await first.client.invoke(WRITE, SECOND)).toMatchObject({ type: 'fail' });
  expect(await first.client.invoke(WRITE, SECOND)).toMatchObject({ type: 'ok' });
  expect(first.stamps()).toEqual([undefined, [7, 0], undefined, [8, 1]]);
  const second = makeClient(done(7), LOST, SESSION_EXPIRED);
  expect(await second.client.invoke(WRITE, 5 * SECOND)).toMatchObject({ type: 'info' });
});

test('a write fails without being sent if no session can be opened', async () => {
  const { client, stamps } = makeClient(LOST, LOST, LOST, LOST, LOST, LOST);
  expect(await client.invoke(WRITE, SECOND)).toMatchObject({ type: 'fail' });
  expect(new Set(stamps() as unknown[])).toEqual(new Set([undefined]));
});

test('a read is sent once, without a session, with the full deadline', async () => {
  const { client, sent } = makeClient(LOST);
  expect(await client.invoke(READ, SECOND)).toMatchObject({ type: 'info' });
  expect(sent).toMatchObject([{ stamp: undefined, deadlineNs: SECOND }]);
});

test('no attempt runs past the deadline of its operation', async () => {
  const { client, sent } = makeClient(done(7));
  await client.invoke(WRITE, SECOND);
  let beganNs = 0;
  for (const { deadlineNs } of sent) {
    expect(beganNs + deadlineNs).toBeLessThanOrEqual(SECOND);
    expect(deadlineNs).toBeGreaterThan(0);
    beganNs += 200 * MILLISECOND;
  }
  expect(sent.length).toBeGreaterThan(3);
});
