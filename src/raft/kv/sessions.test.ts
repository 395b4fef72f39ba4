import { expect, test } from 'vitest';
import type { Command } from './commands.ts';
import { TTL_MS_MAX, RESPONSE_CACHE_LIMITS } from './limits.ts';
import type { CommandResult } from './result.ts';
import { encodeTimestampedCommand } from './stamped-command.ts';
import { type ApplyOutcome, StateMachine } from './state-machine.ts';

const INCR: Command = { type: 'incr', key: 'n', by: 1 };
const SESSION_REJECTION = { type: 'refused', reason: 'session' };

/** Applies entries one by one at a log time that the test sets. */
class Log {
  readonly machine = new StateMachine();
  timeMs = 0;
  #index = 0;

  apply(
    command: Command,
    session?: { readonly id: number; readonly sequence: number; readonly acknowledged?: number },
  ): ApplyOutcome {
    this.#index += 1;
    const { acknowledged = 0, ...client } = session ?? {};
    const data = encodeTimestampedCommand({ timeMs: this.timeMs, acknowledged, command });
    const entry = { index: this.#index, data };
    const { id, sequence } = { id: undefined, sequence: undefined, ...client };
    if (id === undefined || sequence === undefined) return this.machine.apply(entry);
    return this.machine.apply({ ...entry, client: { id, sequence } });
  }

  open(expiryMs: number = 1000): number {
    const { result } = this.apply({ type: 'open-session', expiryMs });
    return result.type === 'done' ? Number(result.value) : NaN;
  }
}

function done(value: number): CommandResult {
  return { type: 'done', applied: true, value };
}

test('a session id is the log index of the entry that opened the session (thesis §6.3)', () => {
  const log = new Log();
  expect(log.open()).toBe(1);
  expect(log.open()).toBe(2);
});

test('a retried sequence number takes effect once and returns the original response (thesis §6.3)', () => {
  const log = new Log();
  const id = log.open();
  expect(log.apply(INCR, { id, sequence: 1 })).toMatchObject({ result: done(1) });
  expect(log.apply(INCR, { id, sequence: 2 })).toMatchObject({ result: done(2) });
  for (let again = 0; again < 3; again++) {
    expect(log.apply(INCR, { id, sequence: 1 })).toMatchObject({
      result: done(1),
      isRepeated: true,
    });
  }
  expect(log.machine.read('n')).toBe('2');
  expect(log.apply(INCR).result, 'a command without a session is not deduplicated').toEqual(
    done(3),
  );
});

test('a retry of a rejected write is rejected again, even if it could now succeed (thesis §6.3)', () => {
  const log = new Log();
  const id = log.open();
  log.apply({ type: 'put', key: 'n', value: 'x' });
  expect(log.apply(INCR, { id, sequence: 1 }).result).toMatchObject({ reason: 'conflict' });
  log.apply({ type: 'delete', key: 'n' });
  expect(log.apply(INCR, { id, sequence: 1 }).result).toMatchObject({ reason: 'conflict' });
  expect(log.machine.read('n')).toBeNull();
});

test('a session accepts sequence numbers in any order', () => {
  const log = new Log();
  const id = log.open();
  for (const [i, sequence] of [5, 2, 9, 3].entries()) {
    expect(log.apply(INCR, { id, sequence }).result).toEqual(done(i + 1));
  }
  expect(log.apply(INCR, { id, sequence: 2 }).result).toEqual(done(2));
});

test('each session has its own sequence numbers', () => {
  const log = new Log();
  const [a, b] = [log.open(), log.open()];
  expect(log.apply(INCR, { id: a, sequence: 1 }).result).toEqual(done(1));
  expect(log.apply(INCR, { id: b, sequence: 1 }).result).toEqual(done(2));
});

test('a session discards acknowledged responses and rejects their sequence numbers', () => {
  const log = new Log();
  const id = log.open();
  for (const sequence of [1, 2, 3]) log.apply(INCR, { id, sequence });
  log.apply(INCR, { id, sequence: 4, acknowledged: 3 });
  expect(log.apply(INCR, { id, sequence: 3 })).toMatchObject({ isRepeated: true });
  for (const sequence of [1, 2]) {
    expect(log.apply(INCR, { id, sequence }).result).toMatchObject(SESSION_REJECTION);
  }
  expect(log.machine.read('n')).toBe('4');
});

test('a session without acknowledgements caches only its newest responses', () => {
  const log = new Log();
  const id = log.open();
  const { count } = RESPONSE_CACHE_LIMITS;
  for (let sequence = 0; sequence <= count; sequence++) log.apply(INCR, { id, sequence });
  expect(log.apply(INCR, { id, sequence: 0 }).result).toMatchObject(SESSION_REJECTION);
  expect(log.apply(INCR, { id, sequence: 1 }).result).toEqual(done(2));
  expect(log.machine.read('n')).toBe(String(count + 1));
});

test('a session evicts cached responses by size but always keeps the newest', () => {
  const log = new Log();
  const id = log.open();
  const value = 'x'.repeat(RESPONSE_CACHE_LIMITS.units * 0.7);
  for (const key of ['a', 'b']) log.apply({ type: 'enqueue', key, element: value });
  log.apply({ type: 'dequeue', key: 'a' }, { id, sequence: 1 });
  expect(log.apply({ type: 'dequeue', key: 'a' }, { id, sequence: 1 }).isRepeated).toBe(true);
  log.apply({ type: 'dequeue', key: 'b' }, { id, sequence: 2 });
  expect(log.apply(INCR, { id, sequence: 1 }).result).toMatchObject(SESSION_REJECTION);
  expect(log.apply(INCR, { id, sequence: 2 }).isRepeated).toBe(true);
});

test('a write in an expired session is rejected instead of being applied again (thesis §6.3)', () => {
  const log = new Log();
  const id = log.open(1000);
  log.apply(INCR, { id, sequence: 1 });
  log.timeMs = 999;
  expect(log.apply(INCR, { id, sequence: 2 }).result, 'a write refreshes the session').toEqual(
    done(2),
  );
  log.timeMs = 1998;
  expect(log.apply(INCR, { id, sequence: 1 }).isRepeated, 'a retry refreshes the session too').toBe(
    true,
  );
  log.timeMs = 2998;
  for (const sequence of [1, 2, 3]) {
    expect(log.apply(INCR, { id, sequence }).result).toMatchObject(SESSION_REJECTION);
  }
  expect(
    log.apply(INCR, { id: 777, sequence: 1 }).result,
    'the session never existed',
  ).toMatchObject(SESSION_REJECTION);
  expect(log.machine.read('n')).toBe('2');
});

test('a keep-alive extends a session, and closing ends it', () => {
  const log = new Log();
  const id = log.open(1000);
  log.timeMs = 900;
  expect(log.apply({ type: 'keep-session', id }).result).toMatchObject({ applied: true });
  log.timeMs = 1800;
  expect(log.apply(INCR, { id, sequence: 1 }).result).toEqual(done(1));
  expect(log.apply({ type: 'close-session', id }).result).toMatchObject({ applied: true });
  expect(log.apply(INCR, { id, sequence: 1 }).result).toMatchObject(SESSION_REJECTION);
  for (const type of ['keep-session', 'close-session'] as const) {
    expect(log.apply({ type, id }).result).toMatchObject({ applied: false });
  }
});

test('an entry with an earlier timestamp does not move log time backwards', () => {
  const log = new Log();
  const id = log.open(1000);
  log.timeMs = 5000;
  log.apply(INCR);
  log.timeMs = 10;
  expect(log.machine.timeMs).toBe(5000);
  expect(log.apply(INCR, { id, sequence: 1 }).result).toMatchObject(SESSION_REJECTION);
});

test('sessions and snapshots still work at the largest possible log time', () => {
  const log = new Log();
  log.timeMs = Number.MAX_SAFE_INTEGER;
  const id = log.open(TTL_MS_MAX);
  expect(log.apply({ type: 'keep-session', id }).result).toMatchObject({ type: 'done' });
  using frozen = log.machine.freeze();
  const restoring = StateMachine.createRestorer();
  for (let chunk = frozen.next(10); chunk !== undefined; chunk = frozen.next(10)) {
    restoring.push(chunk);
  }
  expect(restoring.finish().timeMs).toBe(Number.MAX_SAFE_INTEGER);
});

test('expired sessions and their responses are garbage-collected a few per command', () => {
  const log = new Log();
  const ids = Array.from({ length: 10 }, () => log.open(100));
  for (const id of ids) for (let s = 0; s < 5; s++) log.apply(INCR, { id, sequence: s });
  log.timeMs = 100;
  const expired: number[] = [];
  while (log.machine.size > 1) expired.push(log.apply(INCR).expired.sessions);
  expect(expired).toEqual([4, 4, 2]);
  const bytes = ((): number => {
    using frozen = log.machine.freeze();
    return frozen.next(1_000_000)?.length ?? 0;
  })();
  expect(bytes, 'only one value remains in the state').toBeLessThan(50);
});
