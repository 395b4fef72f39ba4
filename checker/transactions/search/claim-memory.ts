import type { Claim } from './problem.ts';

/** Estimated sizes. Each guess that a claim rests on also has an entry for it in a set. */
const [CLAIM_BYTES, GUESS_BYTES, LINK_BYTES] = [400, 48, 64];

/**
 * Estimates the memory of claims by reference counting. A claim stays in memory while it is in force
 * or while the cycle of another such claim contains it, so a long search can accumulate many.
 */
export class ClaimMemory {
  bytes = 0;

  retain(claim: Claim): void {
    this.#change(claim, 1);
  }

  release(claim: Claim): void {
    this.#change(claim, -1);
  }

  #change(root: Claim, change: 1 | -1): void {
    const stack = [root];
    for (let claim = stack.pop(); claim !== undefined; claim = stack.pop()) {
      const wasLive = claim.references > 0;
      claim.references += change;
      if (wasLive === claim.references > 0) continue;
      const { guesses, otherwise = [] } = claim;
      this.bytes +=
        change * (CLAIM_BYTES + GUESS_BYTES * guesses.length + LINK_BYTES * otherwise.length);
      for (const link of otherwise) if (link.claim !== undefined) stack.push(link.claim);
    }
  }
}
