import type { Completion, Invocation } from '../src/contracts/client.ts';
import type {
  FinalReadSequence,
  Workload,
  WorkloadOptions,
  WorkloadSetting,
} from '../src/contracts/workload.ts';
import { MILLISECOND, SECOND } from '../src/lib/duration.ts';
import { invokeInstruction } from './generator/base.ts';
import { KEY_COUNT_SETTING } from './keys.ts';
import { settingValue } from './settings.ts';

const LEASE_MS_SETTING: WorkloadSetting = {
  name: 'leaseMs',
  what: 'the time to live of a lease, in milliseconds',
  fallback: 1_000,
  min: 1,
  max: 10_000,
  isWhole: true,
};

/** The time between two pairs of requests for one lock, which limits the precision of the check. */
const POLL_INTERVAL_NS = SECOND / 10;

/**
 * Acquires locks that expire, and never releases them. The refusals show how long each lease has lasted.
 * After an unknown outcome, a new lock replaces the old one, whose lease may start at any time.
 */
export const lease: Workload = {
  name: 'lease',
  about: 'acquires locks and lets their leases expire',
  finds: 'a lease that ends too early or too late',
  model: 'lease-lock',
  check: 'lease-timing',
  functions: ['acquire'],
  mutations: ['acquire'],
  settings: [LEASE_MS_SETTING, KEY_COUNT_SETTING],
  finalReadPatienceNs: 20 * SECOND,
  finalReadsFor: (key, options) => [
    {
      f: 'acquire',
      key,
      value: options ? settingValue(options, LEASE_MS_SETTING) : LEASE_MS_SETTING.fallback,
    },
  ],
  generator(options) {
    const value = settingValue(options, LEASE_MS_SETTING);
    let keys = 0;
    const acquireNewLock = (): Invocation => ({ f: 'acquire', key: `k${keys++}`, value });
    const locks = Array.from({ length: settingValue(options, KEY_COUNT_SETTING) }, acquireNewLock);
    let [turn, dueNs] = [0, 0];
    let unread = locks;
    return {
      next({ nowNs, pair }) {
        if (nowNs < dueNs) return { type: 'wait', untilNs: dueNs, orCompletion: false };
        if (pair?.isSecond === false) turn += turn % 2;
        const invocation = locks[Math.floor(turn++ / 2) % locks.length] ?? acquireNewLock();
        // The two requests of a pair compete for one lock.
        if (turn % 2 === 0) dueNs = nowNs + POLL_INTERVAL_NS / locks.length;
        return invokeInstruction({ ...invocation });
      },
      onCompletion(_, { key }, { type }) {
        const at = locks.findIndex((one) => one.key === key);
        if (type === 'info' && at >= 0) locks[at] = acquireNewLock();
      },
      finalReads: () => [...locks],
      takeFinishedKeys: () => [],
      createFinalReads(isLate) {
        const [own, fresh] = [unread, acquireNewLock()];
        unread = [];
        return awaitExpiries([fresh, fresh, ...own], isLate);
      },
    };
  },
};

export function leaseTtlNs(options: WorkloadOptions): number {
  return settingValue(options, LEASE_MS_SETTING) * MILLISECOND;
}

/** Repeats each request until it is granted. A run thus has a lease that no fault has disturbed. */
function* awaitExpiries(requests: readonly Invocation[], isLate: () => boolean): FinalReadSequence {
  for (let left = requests; left.length > 0; yield 'pause') {
    const refused: Invocation[] = [];
    for (const request of left) {
      const completion: Completion | undefined = yield request;
      if (completion?.type !== 'ok' || completion.applied === false) refused.push(request);
    }
    left = isLate() ? [] : refused;
  }
}
