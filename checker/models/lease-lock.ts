import type { Json, Operation } from '../history/history.ts';
import { isArray, asArrayOrEmpty } from '../history/json.ts';
import { REJECTED, type Model } from './model.ts';
import { buildModelValidation, formatTruncatedValue } from './register.ts';
import { describeCall } from './describe.ts';
import { isFencingToken, validateGrantedToken } from './locks.ts';
import { unappliedOpExample, exampleOperation } from './example-operation.ts';

/**
 * A lock with fencing tokens and leases. `acquire` takes a lease duration (null if it outlasts the
 * history) and returns a non-negative token greater than all earlier ones. `release` takes the
 * token, and `renew` [token, duration]. With `applied: false`, an `acquire` observed that the lock
 * was held, and the others that it was not held with this token.
 *
 * The history does not show the lock's clock. A lease may therefore expire at any time: the lock
 * may be granted again, or the token rejected, after which that token is never valid again. A lock
 * without a lease is held until it is released. Expiry takes effect only when it is observed, which
 * keeps the model deterministic.
 *
 * The token of a crashed acquire is unknown and assumed to lie between the neighbouring observed
 * tokens, as if tokens were dense. A later renewal or release reveals it.
 *
 * The state is [holder, last token or -1]. The holder is null or [token or null, may expire].
 */
export const leaseLock: Model = {
  ...buildModelValidation('lease-lock', {
    acquire: (operation) => (operation.applied ? validateGrantedToken(operation) : undefined),
    renew: validateTokenArgument,
    release: validateTokenArgument,
  }),
  about: 'an expiring lock with fencing tokens, renewed and released by token',
  words: [
    exampleOperation(
      'acquire',
      5,
      7,
      'takes a lease duration (null for no expiry); returns a token greater than all earlier tokens',
    ),
    unappliedOpExample('acquire', 5, 'the lock was already held'),
    exampleOperation('renew', [7, 5], [7, 5], 'renews the lease of token 7 for a duration of 5'),
    unappliedOpExample('renew', [7, 5], 'the lock was not held with token 7'),
    exampleOperation('release', 7, 7, 'the value is the token'),
    unappliedOpExample('release', 7, 'the lock was not held with token 7'),
  ],
  initial: [null, -1],
  step(state, operation) {
    const { holder, last } = parseLockState(state);
    const { f, input, output, outcome, applied } = operation;
    if (f === 'acquire') {
      if (!applied) return holder === undefined ? REJECTED : state;
      if (holder?.mayExpire === false) return REJECTED;
      if (outcome === 'info') return [[null, input !== null], last];
      return Number(output) > last ? [[Number(output), input !== null], Number(output)] : REJECTED;
    }
    const named = Number(tokenOf(input));
    if (!applied) {
      // An unknown token may differ from the named one.
      if (holder?.token !== named) return state;
      // The lease has expired, so the token is invalid from now on.
      return holder.mayExpire ? [null, last] : REJECTED;
    }
    if (holder === undefined) return REJECTED;
    const isHolder = holder.token === undefined ? named > last : holder.token === named;
    if (!isHolder) return REJECTED;
    return f === 'release' ? [null, named] : [[named, leaseDurationOf(input) !== null], named];
  },
  // A renewal may reveal an unknown token, and a rejected renewal or release an expiry.
  isReadOnly: ({ f, applied }) => f === 'acquire' && !applied,
  effectKey({ f, input, output, outcome, applied }) {
    if (f === 'acquire') {
      if (!applied) return 'acquire refused';
      const token = outcome === 'ok' ? Number(output) : '?';
      return `acquire ${token}${input === null ? '' : ' for a time'}`;
    }
    const token = Number(tokenOf(input));
    if (!applied) return `${token} refused`;
    return `${f} ${token}${f === 'renew' && leaseDurationOf(input) !== null ? ' for a time' : ''}`;
  },
  describe(operation) {
    const { f, outcome, applied, output } = operation;
    if (outcome === 'ok' && !applied) return describeCall(operation, 'refused');
    return describeCall(
      operation,
      f === 'acquire' ? `token ${formatTruncatedValue(output)}` : undefined,
    );
  },
  describeState(state) {
    const { holder, last } = parseLockState(state);
    const tokens = last < 0 ? 'no token issued' : `last token ${last}`;
    return `the lock ${describeHolder(holder)}, ${tokens}`;
  },
  explainRejection(state, { f, input, output, applied }) {
    const { holder, last } = parseLockState(state);
    const isHeld = `the lock is ${describeHolder(holder)}`;
    if (!applied) return `the operation was refused, but ${isHeld}`;
    if (f !== 'acquire')
      return `the operation used token ${formatTruncatedValue(tokenOf(input))}, but ${isHeld}`;
    if (holder?.mayExpire === false) return isHeld;
    return `the operation returned token ${formatTruncatedValue(output)}, but token ${last} had already been issued`;
  },
};

function validateTokenArgument({ f, input }: Operation): string | undefined {
  if (f === 'renew' && asArrayOrEmpty(input).length !== 2)
    return `renew has value ${formatTruncatedValue(input)}, expected [token, time]`;
  if (isFencingToken(tokenOf(input))) return undefined;
  return `${f} has value ${formatTruncatedValue(input)}, expected a non-negative integer token`;
}

/** Returns the token argument of a release or a renewal. */
function tokenOf(input: Json): Json {
  return isArray(input) ? (input[0] ?? null) : input;
}

function leaseDurationOf(input: Json): Json {
  return isArray(input) ? (input[1] ?? null) : null;
}

interface LeaseHolder {
  /** Undefined after a crashed acquire. */
  readonly token: number | undefined;
  readonly mayExpire: boolean;
}

function parseLockState(state: Json): { holder: LeaseHolder | undefined; last: number } {
  const [held = null, last = -1] = asArrayOrEmpty(state);
  if (!isArray(held)) return { holder: undefined, last: Number(last) };
  const token = typeof held[0] === 'number' ? held[0] : undefined;
  return { holder: { token, mayExpire: held[1] === true }, last: Number(last) };
}

function describeHolder(holder: LeaseHolder | undefined): string {
  if (holder === undefined) return 'free';
  const token = holder.token === undefined ? 'an unknown token' : `token ${holder.token}`;
  return `held with ${token}${holder.mayExpire ? ' on a lease' : ''}`;
}
