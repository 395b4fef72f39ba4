import { listProcesses, type ParentAndGroupIds, readParentAndGroup } from './usage.ts';

/**
 * The processes of nodes: their process groups and all descendants. The group alone is not enough,
 * because a PostgreSQL backend calls `setsid`. Empty where there is no `/proc`.
 */
export class ProcessTree {
  readonly #leaders: readonly number[];
  /** Whether each process on the machine is a member. Membership outlives a parent's exit. */
  #membership = new Map<number, boolean>();

  /** @param leaders - the first process of each node, which leads its process group */
  constructor(...leaders: readonly number[]) {
    this.#leaders = leaders;
    this.members();
  }

  /** Returns the current members. Reads only new processes, so it is cheap enough under load. */
  members(): readonly number[] {
    const [known, leaders] = [this.#membership, this.#leaders];
    if (leaders.length === 0) return [];
    const pids = listProcesses();
    const added = new Map<number, ParentAndGroupIds | undefined>(
      pids.filter((pid) => !known.has(pid)).map((pid) => [pid, readParentAndGroup(pid)]),
    );
    const isMember = (pid: number): boolean => {
      const lineage = added.get(pid);
      if (lineage === undefined) return known.get(pid) ?? false;
      return leaders.includes(pid) || leaders.includes(lineage.group) || isMember(lineage.parent);
    };
    this.#membership = new Map(pids.map((pid) => [pid, isMember(pid)]));
    return pids.filter((pid) => this.#membership.get(pid) === true);
  }
}
