import type { OwnModel } from '../../index.ts';

const TOKENS_MAX = 5;

/**
 * A token bucket that may refill at any time: `allow` takes a token and returns true, or returns
 * false if there is none. The bucket may hold anything from its last count to `TOKENS_MAX`.
 */
export const model: OwnModel<number> = {
  name: 'rate-limiter',
  about: 'a token bucket; allow returns false only if no token is left',
  functions: ['allow'],
  initial: TOKENS_MAX,
  isNondeterministic: true,
  step(left) {
    const found = Array.from({ length: TOKENS_MAX - left + 1 }, (_, more) => left + more);
    return found.map((tokens) =>
      tokens > 0 ? { state: tokens - 1, output: true } : { state: 0, output: false },
    );
  },
  describe: (left) => `${left} left`,
};
