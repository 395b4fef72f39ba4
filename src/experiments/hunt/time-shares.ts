/** A claim on the search time. Shares are weights, and need not add up to 1. */
export interface Claim {
  readonly name: string;
  readonly share: number;
}

/** Divides the search time among claims whose shares may change. A claim earns no credit while it is absent. */
export class TimeShares {
  readonly #creditsNs: Map<string, number>;

  constructor(creditsNs: Readonly<Record<string, number>>) {
    this.#creditsNs = new Map(Object.entries(creditsNs));
  }

  get creditsNs(): Readonly<Record<string, number>> {
    return Object.fromEntries(this.#creditsNs);
  }

  /** Sorts claims by how far they would be below their shares after the next trial, furthest first. */
  order<Some extends Claim>(claims: readonly Some[], lengthNs: number): Some[] {
    const total = claims.reduce((sum, { share }) => sum + share, 0);
    const deficitNs = ({ name, share }: Claim): number =>
      this.creditNs(name) + (lengthNs * share) / total;
    return claims.toSorted((a, b) => deficitNs(b) - deficitNs(a));
  }

  /** Accounts for a trial of one of the claims. */
  spend(claims: readonly Claim[], name: string, lengthNs: number): void {
    const total = claims.reduce((sum, { share }) => sum + share, 0);
    for (const one of claims) this.add(one.name, (lengthNs * one.share) / total);
    this.add(name, -lengthNs);
  }

  creditNs(name: string): number {
    return this.#creditsNs.get(name) ?? 0;
  }

  add(name: string, ns: number): void {
    this.#creditsNs.set(name, Math.round(this.creditNs(name) + ns));
  }
}
