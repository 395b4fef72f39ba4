import { expect, test } from 'vitest';
import { growOnlySet } from '../../workloads/eventual.ts';
import { listAppend } from '../../workloads/isolation.ts';
import { lock } from '../../workloads/lock.ts';
import { queue } from '../../workloads/queue.ts';
import { register } from '../../workloads/register.ts';
import { deriveAllowance } from '../contracts/allowance.ts';
import type { Completion, Invocation } from '../contracts/client.ts';
import type { Target } from '../contracts/target.ts';
import { MILLISECOND, SECOND } from '../lib/duration.ts';
import { getOrCreate } from '../lib/get-or-create.ts';
import { type FakeRunResult, planFault, runOnFakeStore } from './testing/fake-run.ts';
import type { SoleWorkloadOptions } from './testing/sole-workload.ts';

type Respond = (
  invocation: Invocation,
  context: { readonly node: string; readonly sinceFinalNs: number },
) => Completion | undefined;

/** Runs on a fake store whose responses `respond` may replace. `sinceFinalNs` is negative under load. */
function runWithResponses(
  respond: Respond,
  more: Partial<Omit<SoleWorkloadOptions, 'target'>> & { readonly target?: Partial<Target> } = {},
): Promise<FakeRunResult> {
  return runOnFakeStore(more.plan ?? [], (store, clock) => {
    let finalNs = Infinity;
    const target = store.createFakeTarget();
    const connect: Target['connect'] = (url, options) => {
      const client = target.connect(url, options);
      const node = url.replace('fake://', '');
      return {
        ...client,
        async invoke(invocation, deadlineNs) {
          const replaced = respond(invocation, { node, sinceFinalNs: clock.now() - finalNs });
          if (replaced === undefined) return client.invoke(invocation, deadlineNs);
          await clock.sleep(replaced.type === 'info' ? deadlineNs : 40 * MILLISECOND);
          return replaced;
        },
      };
    };
    return {
      durationNs: 4 * SECOND,
      ...more,
      target: { ...target, connect, ...more.target },
      onStage(stage) {
        if (stage === 'final-reads') finalNs = clock.now();
      },
    };
  });
}

const refuse = (type: 'fail' | 'info'): Completion => ({ type, error: 'shard is offline' });
const sentences = ({ findings }: FakeRunResult) => findings.map(({ sentence }) => sentence);
const passes = (run: FakeRunResult) => run.findings.length + run.gateFailures.length === 0;

test.each(['fail', 'info'] as const)(
  'a store that is up and keeps refusing one changed key with %s has stalled',
  async (type) => {
    const run = await runWithResponses(({ key }, { sinceFinalNs }) =>
      key === 'k1' && sinceFinalNs >= 0 ? refuse(type) : undefined,
    );
    expect(run.findings).toMatchObject([{ check: 'no-progress', severity: 'stall' }]);
    expect(sentences(run)[0]).toMatch(/1 key with acknowledged changes \(k1\).*shard is offline/);
    expect(run.gateFailures).toEqual([]);
  },
);

test('a store that refuses every final read has stalled', async () => {
  const run = await runWithResponses((_, { sinceFinalNs }) =>
    sinceFinalNs >= 0 ? refuse('fail') : undefined,
  );
  expect(run.findings).toMatchObject([{ severity: 'stall' }]);
  expect(run.gateFailures).toEqual([]);
});

test('final reads that fail in a driver prove nothing, and are no stall of the store', async () => {
  const run = await runWithResponses((_, { sinceFinalNs }) => {
    if (sinceFinalNs < 0) return undefined;
    const error = sinceFinalNs < 5 * SECOND ? 'the driver stopped responding' : 'timeout';
    return { type: 'info', error };
  });
  expect(run.findings).toEqual([]);
  expect(run.gateFailures).toMatchObject([{ gate: 'final-reads' }]);
});

test('a retained marker key needs its final read too', async () => {
  const run = await runWithResponses(
    ({ key }, { sinceFinalNs }) =>
      key === 'k1000000002' && sinceFinalNs >= 0 ? refuse('info') : undefined,
    { plan: [planFault('kill:follower', 1, 1)] },
  );
  expect(sentences(run)).toEqual([expect.stringContaining('(k1000000002)')]);
});

test('a key without acknowledged changes needs no final read', async () => {
  const run = await runWithResponses(({ key }) => (key === 'k1' ? refuse('fail') : undefined));
  expect(passes(run)).toBe(true);
});

test('a store passes if it serves the keys late, or on one node only', async () => {
  const late = await runWithResponses((_, { sinceFinalNs }) =>
    sinceFinalNs >= 0 && sinceFinalNs < 12 * SECOND ? refuse('fail') : undefined,
  );
  expect(passes(late)).toBe(true);
  const single = await runWithResponses(({ key }, { node, sinceFinalNs }) =>
    key === 'k1' && node !== 'n3' && sinceFinalNs >= 0 ? refuse('fail') : undefined,
  );
  expect(passes(single)).toBe(true);
});

test('the keys after three timeouts in a row are still read', async () => {
  const slow = new Set<string | undefined>();
  const run = await runWithResponses(({ key }, { sinceFinalNs }) => {
    if (sinceFinalNs >= 0 && slow.size < 3) slow.add(key);
    return slow.has(key) && sinceFinalNs < 6 * SECOND ? refuse('info') : undefined;
  });
  expect(passes(run)).toBe(true);
  const succeeded = run.history.filter(({ type }) => type === 'ok');
  const finalNs = run.history.find(({ type }) => type === 'info')?.time ?? 0;
  const read = new Set(succeeded.filter(({ time }) => time > finalNs).map(({ key }) => key));
  const written = new Set(succeeded.filter(({ f }) => f === 'write').map(({ key }) => key));
  expect(written.difference(read)).toEqual(new Set());
});

test('--failover-timeout extends the wait for a refused key', async () => {
  const run = await runWithResponses(
    ({ key }, { sinceFinalNs }) =>
      key === 'k1' && sinceFinalNs >= 0 && sinceFinalNs < 25 * SECOND ? refuse('fail') : undefined,
    { failoverTimeoutNs: 30 * SECOND },
  );
  expect(passes(run)).toBe(true);
});

test('unread keys fail a sanity check if a node is down', async () => {
  const run = await runOnFakeStore([], (store) => ({
    durationNs: 2 * SECOND,
    onStage(stage) {
      if (stage === 'heal') for (const node of store.nodes.slice(2)) store.crash(node);
    },
  }));
  expect(run.findings).toEqual([]);
  expect(run.gateFailures).toEqual([
    { gate: 'final-reads', sentence: expect.stringMatching(/keys with acknowledged changes \(k0/) },
  ]);
});

function respondToTransactions(isRefused: (keys: readonly string[]) => boolean): Respond {
  return ({ value }, { sinceFinalNs }) => {
    const keys = (value as string[][]).map(([, key]) => String(key));
    return sinceFinalNs >= 0 && isRefused(keys) ? refuse('fail') : { type: 'ok', value };
  };
}

test('a refused transaction is split, so that only the unreadable key is named', async () => {
  const stuck = await runWithResponses(
    respondToTransactions((keys) => keys.includes('k3')),
    { workload: listAppend },
  );
  expect(sentences(stuck)).toEqual([expect.stringMatching(/of 1 key .* \(k3\)/)]);
  const small = await runWithResponses(
    respondToTransactions((keys) => keys.length > 1),
    { workload: listAppend },
  );
  expect(small.findings).toEqual([]);
});

function respondAsQueues(
  onFinal: (key: string, length: number, served: number) => Completion | undefined,
): Respond {
  const queues = new Map<string, unknown[]>();
  const served = new Map<string, number>();
  return ({ f, key = '', value }, { sinceFinalNs }) => {
    const elements = getOrCreate(queues, key, () => []);
    if (f === 'enqueue') return (elements.push(value), { type: 'ok', value });
    if (sinceFinalNs >= 0) {
      const replaced = onFinal(key, elements.length, served.get(key) ?? 0);
      if (replaced !== undefined) return replaced;
      served.set(key, (served.get(key) ?? 0) + 1);
    }
    return { type: 'ok', value: (elements.shift() as number | undefined) ?? null };
  };
}

const LONG_QUEUES = {
  workload: queue,
  load: {
    concurrency: 10,
    keyOps: 5_000,
    values: undefined,
    ratePerSecond: undefined,
    settings: { enqueueShare: 0.9 },
  },
};

test('a queue that blocks after its first elements has stalled', async () => {
  const run = await runWithResponses(
    respondAsQueues((key, _, served) => (key === 'k0' && served >= 2 ? refuse('fail') : undefined)),
    LONG_QUEUES,
  );
  expect(sentences(run)).toEqual([expect.stringContaining('(k0)')]);
});

test('a queue passes if it is too long to be drained, or reports that it is empty as a failure', async () => {
  const run = await runWithResponses(
    respondAsQueues((_, length) => (length === 0 ? refuse('fail') : undefined)),
    LONG_QUEUES,
  );
  expect(run.findings).toEqual([]);
  expect(run.passedGates).toContain('final-reads');
});

test('the final acquire of a lock that is still held may wait in vain', async () => {
  const holders = new Map<string, number>();
  let token = 0;
  const run = await runWithResponses(
    ({ f, key = '', value }, { sinceFinalNs }) => {
      const applied = f !== 'acquire' && holders.get(key) === [value].flat()[0];
      if (f === 'release' && applied) holders.delete(key);
      if (f !== 'acquire') return { type: 'ok', value, applied };
      if (holders.has(key))
        return sinceFinalNs >= 0 ? refuse('fail') : { type: 'ok', value: null, applied: false };
      holders.set(key, ++token);
      return { type: 'ok', value: token, applied: true };
    },
    { workload: lock },
  );
  expect(run.history.some(({ type }) => type === 'fail')).toBe(true);
  expect(run.findings).toEqual([]);
});

test('the final reads of a workload that allows lag are repeated, until the store has stalled', async () => {
  const refuseFor = (ns: number) =>
    runWithResponses(
      ({ f, value }, { sinceFinalNs }) =>
        sinceFinalNs >= 0 && sinceFinalNs < ns
          ? refuse('fail')
          : { type: 'ok', value: f === 'read' ? [] : value },
      { workload: growOnlySet },
    );
  expect(sentences(await refuseFor(Infinity))).toEqual([
    expect.stringMatching(/^no node served the final reads for .*offline$/),
  ]);
  expect(passes(await refuseFor(7 * SECOND))).toBe(true);
});

const VANISHING: Partial<Target> = {
  attach: () => ({ watchData: () => () => 'the table t', async [Symbol.asyncDispose]() {} }),
};

test('a table that vanishes with acknowledged writes is a violation, unless the loss is documented', async () => {
  const run = await runWithResponses(() => undefined, { target: VANISHING });
  expect(run.findings).toMatchObject([{ check: 'data-vanished', severity: 'violation' }]);
  const weaknesses = [{ allows: ['lost-write'], note: 'no sync', faults: ['kill'] }] as const;
  const promise = { consistency: 'linearizable', weaknesses } as const;
  const severityWith = async (fault: string) => {
    const plan = [planFault(fault, 1, 1)];
    const run = await runWithResponses(() => undefined, { target: VANISHING, promise, plan });
    return run.findings.map(({ severity }) => severity);
  };
  expect(await severityWith('kill:follower')).toEqual(['warning']);
  expect(await severityWith('pause:follower')).toEqual(['violation']);
  const unused = await runWithResponses(() => refuse('fail'), { target: VANISHING });
  expect(unused.findings).toEqual([]);
});

/** Runs on a store whose other nodes report that they are read-only, and refuse every operation. */
function runOnPrimary(
  workload: typeof queue,
  isWritable: (node: string, isFinal: boolean) => boolean,
): Promise<FakeRunResult> {
  let isFinal = false;
  const probe: Target['probe'] = async (url) =>
    isWritable(url.replace('fake://', ''), isFinal)
      ? { role: 'leader' }
      : { role: 'follower', isReadOnly: true };
  return runWithResponses(
    ({ f, value }, { node, sinceFinalNs }) => {
      isFinal = sinceFinalNs >= 0;
      if (!isWritable(node, isFinal)) return { type: 'fail', error: 'read-only' };
      return { type: 'ok', value: f === 'acquire' ? 1 : value };
    },
    { workload, target: { probe, hasLeader: false, protocol: undefined } },
  );
}

test.each([queue, lock])('the final reads of $name skip read-only nodes', async (workload) => {
  const run = await runOnPrimary(workload, (node) => node === 'n2');
  expect(run.gateFailures.map(({ gate }) => gate)).not.toContain('final-reads');
  expect(run.history.filter(({ type }) => type === 'fail')).toEqual([]);
});

test('a queue that has only read-only nodes in the end does not pass', async () => {
  const run = await runOnPrimary(queue, (node, isFinal) => node === 'n2' && !isFinal);
  expect(sentences(run)).toEqual([expect.stringContaining('no node served the final reads')]);
});

test('the final reads of invariants wait for a store that may lag', async () => {
  const findDelayNs = async (hasWeakReads: boolean): Promise<number> => {
    let delayNs = Infinity;
    const respond: Respond = (_, { sinceFinalNs }) => {
      if (sinceFinalNs >= 0) delayNs = Math.min(delayNs, sinceFinalNs);
      return undefined;
    };
    await runWithResponses(respond, {
      workload: { ...register, check: './workload.mjs' },
      allowance: deriveAllowance({ hasWeakReads, permissions: [] }),
    });
    return delayNs;
  };
  expect((await findDelayNs(true)) - (await findDelayNs(false))).toBe(SECOND);
});
