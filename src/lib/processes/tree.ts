import { listProcesses, type ParentAndGroupIds, readParentAndGroup } from './usage.ts';

/**
 * The processes of one node: its process group and all descendants. The group alone is not enough,
 * because a PostgreSQL backend calls `setsid`. Empty where there is no `/proc`.
 */
export class ProcessTree {
  readonly #leader: number;
  /** Whether each process on the machine is a member. Membership outlives a parent's exit. */
  #membership = new Map<number, boolean>();

  /** @param leader - the first process of the node, which leads its process group */
  constructor(leader: number) {
    this.#leader = leader;
    this.members();
  }

  /** Returns the current members. Reads only new processes, so it is cheap enough under load. */
  members(): readonly number[] {
    const known = this.#membership;
    const pids = listProcesses();
    const added = new Map<number, ParentAndGroupIds | undefined>(
      pids.filter((pid) => !known.has(pid)).map((pid) => [pid, readParentAndGroup(pid)]),
    );
    const isMember = (pid: number): boolean => {
      const lineage = added.get(pid);
      if (lineage === undefined) return known.get(pid) ?? false;
      return pid === this.#leader || lineage.group === this.#leader || isMember(lineage.parent);
    };
    this.#membership = new Map(pids.map((pid) => [pid, isMember(pid)]));
    return pids.filter((pid) => this.#membership.get(pid) === true);
  }
}
