/** The steps of `list-append` and `rw-transactions` that a client receives only if its target declares them. */
import type { Json } from '../../checker/index.ts';
import type { Invocation } from './client.ts';
import type { WorkloadSetting } from './workload.ts';

export const OPTIONAL_STEPS = ['range', 'wait'] as const;

export type OptionalStep = (typeof OPTIONAL_STEPS)[number];

/** The most keys that one range covers. */
export const RANGE_KEYS_MAX = 8;

/** The first key of a range, and the first key after it. They differ only in their final digits. */
export type RangeBounds = readonly [from: string, to: string];

/** A key that exists, with its value. */
export type RangeRow = readonly [key: string, value: Json];

/** A transaction that stays open for a while. The history shows the wait only in its times. */
export interface WaitingTransaction extends Invocation {
  readonly wait?: { readonly afterSteps: number; readonly ms: number };
}

/** The setting that switches on each step. */
export const STEP_SHARE_SETTINGS: Readonly<Record<OptionalStep, WorkloadSetting>> = {
  range: {
    name: 'rangeShare',
    what: 'the fraction of reads that cover a range of keys',
    fallback: 0,
    min: 0,
    max: 1,
    isOptIn: true,
  },
  wait: {
    name: 'waitShare',
    what: 'the fraction of transactions that wait while they are open',
    fallback: 0,
    min: 0,
    max: 1,
    isOptIn: true,
  },
};

export const WAIT_MS_SETTING: WorkloadSetting = {
  name: 'waitMs',
  what: 'the longest wait in milliseconds, up to half of --operation-timeout',
  fallback: 1000,
  min: 1,
  max: 600_000,
  isWhole: true,
  isOptIn: true,
};
