import type { Json, Operation } from '../history/history.ts';
import { isArray } from '../history/json.ts';
import type { Beginnings, FirstOperation } from './beginning.ts';

function acquire(process?: number, token: Json = null): FirstOperation {
  const by = process === undefined ? {} : { process };
  return { f: 'acquire', input: null, output: token, ...by };
}

function isFree(state: Json): boolean {
  return state === null || state === false || state === 'free';
}

/** Of a lock without owners: `true` or `"held"`, `false` or `"free"`. */
export const mutexBeginnings: Beginnings = {
  at(state) {
    if (isFree(state)) return [];
    return state === true || state === 'held'
      ? [[acquire()]]
      : 'expected true where it was held, or false';
  },
  any: () => [[], [[acquire()]]],
};

/**
 * Of a lock of processes, which may acquire again: the process that holds it, or `[process, how often]`. Held at first
 * it was by the process that releases more than it acquires, as often as that; more often, or by another
 * process, only keeps the others out.
 */
export const reentrantBeginnings: Beginnings = {
  at(state) {
    if (isFree(state)) return [];
    const [process, depth = 1] = isArray(state) ? state : [state];
    if (!Number.isSafeInteger(process) || !Number.isSafeInteger(depth) || Number(depth) < 1) {
      return 'expected the number of the process that held it, or [process, how often]';
    }
    return Array.from({ length: Number(depth) }, () => [acquire(Number(process))]);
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
    return [Array.from({ length: -least }, () => [acquire(process)])];
  },
};

/**
 * Of a lock with tokens: the last token that was given, `[process that holds it, its token]` or `[null, last token]`.
 * The less the last token was, the more may follow. Held at first it was by the process whose first operation is
 * a release.
 */
export const fencedBeginnings: Beginnings = {
  at(state) {
    if (isFree(state)) return [];
    const [owner = null, token = null] = isArray(state) ? state : [null, state];
    const isKnown = owner === null || Number.isSafeInteger(owner);
    if (!isKnown || !Number.isSafeInteger(token) || Number(token) < -1) {
      return 'expected the last token, or [process that held it, its token]';
    }
    if (owner !== null)
      return Number(token) < 0 ? 'expected a token from 0' : [[acquire(Number(owner), token)]];
    if (Number(token) < 0) return [];
    return [[acquire(undefined, token)], [{ f: 'release', input: null, output: null }]];
  },
  any(operations) {
    const seen = new Set<number>();
    const first = operations.find(({ f, process, outcome }: Operation) => {
      const isFirst = !seen.has(process);
      seen.add(process);
      return isFirst && f === 'release' && outcome === 'ok';
    });
    return first === undefined ? [[]] : [[], [[acquire(first.process, 0)]]];
  },
};
