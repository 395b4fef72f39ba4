import { setTimeout } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { MILLISECOND } from '../duration.ts';
import { UserError } from '../user-error.ts';
import type { TestWorkerProtocol } from './testdata/obedient-thread.ts';
import { WorkerThreadClient, ThreadLostError } from './thread.ts';

const PROGRAM = new URL('./testdata/obedient-thread.ts', import.meta.url);

function startThread(program = PROGRAM) {
  const data = new Int32Array(new SharedArrayBuffer(4));
  const reported: string[] = [];
  const thread = new WorkerThreadClient<TestWorkerProtocol>(program, {
    name: 'obedient',
    heapMebibytesMax: 32,
    data,
    onProgress: (progress) => void reported.push(progress),
  });
  return { thread, reported, turns: () => Atomics.load(data, 0) };
}

test('a thread receives notices and requests in order and returns progress and responses', async () => {
  const { thread, reported } = startThread();
  await using _thread = thread;
  thread.notify(2);
  thread.notify(3);
  const first = thread.request('add');
  thread.notify(4);
  expect([await first, await thread.request('add')]).toEqual([5, 9]);
  expect(reported).toEqual(['asked to add', 'asked to add']);
});

test('an error thrown in a thread is rethrown to the caller, and the thread stays usable', async () => {
  await using thread = startThread().thread;
  await expect(thread.request('throw')).rejects.toThrow(new RangeError('planted'));
  const refused: unknown = await thread.request('refuse').catch((error: unknown) => error);
  expect(refused).toBeInstanceOf(UserError);
  expect(refused).toMatchObject({ code: 'GONG-E000', message: 'planted', why: 'a reason' });
  expect([await thread.request('add'), thread.isAlive]).toEqual([0, true]);
});

test.each([
  ['exits', 'exit', 'ended', 'the thread exited with code 3'],
  ['crashes during a request', 'crash', 'ended', 'planted elsewhere'],
  ['fills its heap', 'eat', 'memory', 'the thread reached its memory limit of 32 MiB'],
] as const)(
  'a thread that %s rejects the pending request and all later ones',
  async (_, question, reason, message) => {
    const { thread, reported } = startThread();
    await using _thread = thread;
    await expect(thread.request(question)).rejects.toMatchObject({ reason, message });
    expect(thread.isAlive).toBe(false);
    await expect(thread.request('add')).rejects.toMatchObject({ reason, message });
    await thread[Symbol.asyncDispose]();
    expect(reported, 'earlier progress is delivered').toEqual([`asked to ${question}`]);
  },
);

test("the first request to a missing thread module rejects with the module's path", async () => {
  await using thread = startThread(new URL('file:///nowhere/thread.ts')).thread;
  await expect(thread.request('add')).rejects.toThrow(/nowhere/);
});

test('a thread in an infinite loop is terminated at its time limit', async () => {
  const { thread, turns } = startThread();
  await using _thread = thread;
  const answer = thread.request('loop');
  while (turns() === 0) await setTimeout(5);
  thread.setResponseTimeout(20 * MILLISECOND);
  await expect(answer).rejects.toMatchObject({
    reason: 'time',
    message: 'the thread is stuck: no response for 0.02 s',
  });
});

test('a new response timeout replaces the previous one', async () => {
  await using thread = startThread().thread;
  const answer = thread.request('add', 0);
  thread.setResponseTimeout(Infinity);
  expect(await answer).toBe(0);
});

test('disposing of a thread stops it and rejects the pending request', async () => {
  const { thread, turns } = startThread();
  const answer = thread.request('loop').catch((error: unknown) => error);
  while (turns() === 0) await setTimeout(5);
  await thread[Symbol.asyncDispose]();
  const turnsAtEnd = turns();
  expect(await answer).toBeInstanceOf(ThreadLostError);
  expect(await answer).toMatchObject({ reason: 'disposed' });
  await setTimeout(20);
  expect(turns()).toBe(turnsAtEnd);
});

test('a second concurrent request to a thread is an invariant violation', async () => {
  await using thread = startThread().thread;
  const first = thread.request('wait').catch((error: unknown) => error);
  await expect(thread.request('add')).rejects.toThrow('already has a pending request');
  await thread[Symbol.asyncDispose]();
  expect(await first).toMatchObject({ reason: 'disposed' });
});
