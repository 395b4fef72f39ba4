import type { Json, Operation } from '../history/history.ts';
import { isArray } from '../history/json.ts';
import type { Beginnings, FirstOperation } from './setup.ts';

function buildAcquire(process?: number, token: Json = null): FirstOperation {
  const by = process === undefined ? {} : { process };
  return { f: 'acquire', input: null, output: token, ...by };
}

function isLockFree(state: Json): boolean {
  return state === null || state === false || state === 'free';
}

/** The initial states of a lock without owners: `true` or `"held"`, `false` or `"free"`. */
export const mutexInitialStates: Beginnings = {
  at(state) {
    if (isLockFree(state)) return [];
    return state === true || state === 'held'
      ? [[buildAcquire()]]
      : 'expected true (held) or false (free)';
  },
  any: () => [[], [[buildAcquire()]]],
};

/**
 * The initial states of a reentrant lock: the owner, or `[owner, depth]`. The only useful candidate
 * is the process that releases more often than it acquires, with that excess as the depth. A
 * greater depth or another owner would only block other processes.
 */
export const reentrantInitialStates: Beginnings = {
  at(state) {
    if (isLockFree(state)) return [];
    const [process, depth = 1] = isArray(state) ? state : [state];
    if (!Number.isSafeInteger(process) || !Number.isSafeInteger(depth) || Number(depth) < 1) {
      return 'expected the process number of the owner, or [owner, depth]';
    }
    return Array.from({ length: Number(depth) }, () => [buildAcquire(Number(process))]);
  },
  any(operations) {
    const depths = new Map<number, { now: number; least: number }>();
    for (const { f, process, outcome } of operations) {
      if (outcome === 'info') continue;
      const depth = depths.get(process) ?? { now: 0, least: 0 };
      depths.set(process, depth);
      depth.now += f === 'acquire' ? 1 : -1;
      depth.least = Math.min(depth.least, depth.now);
    }
    const [holder] = [...depths].filter(([, { least }]) => least < 0);
    if (holder === undefined) return [[]];
    const [process, { least }] = holder;
    return [Array.from({ length: -least }, () => [buildAcquire(process)])];
  },
};

/**
 * The initial states of a fenced lock: the last token, `[owner, token]` or `[null, last token]`.
 * The lowest token allows the most histories. The only candidate owner is a process whose first
 * operation is a release.
 */
export const fencedInitialStates: Beginnings = {
  at(state) {
    if (isLockFree(state)) return [];
    const [owner = null, token = null] = isArray(state) ? state : [null, state];
    const isKnown = owner === null || Number.isSafeInteger(owner);
    if (!isKnown || !Number.isSafeInteger(token) || Number(token) < -1) {
      return 'expected the last fencing token, or [owner, token]';
    }
    if (owner !== null)
      return Number(token) < 0
        ? 'expected a non-negative token'
        : [[buildAcquire(Number(owner), token)]];
    if (Number(token) < 0) return [];
    return [[buildAcquire(undefined, token)], [{ f: 'release', input: null, output: null }]];
  },
  any(operations) {
    const seen = new Set<number>();
    const first = operations.find(({ f, process, outcome }: Operation) => {
      const isFirst = !seen.has(process);
      seen.add(process);
      return isFirst && f === 'release' && outcome === 'ok';
    });
    return first === undefined ? [[]] : [[], [[buildAcquire(first.process, 0)]]];
  },
};
