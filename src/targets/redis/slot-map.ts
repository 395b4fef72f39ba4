import type { ClusterLayout, ClusterMember } from './layout.ts';
import { SLOT_COUNT } from './slots.ts';

/** The owner of each slot, which all clients of a process share and correct. */
export class SlotMap {
  readonly #members: ReadonlyMap<string, ClusterMember>;
  readonly #owners = Array.from<ClusterMember | undefined>({ length: SLOT_COUNT });

  constructor({ members }: ClusterLayout) {
    const firstWins = members.toReversed();
    this.#members = new Map(firstWins.map((one) => [one.url, one]));
    for (const member of firstWins)
      for (const [first, last] of member.slots) this.#owners.fill(member, first, last + 1);
  }

  findMember(url: string): ClusterMember | undefined {
    return this.#members.get(url);
  }

  findOwner(slot: number): ClusterMember | undefined {
    return this.#owners[slot];
  }

  /** Follows a `MOVED`. An `ASK` concerns one request, and changes no owner. */
  move(slot: number, url: string): void {
    if (slot < SLOT_COUNT) this.#owners[slot] = this.#members.get(url);
  }
}
