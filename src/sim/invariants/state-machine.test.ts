import { expect, test } from 'vitest';
import { nodeId } from '../../raft/core/types.ts';
import type { StoreResponse } from '../../raft/driver/requests.ts';
import type { Command } from '../../raft/kv/commands.ts';
import type { CommandResult } from '../../raft/kv/result.ts';
import { encodeTimestampedCommand } from '../../raft/kv/stamped-command.ts';
import { makeStateMachineInvariants } from './state-machine.ts';
import { commandEntry } from './testing/scripted-cluster.ts';

const [n1, n2] = [nodeId('n1'), nodeId('n2')];
const PUT: Command = { type: 'put', key: 'k', value: 'v' };
const acquire = (ttlMs: number): Command => ({ type: 'acquire', key: 'k', owner: '', ttlMs });

/** Feeds scripted applies and responses to the invariants and collects the violated ones. */
class ScriptedStateMachines {
  readonly broken: string[] = [];
  readonly invariants = makeStateMachineInvariants((invariant) => this.broken.push(invariant));
  #requests = 0;

  apply(
    node: typeof n1,
    index: number,
    {
      value = null,
      command = PUT,
      timeMs = 0,
      sequence,
      isRepeated = false,
    }: {
      readonly value?: number | null;
      readonly command?: Command;
      readonly timeMs?: number;
      readonly sequence?: number;
      readonly isRepeated?: boolean;
    } = {},
  ): this {
    const result: CommandResult = { type: 'done', applied: true, value };
    const data = encodeTimestampedCommand({ timeMs, acknowledged: 0, command });
    const client = sequence === undefined ? {} : { client: { id: 1, sequence } };
    const applied = { result, isRepeated, expired: { sessions: 0, locks: 0 } };
    this.invariants.onEntryApplied(node, { ...commandEntry(index, 1), data, ...client }, applied);
    return this;
  }

  answer(node: typeof n1, sequence: number, answer: StoreResponse): this {
    const session = { id: 1, sequence, acknowledged: 0 };
    this.#requests += 1;
    this.invariants.onClientRequest(node, this.#requests, {
      type: 'command',
      command: PUT,
      session,
    });
    this.invariants.onClientResponse(node, this.#requests, answer);
    return this;
  }
}

function ok(value: number | null): StoreResponse {
  return { type: 'ok', value, applied: true, servedBy: n1, term: 1, appliedIndex: 9 };
}

test('an entry with a different result on another node violates applied-alike', () => {
  expect(new ScriptedStateMachines().apply(n1, 1).apply(n2, 1).broken).toEqual([]);
  expect(new ScriptedStateMachines().apply(n1, 1).apply(n2, 1, { value: 7 }).broken).toEqual([
    'applied-alike',
  ]);
  const machines = new ScriptedStateMachines().apply(n1, 1, { sequence: 1 });
  expect(machines.apply(n2, 1, { sequence: 1, isRepeated: true }).broken).toEqual([
    'applied-alike',
  ]);
});

test('a session write that takes effect twice violates session-once (thesis §6.3)', () => {
  const machines = new ScriptedStateMachines()
    .apply(n1, 1, { sequence: 1 })
    .apply(n1, 2, { sequence: 2 });
  machines.apply(n1, 3, { sequence: 1, isRepeated: true }).apply(n2, 1, { sequence: 1 });
  expect(machines.broken).toEqual([]);
  expect(machines.apply(n1, 4, { sequence: 2 }).broken).toEqual(['session-once']);
});

test('a duplicate with a different result or without an original violates session-once (thesis §6.3)', () => {
  const another = new ScriptedStateMachines().apply(n1, 1, { sequence: 1 });
  another.apply(n1, 2, { sequence: 1, isRepeated: true, value: 7 });
  expect(another.broken).toEqual(['session-once']);
  const none = new ScriptedStateMachines().apply(n1, 1, { sequence: 1, isRepeated: true });
  expect(none.broken).toEqual(['session-once']);
});

test('a retry whose response differs from the first violates session-once, unless it is a rejection (thesis §6.3)', () => {
  const machines = new ScriptedStateMachines().apply(n1, 1, { sequence: 1, value: 7 });
  machines.answer(n1, 1, ok(7)).answer(n2, 1, ok(7));
  machines.answer(n1, 1, { type: 'unknown', error: 'no answer' });
  machines.answer(n1, 1, { type: 'refused', error: 'no leader' });
  machines.answer(n1, 1, { type: 'refused', error: 'over', reason: 'session' });
  expect(machines.broken).toEqual([]);
  expect(machines.answer(n2, 1, ok(8)).broken).toEqual(['session-once']);
  expect(new ScriptedStateMachines().answer(n1, 5, ok(null)).broken).toEqual(['session-once']);
});

test('granting a lock before its TTL has passed in log time violates lock-fenced', () => {
  const machines = new ScriptedStateMachines().apply(n1, 1, { command: acquire(10), value: 1 });
  machines.apply(n1, 2, { command: acquire(10), value: 2, timeMs: 10 });
  expect(machines.broken).toEqual([]);
  machines.apply(n1, 3, { command: acquire(10), value: 3, timeMs: 15 });
  expect(machines.broken).toEqual(['lock-fenced']);
});

test('a token that is not greater than all earlier tokens of any lock violates lock-fenced', () => {
  const machines = new ScriptedStateMachines().apply(n1, 1, { command: acquire(1), value: 7 });
  const other: Command = { type: 'acquire', key: 'other', owner: '', ttlMs: 1 };
  expect(machines.apply(n1, 2, { command: other, value: 7 }).broken).toEqual(['lock-fenced']);
});

test('renewing extends a lock and releasing frees it, but only with the current token', () => {
  const renew = (token: number): Command => ({ type: 'renew', key: 'k', token, ttlMs: 10 });
  const release = (token: number): Command => ({ type: 'release', key: 'k', token });
  const begin = (): ScriptedStateMachines =>
    new ScriptedStateMachines().apply(n1, 1, { command: acquire(10), value: 1 });
  const released = begin().apply(n1, 2, { command: release(1) });
  expect(released.apply(n1, 3, { command: acquire(1), value: 3 }).broken).toEqual([]);
  const renewed = begin().apply(n1, 2, { command: renew(1), timeMs: 9 });
  renewed.apply(n1, 3, { command: acquire(1), value: 3, timeMs: 12 });
  expect(renewed.broken).toEqual(['lock-fenced']);
  expect(begin().apply(n1, 2, { command: renew(5) }).broken).toEqual(['lock-fenced']);
  expect(begin().apply(n1, 2, { command: release(5) }).broken).toEqual(['lock-fenced']);
});
