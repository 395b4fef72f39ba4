import type { Claim } from './problem.ts';

/**
 * Estimated sizes in bytes. Each guess that a claim depends on also has a set entry for the claim.
 */
const [CLAIM_BYTES, GUESS_BYTES, LINK_BYTES] = [400, 48, 64];

/**
 * Estimates the memory of write-order claims by reference counting. A claim is live while it is
 * active or while the cycle of a live claim contains it, so a long search can accumulate many.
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
