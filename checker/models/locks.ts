import {
  fencedInitialStates,
  mutexInitialStates,
  reentrantInitialStates,
} from '../initial-state/locks.ts';
import type { Json, Operation } from '../history/history.ts';
import { isArray } from '../history/json.ts';
import { REJECTED, type Model } from './model.ts';
import {
  buildModelValidation,
  rejectUnappliedOperation,
  formatTruncatedValue,
} from './register.ts';
import { describeCall } from './describe.ts';
import { exampleOperation } from './example-operation.ts';

const EXAMPLE_OPERATIONS = [
  exampleOperation('acquire', null, null, ''),
  exampleOperation('release', null, null, ''),
];
const LOCK_VALIDATORS = { acquire: rejectUnappliedOperation, release: rejectUnappliedOperation };

/**
 * A lock without owners that starts free: any process may `release` it while it is held. A failed
 * attempt is recorded as `fail`. The state is `true` if the lock is held.
 */
export const mutex: Model = {
  ...buildModelValidation('mutex', LOCK_VALIDATORS),
  about: 'a lock that any process may release',
  words: EXAMPLE_OPERATIONS,
  structure: 'mutex',
  initial: false,
  begins: mutexInitialStates,
  step: (state, { f }) => (state === (f === 'release') ? !state : REJECTED),
  isReadOnly: () => false,
  effectKey: ({ f }) => f,
  describe: (operation) => describeCall(operation),
  describeState: (state) => (state === true ? 'held' : 'free'),
  explainRejection: (state) => (state === true ? 'the lock is held' : 'the lock is free'),
};

/**
 * A reentrant lock that starts free. The owner may `acquire` it again and must `release` it as
 * often. If a crashed acquire took effect, its retired process holds the lock. The state is null or
 * [owner, depth].
 */
export const reentrantMutex: Model = {
  ...buildModelValidation('reentrant-mutex', LOCK_VALIDATORS),
  about: 'a lock that is reentrant for the process that holds it',
  words: EXAMPLE_OPERATIONS,
  structure: 'reentrant-mutex',
  initial: null,
  begins: reentrantInitialStates,
  step(state, { f, process }) {
    const { owner, value: depth } = parseLockState(state, 0);
    if (f === 'acquire') {
      return owner === null || owner === process ? [process, depth + 1] : REJECTED;
    }
    if (owner !== process) return REJECTED;
    return depth === 1 ? null : [process, depth - 1];
  },
  isReadOnly: () => false,
  effectKey: ({ f, process }) => `${f} ${process}`,
  describe: (operation) => describeCall(operation),
  describeState(state) {
    const { owner, value: depth } = parseLockState(state, 0);
    if (owner === null) return 'free';
    return `held by process ${owner}${depth === 1 ? '' : `, ${depth} times`}`;
  },
  explainRejection: (state) => describeLockOwner(parseLockState(state, 0).owner),
};

/**
 * A non-reentrant lock with fencing tokens that starts free. `acquire` returns a non-negative token
 * greater than all earlier ones, and only the owner may `release`. The unknown token of a crashed
 * acquire is assumed to lie between its neighbours, as if tokens were dense, so the last token is
 * unchanged. The state is [owner or null, last token or -1].
 */
export const fencedLock: Model = {
  ...buildModelValidation('fenced-lock', {
    acquire: (operation) => validateGrantedToken(operation) ?? rejectUnappliedOperation(operation),
    release: rejectUnappliedOperation,
  }),
  about: 'a lock whose acquire returns an increasing fencing token',
  words: [
    exampleOperation('acquire', null, 7, 'returns a token greater than all earlier tokens'),
    exampleOperation('release', null, null, 'only the owner may release the lock'),
  ],
  structure: 'fenced-lock',
  initial: [null, -1],
  begins: fencedInitialStates,
  step(state, { f, process, outcome, output }) {
    const { owner, value: last } = parseLockState(state, -1);
    if (f === 'release') return owner === process ? [null, last] : REJECTED;
    if (owner !== null) return REJECTED;
    if (outcome === 'info') return [process, last];
    return Number(output) > last ? [process, Number(output)] : REJECTED;
  },
  isReadOnly: () => false,
  effectKey: ({ f, process, outcome, output }) =>
    f === 'acquire' && outcome === 'ok'
      ? `acquire ${process} ${Number(output)}`
      : `${f} ${process}`,
  describe: (operation) =>
    describeCall(
      operation,
      operation.f === 'acquire' ? `token ${formatTruncatedValue(operation.output)}` : undefined,
    ),
  describeState(state) {
    const { owner, value: last } = parseLockState(state, -1);
    const tokens = last < 0 ? 'no token issued' : `last token ${last}`;
    return `${owner === null ? 'free' : `held by process ${owner}`}, ${tokens}`;
  },
  explainRejection(state, { f, output }) {
    const { owner, value: last } = parseLockState(state, -1);
    if (f === 'release' || owner !== null) return describeLockOwner(owner);
    return `the operation returned token ${formatTruncatedValue(output)}, but token ${last} had already been issued`;
  },
};

export function isFencingToken(value: Json): boolean {
  return Number.isSafeInteger(value) && Number(value) >= 0;
}

export function validateGrantedToken({ outcome, output }: Operation): string | undefined {
  if (outcome === 'info' || isFencingToken(output)) return undefined;
  return `acquire returned ${formatTruncatedValue(output)}, expected a non-negative integer token`;
}

/** Parses a state [owner, number]. `otherwise` is the number for a null state. */
function parseLockState(
  state: Json,
  otherwise: number,
): { readonly owner: number | null; readonly value: number } {
  if (!isArray(state)) return { owner: null, value: otherwise };
  const [owner, value] = state;
  return { owner: typeof owner === 'number' ? owner : null, value: Number(value) };
}

function describeLockOwner(owner: number | null): string {
  return owner === null ? 'the lock is free' : `the lock is held by process ${owner}`;
}
