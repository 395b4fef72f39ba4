import { setImmediate as settle } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { InMemoryStore } from '../../workloads/testing/objects.ts';
import type { Completion, Invocation } from '../contracts/client.ts';
import type { Target } from '../contracts/target.ts';
import { SECOND } from '../lib/duration.ts';
import { AbsentKeyProbe } from './absent-key-probe.ts';

const ALL = ['create', 'expect', 'delete', 'recreate'] as const;
const REFUSED: Completion = { type: 'fail', error: 'no' };
const DONE: Completion = { type: 'ok', value: null };

type Intercept = (invocation: Invocation, second: number) => Completion | undefined;

/** Acknowledges one write of the workload per second. Only the requests of the probe are intercepted. */
async function runProbe(intercept: Intercept, { hasWeakReads = false, seconds = 10 } = {}) {
  const memory = new InMemoryStore({ now: () => 0, isDue: () => false });
  const probed: Invocation[] = [];
  let second = 0;
  const target: Target = {
    name: 'memory',
    readModes: [],
    functions: [],
    promises: () => ({ consistency: 'linearizable' }),
    resolveSettings: (settings) => settings,
    probe: async () => ({}),
    connect: (_, { isProbe }) => ({
      async invoke(invocation) {
        if (isProbe === true) probed.push(invocation);
        const intercepted = isProbe === true ? intercept(invocation, second) : undefined;
        return intercepted ?? { type: 'ok', ...memory.perform('cas-register', invocation) };
      },
      [Symbol.asyncDispose]: async () => {},
    }),
  };
  const now = (): number => second * SECOND;
  const probe = new AbsentKeyProbe({ requests: ALL, hasWeakReads, values: undefined, now });
  const options = { readMode: '', model: 'cas-register', inSessions: false };
  await using client = probe.wrapTarget(target).connect('', options);
  for (; second < seconds; second++) {
    await client.invoke({ f: 'write', key: 'k0', value: second }, SECOND);
    await settle();
  }
  return { understood: probe.understood, omitted: probe.finish(), probed };
}

const isCreate = ({ f, value }: Invocation): boolean => f === 'cas' && [value].flat()[0] === null;

test('a correct target is probed once, with a new key for each request', async () => {
  const { understood, omitted, probed } = await runProbe(() => undefined);
  expect([understood, omitted]).toEqual([ALL, []]);
  expect(new Set(probed.map(({ key }) => key)).size).toBe(ALL.length);
});

test('a request is omitted after three refusals, but not after two', async () => {
  const refuseUntil = (end: number) =>
    runProbe((one, second) => (isCreate(one) && second < end ? REFUSED : undefined));
  expect((await refuseUntil(2)).omitted).toEqual([]);
  const { understood, omitted } = await refuseUntil(3);
  expect(omitted).toEqual([{ request: 'create', why: 'cas ended with "no"' }]);
  expect(understood).toEqual(['expect', 'delete']);
});

test('an outage is no refusal, however long it lasts', async () => {
  const { understood } = await runProbe((_, second) => (second < 8 ? REFUSED : undefined));
  expect(understood).toEqual(ALL);
});

test('a run that ends during the outage reports the requests as omitted', async () => {
  const { omitted } = await runProbe(() => REFUSED);
  expect(omitted.map(({ request }) => request)).toEqual(['create', 'expect', 'delete']);
  expect(omitted[0]?.why).toBe('no attempt got a result before the run ended');
});

test('an invalid result of the client counts as a refusal', async () => {
  const { omitted } = await runProbe(({ f }) => {
    if (f === 'delete') throw new Error('the result must be an object');
    return undefined;
  });
  expect(omitted).toEqual([{ request: 'delete', why: expect.stringContaining('be an object') }]);
});

test.each([
  ['a refusal', () => REFUSED, []],
  ['an invalid result', () => expect.unreachable(), ['create']],
])(
  'if the create of an existing key gets %s, creates are tested unless that would end the run',
  async (_, answer, expected) => {
    const created = new Set<string | undefined>();
    const { omitted } = await runProbe((one) => {
      if (!isCreate(one)) return undefined;
      if (created.has(one.key)) return answer();
      created.add(one.key);
      return undefined;
    });
    expect(omitted.map(({ request }) => request)).toEqual(expected);
  },
);

test('a condition that is wrongly applied is tested, so that the history shows it', async () => {
  const { understood } = await runProbe(({ f }) => (f === 'cas' ? DONE : undefined));
  expect(understood).toEqual(ALL);
});

test('a delete that leaves registers alone is omitted', async () => {
  const { omitted } = await runProbe(({ f }) => (f === 'delete' ? DONE : undefined));
  expect(omitted).toEqual([{ request: 'delete', why: 'the next read still found a value' }]);
});

test('a stale read of an absent key does not prove that a delete works', async () => {
  const intercept: Intercept = ({ f }) => (f === 'delete' || f === 'read' ? DONE : undefined);
  const { omitted } = await runProbe(intercept, { hasWeakReads: true });
  expect(omitted).toEqual([{ request: 'delete', why: 'the next cas still found a value' }]);
});

test('a target that creates only new keys gets no create after a delete', async () => {
  const deleted = new Set<string | undefined>();
  const { understood, omitted } = await runProbe((one) => {
    if (one.f === 'delete') deleted.add(one.key);
    return isCreate(one) && deleted.has(one.key) ? { ...DONE, applied: false } : undefined;
  });
  expect(understood).toEqual(['create', 'expect', 'delete']);
  expect(omitted).toEqual([{ request: 'recreate', why: 'cas returned applied: false' }]);
});
