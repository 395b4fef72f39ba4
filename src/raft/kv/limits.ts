/**
 * Request limits. The state machine enforces the last four itself, so replicas with different
 * values would diverge.
 */

/** The limit on the comparisons of a transaction, and on the operations in each branch. */
export const TXN_OPERATIONS_MAX = 128;
/** The longest TTL of a lock or a session. */
export const TTL_MS_MAX: number = 24 * 60 * 60 * 1000;

/** The limit for a value that grows by appends, in UTF-16 units because these are free to count. */
export const APPENDED_VALUE_LENGTH_MAX: number = 256 * 1024;
/** The limit on the size of a transaction's response, in UTF-16 units. */
export const TXN_RESPONSE_CHARS_MAX: number = 1024 * 1024;
/** Sets are limited because a read returns all elements at once. */
export const SET_SIZE_LIMITS: { readonly elements: number; readonly units: number } = {
  elements: 65_536,
  units: 1024 * 1024,
};
/** The limit on the responses that one session caches for retries. */
export const RESPONSE_CACHE_LIMITS: { readonly count: number; readonly units: number } = {
  count: 256,
  units: 1024 * 1024,
};
