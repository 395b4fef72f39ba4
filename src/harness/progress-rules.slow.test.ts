import { expect, test } from 'vitest';
import { listAppend } from '../../workloads/isolation.ts';
import { queue } from '../../workloads/queue.ts';
import { staleness } from '../../workloads/staleness.ts';
import type { Completion, Invocation } from '../contracts/client.ts';
import { nodeId } from '../contracts/names.ts';
import type { NodeStatus, Target } from '../contracts/target.ts';
import { MILLISECOND, SECOND } from '../lib/duration.ts';
import { planFault, runOnFakeStore } from './testing/fake-run.ts';
import type { SoleWorkloadOptions } from './testing/sole-workload.ts';

type Respond = (call: Invocation & { node: string; second: number }) => Completion | false;

interface Setup extends Partial<SoleWorkloadOptions> {
  readonly status?: (node: string, second: number) => NodeStatus;
  readonly interruptSecond?: number;
}

/** Runs on five nodes without a leader, which accept every operation to which `respond` returns false. */
async function run(
  respond: Respond,
  { status = () => ({}), interruptSecond = Infinity, ...more }: Setup = {},
) {
  const interruption = new AbortController();
  const result = await runOnFakeStore([], (store, clock) => {
    const connect: Target['connect'] = (url) => ({
      async invoke(invocation, deadlineNs) {
        const second = clock.now() / SECOND;
        if (second > interruptSecond) interruption.abort();
        const own = respond({ ...invocation, node: url.slice(-2), second });
        await clock.sleep(own && own.type === 'info' ? deadlineNs : 40 * MILLISECOND);
        return own || { type: 'ok', value: invocation.value };
      },
      async [Symbol.asyncDispose]() {},
    });
    const probe = async (url: string) => status(url.slice(-2), clock.now() / SECOND);
    const target = { ...store.createFakeTarget(), hasLeader: false, connect, probe };
    return {
      target,
      signal: interruption.signal,
      progressTimeoutNs: 5 * SECOND,
      checksProtocol: false,
      ...more,
    };
  });
  return { ...result, stalls: result.findings.map(({ sentence }) => sentence).join('\n') };
}

const FAIL: Completion = { type: 'fail', error: 'fenced' };
const HANG: Completion = { type: 'info', error: 'timeout' };

test.each([FAIL, HANG])(
  'a key whose writes end with $type for ever is a stall',
  async (refusal) => {
    let writes = 0;
    const { stalls, history } = await run(
      ({ f, key }) => key === 'k9' && f !== 'read' && ++writes > 0 && refusal,
    );
    expect(stalls).toMatch(/^no node accepted a write to k9 for 5/);
    expect(history.filter(({ type }) => type === refusal.type).length).toBeLessThan(writes);
  },
);

test('queues and the keys of transactions get final writes too', async () => {
  const full = await run(({ f, key }) => f === 'enqueue' && key === 'k1' && FAIL, {
    workload: queue,
  });
  expect(full.stalls).toContain('a write to k1 for');
  let locked: string | undefined;
  const { stalls } = await run(
    ({ value }) => {
      const keys = (value as string[][]).flatMap(([type, key = '']) =>
        type === 'append' ? key : [],
      );
      locked ??= keys[0];
      return keys.includes(locked ?? '') && FAIL;
    },
    { workload: listAppend },
  );
  expect(stalls).toContain(`a write to ${locked} for`);
});

test.each<[string, Respond, Setup?]>([
  [
    'one node accepts the key again before the timeout',
    ({ f, key, node, second }) =>
      key === 'k9' && f !== 'read' && (second < 14 || node !== 'n4') && FAIL,
  ],
  ['the client reports each mismatch of a cas as a failure', ({ f }) => f === 'cas' && FAIL],
  [
    'the key refuses a cas',
    ({ f, key, value, second }) =>
      f === 'cas' && (key === 'k0' && second < 11 ? FAIL : { type: 'ok', value, applied: false }),
    { workload: staleness },
  ],
  [
    'an undeclared leader changes',
    ({ f, node, second }) => f !== 'read' && node !== (second < 3 ? 'n1' : 'n2') && FAIL,
  ],
  [
    'a node recovers before the timeout',
    ({ node, second }) => node === 'n2' && second > 8 && second < 12 && FAIL,
  ],
  [
    'a new role explains the refusals',
    ({ f, node, second }) => f !== 'read' && node === 'n2' && second > 3 && FAIL,
    {
      status: (node, second) => ({
        role: node === 'n2' && second > 3 ? 'follower' : 'leader',
        term: 0,
      }),
    },
  ],
])('there is no stall if %s', async (_, respond, setup?) => {
  expect((await run(respond, setup)).stalls).toBe('');
});

test.each([
  ['read', 3, FAIL],
  ['write', 9, FAIL],
  ['write', 3, HANG],
])('a node that serves no %s after second %i is a stall', async (name, from, refusal) => {
  const { stalls } = await run(
    ({ f, node, second }) =>
      node === 'n3' && second > from && (f === 'read') === (name === 'read') && refusal,
  );
  expect(stalls).toMatch(new RegExp(`^n3 served no ${name} for`));
});

test('a store that commits entries, but never acknowledges a write again, is not merely overloaded', async () => {
  const status = (_: string, second: number) => ({ commitIndex: Math.round(100 * second) });
  const { stalls } = await run(({ f, second }) => f !== 'read' && second > 3 && HANG, { status });
  expect(stalls).toContain('no node accepted a write');
});

test('a member that hangs after a finished membership change is a stall', async () => {
  const { findings } = await runOnFakeStore(
    [planFault('membership:remove', 1, 1)],
    (store, clock) => {
      const target = store.createFakeTarget();
      const isHung = (url: string) =>
        clock.now() > 6 * SECOND && nodeId(url.slice(-2)) === store.voters.at(-1);
      const connect: Target['connect'] = (url, options) => {
        const client = target.connect(url, options);
        return {
          ...client,
          invoke: async (...call) => (isHung(url) ? FAIL : client.invoke(...call)),
        };
      };
      const probe: Target['probe'] = async (url, ns) =>
        isHung(url) ? undefined : target.probe(url, ns);
      return { target: { ...target, connect, probe }, progressTimeoutNs: 5 * SECOND };
    },
  );
  expect(findings).toMatchObject([{ sentence: expect.stringContaining('responded to no probe') }]);
});

test.each([
  ['n2', /^n2 served no write/],
  ['n', /^no write succeeded/],
])('transactions that only read do not hide that %s* refuses writes', async (prefix, stall) => {
  const { stalls } = await run(
    ({ node, value, second }) =>
      node.startsWith(prefix) &&
      second > 2 &&
      second < 9 &&
      JSON.stringify(value).includes('append') &&
      FAIL,
    { workload: listAppend },
  );
  expect(stalls).toMatch(stall);
});

test.each([
  ['n4', /^after the audit, n4 accepted no write/],
  ['none', /^$/],
])('the final writes find the node that an audit has left read-only: %s', async (broken, stall) => {
  let isAudited = false;
  const { stalls } = await run(
    ({ f, node }) => isAudited && node === broken && f !== 'read' && FAIL,
    {
      audit: { isolation: undefined, restart: undefined, omitted: [] },
      onStage: (stage) => void (isAudited ||= stage === 'audit'),
    },
  );
  expect(stalls).toMatch(stall);
});

test.each([
  [8, ['serving-at-end']],
  [12, []],
])(
  'without a progress timeout, refused writes from second %i of 30 fail %j',
  async (from, gates) => {
    const values = new Map<string | undefined, Invocation['value']>();
    const respond: Respond = ({ f, key, value, second }) => {
      if (f === 'read') return { type: 'ok', value: values.get(key) ?? null };
      if (f === 'write') values.set(key, value);
      return second > from && FAIL;
    };
    const { gateFailures } = await run(respond, {
      progressTimeoutNs: undefined,
      durationNs: 30 * SECOND,
    });
    expect(gateFailures.map(({ gate }) => gate)).toEqual(gates);
  },
);

test('a node that recovers under a reduced load has not stalled', async () => {
  let [last, isOverloaded] = [0, true];
  const { stalls } = await run(({ node, second }) => {
    if (node !== 'n2') return false;
    isOverloaded &&= second < 3 || second - last < 0.3;
    last = second;
    return second > 3 && isOverloaded && FAIL;
  });
  expect([stalls, isOverloaded]).toEqual(['', false]);
});

test('a trial stops at a stall', async () => {
  const { endedEarly } = await run(({ second }) => second > 2 && HANG, {
    stopsAtStall: true,
    durationNs: 100 * SECOND,
  });
  expect(endedEarly?.type).toBe('stall');
  expect(endedEarly?.atNs).toBeLessThan(15 * SECOND);
});

test.each<[string, number, Respond, Setup?]>([
  ['a healthy store', 0, () => false],
  ['a store that hangs', 1, ({ second }) => second > 3 && HANG],
  [
    'such a store, without a progress timeout',
    1,
    ({ second }) => second > 2 && HANG,
    { progressTimeoutNs: undefined },
  ],
  ['a node that refuses', 1, ({ node, second }) => node === 'n5' && second > 3 && FAIL],
  ['an outage that has ended', 0, ({ second }) => second > 2 && second < 4 && FAIL],
  [
    'an outage under a fault',
    0,
    ({ second }) => second > 3 && FAIL,
    { plan: [planFault('pause:all', 2, 6)] },
  ],
])('the interruption of %s fails %i sanity checks', async (_, count, respond, setup = {}) => {
  const { gateFailures, stalls } = await run(respond, { ...setup, interruptSecond: 6 });
  expect([stalls, ...gateFailures.map(({ gate }) => gate)]).toEqual([
    '',
    ...Array(count).fill('serving-at-end'),
  ]);
});

test('a node that refuses comparisons, but accepts no write, is a stall', async () => {
  const { stalls } = await run(({ f, node, second }) => {
    if (node !== 'n2' || second < 2 || f === 'read') return false;
    return f === 'cas' ? { type: 'ok', value: null, applied: false } : FAIL;
  });
  expect(stalls).toMatch(/^n2 served no write/);
});

test('lasting damage of one node does not let a store pass that accepts no write', async () => {
  const { gateFailures } = await runOnFakeStore([], (store, clock) => {
    const plain = store.createFakeTarget();
    const connect: Target['connect'] = (...args) => {
      const client = plain.connect(...args);
      const invoke: typeof client.invoke = async (invocation, deadlineNs) =>
        invocation.f !== 'read' && clock.now() > 3 * SECOND
          ? FAIL
          : client.invoke(invocation, deadlineNs);
      return { invoke, [Symbol.asyncDispose]: () => client[Symbol.asyncDispose]() };
    };
    const stateOf = (node: string) => (node === 'n3' ? 'damaged' : 'intact');
    return {
      target: { ...plain, hasLeader: false, connect },
      up: async () => ({ ...store.cluster(), damage: { ...store.damage, stateOf } }),
      progressTimeoutNs: 5 * SECOND,
    };
  });
  expect(gateFailures).toMatchObject([{ gate: 'serving-at-end' }]);
});
