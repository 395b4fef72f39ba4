import type { Invocation } from '../src/contracts/client.ts';
import type {
  Generator,
  OperationSource,
  Workload,
  WorkloadSetting,
} from '../src/contracts/workload.ts';
import { invokeInstruction } from './generator/base.ts';
import { mixByWeight } from './generator/mix.ts';
import type { SeededRandomGenerator } from '../src/lib/prng.ts';
import { KEY_COUNT_SETTING, LARGE_VALUE_SETTINGS, makeIndependentKeyGenerator } from './keys.ts';
import { settingValue } from './settings.ts';

/** The number of queues that are drained at the end, through every node. */
const FINAL_DRAIN_QUEUE_COUNT = 8;
/** The most final dequeues per queue and node. */
const FINAL_DEQUEUES_MAX = 40;
/** The queue that only the final reads drain. No run uses this many other queues. */
const BACKLOG_KEY = 'k999999999';

const ENQUEUE_SHARE_SETTING: WorkloadSetting = {
  name: 'enqueueShare',
  what: 'the fraction of operations that are enqueues',
  fallback: 0.5,
  min: 0.1,
  max: 0.9,
};

const dequeueInvocation = (key: string): Invocation => ({ f: 'dequeue', key, value: null });

/**
 * FIFO queues of unique elements. A dequeue whose response is lost ends as `info` and may have
 * removed the oldest element at any time.
 */
export const queue: Workload = {
  name: 'queue',
  about: 'enqueues and dequeues on FIFO queues, which are drained at the end',
  finds: 'lost, duplicated or reordered elements',
  model: 'queue',
  functions: ['enqueue', 'dequeue'],
  mutations: ['enqueue', 'dequeue'],
  settings: [ENQUEUE_SHARE_SETTING, KEY_COUNT_SETTING, ...LARGE_VALUE_SETTINGS],
  effects({ f, value }, ok) {
    if (f === 'enqueue') return [{ type: 'wrote', value }];
    return ok.value === null ? [] : [{ type: 'read', value: ok.value }];
  },
  finalReadsFor: (key) => [dequeueInvocation(key)],
  generator(options, random) {
    const enqueueShare = settingValue(options, ENQUEUE_SHARE_SETTING);
    const lengths = new Map<string, { most: number }>();
    const generator = makeIndependentKeyGenerator(options, random, {
      source: (key) => {
        const queueLength = { most: 0 };
        lengths.set(key, queueLength);
        return queueOperationSource(key, enqueueShare, queueLength, random);
      },
      // Dequeue once more than the possible length, so that the last dequeue finds the queue empty.
      finalReadsFor: (key) => {
        const most = Math.min(lengths.get(key)?.most ?? 0, FINAL_DEQUEUES_MAX);
        return Array.from({ length: most + 1 }, () => dequeueInvocation(key));
      },
      finalKeys: FINAL_DRAIN_QUEUE_COUNT,
      finished: (key) => lengths.delete(key),
    });
    return addBacklog(generator);
  },
};

/**
 * Leaves a few elements of every age in one queue. The other queues are often empty, so a crash that
 * erases everything might hit only elements within the window of a declared loss.
 */
function addBacklog(generator: Generator): Generator {
  let [draws, length] = [0, 0];
  return {
    ...generator,
    next(request) {
      if (++draws < 2 ** (length + 1) || request.pair !== undefined) return generator.next(request);
      return invokeInstruction({ f: 'enqueue', key: BACKLOG_KEY, value: length++ });
    },
    finalReads: () => [
      ...generator.finalReads(),
      ...Array.from({ length: length && length + 1 }, () => dequeueInvocation(BACKLOG_KEY)),
    ],
  };
}

/** @param queueLength - the upper bound on the queue's length, which this source updates */
function queueOperationSource(
  key: string,
  enqueueShare: number,
  queueLength: { most: number },
  random: SeededRandomGenerator,
): OperationSource {
  let next = 0;
  const enqueue = (): Invocation => {
    queueLength.most++;
    return { f: 'enqueue', key, value: next++ };
  };
  return {
    ...mixByWeight(
      [
        [enqueueShare, enqueue],
        [1 - enqueueShare, () => dequeueInvocation(key)],
      ],
      random,
    ),
    onCompletion(_, invocation, completion) {
      if (invocation.key !== key) return;
      const isTaken =
        invocation.f === 'dequeue' && completion.type === 'ok' && completion.value !== null;
      const isRefused = invocation.f === 'enqueue' && completion.type === 'fail';
      if (isTaken || isRefused) queueLength.most--;
    },
  };
}
