import type { Workload } from '../../contracts/workload.ts';
import type { Load } from '../../harness/run-options.ts';
import { SECOND } from '../../lib/duration.ts';
import { resolveWorkloadSettings } from '../../../workloads/index.ts';
import { usageError } from '../../lib/failure-message.ts';
import { durationFlag, integerFlag, rateFlag } from './flag-values.ts';

const CONCURRENCY_MAX = 10_000;
/** Node's timers count no further. */
const OPERATION_TIMEOUT_NS_MAX = 24 * 24 * 3600 * SECOND;
const WORKLOAD_PREFIX = 'workload.';

export interface LoadFlags {
  readonly concurrency: string;
  readonly keyOps: string;
  readonly values?: string;
  readonly rate?: string;
  readonly set: readonly string[];
}

/**
 * What clients do, every word checked.
 *
 * @throws UserError (`usage`): GONG-E161 a setting that the workload does not take, GONG-E062 a value of
 *   another form
 */
export function loadFlags(flags: LoadFlags, workload: Workload): Load {
  const { concurrency, keyOps, values, rate } = flags;
  if (values !== undefined && workload.isolationBy === 'dependencies') {
    throw usageError({
      code: 'GONG-E503',
      what: `--values does not go with the workload ${workload.name}`,
      why: 'only unique values tell which transaction a read saw',
      fix: 'leave --values out',
    });
  }
  return {
    concurrency: integerFlag('--concurrency', concurrency, { min: 1, max: CONCURRENCY_MAX }),
    keyOps: integerFlag('--key-ops', keyOps, { min: 1, max: 1_000_000 }),
    values:
      values === undefined ? undefined : integerFlag('--values', values, { min: 1, max: 1e9 }),
    ratePerSecond: rate === undefined ? undefined : rateFlag('--rate', rate),
    settings: resolveWorkloadSettings(workload, ofWorkload(flags.set)),
  };
}

/** @returns nanoseconds. @throws UserError (`usage`): GONG-E062 no duration, GONG-E164 a longer one than can be */
export function operationTimeoutFlag(text: string): number {
  const ns = durationFlag('--operation-timeout', text);
  if (ns <= OPERATION_TIMEOUT_NS_MAX) return ns;
  throw usageError({
    code: 'GONG-E164',
    what: `--operation-timeout ${text} is longer than any timer runs`,
    why: 'the longest are 24 days',
    fix: 'pass --operation-timeout 5s, more than the longest answer that is worth waiting for',
  });
}

/** Those `--set` words that are the workload's, without their prefix; the others are the target's. */
function ofWorkload(pairs: readonly string[]): Readonly<Record<string, string>> {
  return Object.fromEntries(
    pairs.filter(isOfWorkload).map((pair): [string, string] => {
      const at = pair.indexOf('=');
      return [pair.slice(WORKLOAD_PREFIX.length, at), pair.slice(at + 1)];
    }),
  );
}

export function isOfWorkload(pair: string): boolean {
  return pair.startsWith(WORKLOAD_PREFIX);
}
