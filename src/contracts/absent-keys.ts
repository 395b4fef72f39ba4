/**
 * A request that tests conditions on absent keys: a `cas` from null on a new key (`create`) or on a
 * deleted one (`recreate`), a `cas` that expects a value of an absent key (`expect`), or a `delete`.
 */
export type AbsentKeyRequest = 'create' | 'expect' | 'delete' | 'recreate';

/** A request that a run has not tested, although its target has the function. */
export interface OmittedRequest {
  readonly request: AbsentKeyRequest;
  readonly why: string;
}

/** The keys of these tests are numbered like all others, and precede the marker keys. */
export const ABSENT_TEST_KEYS = { first: 900_000_000, count: 100_000_000 } as const;
const KEY_PATTERN = /^k9\d{8}$/;

export function isAbsentTestKey(key: string | undefined): boolean {
  return key?.length === 10 && KEY_PATTERN.test(key);
}
