import { readdirSync, readFileSync } from 'node:fs';
import { ProcessTree } from './tree.ts';
import { readChildCpuSeconds, readParentAndGroup } from './usage.ts';

/** Returns the CPU time of all live threads of a process, in nanoseconds. Linux only. */
export function readCpuNs(pid: number): number {
  let sum = 0;
  for (const thread of readdirSync(`/proc/${pid}/task`)) {
    // /proc/PID/stat counts in hundredths of a second, which is too coarse for short runs.
    const [ns] = readFileSync(`/proc/${pid}/task/${thread}/schedstat`, 'utf8').split(' ');
    sum += Number(ns);
  }
  return sum;
}

/** Measures the CPU time that process groups and their descendants use after construction. */
export class ProcessGroupCpuMeter {
  readonly #tree: ProcessTree;
  /**
   * The members whose parent is not a member. Any other member's CPU time passes to its parent on
   * exit.
   */
  readonly #roots: readonly number[];
  readonly #firstNs: number;

  /** @param groups - the pids of the group leaders; empty if the nodes are remote */
  constructor(groups: readonly number[]) {
    this.#tree = new ProcessTree(...groups);
    const members = this.#tree.members();
    this.#roots = members.filter((pid) => {
      const parent = readParentAndGroup(pid)?.parent;
      return parent !== undefined && !members.includes(parent);
    });
    this.#firstNs = totalCpuNs(members);
  }

  /** Returns the CPU time used so far; undefined if a node has exited or none is local. */
  readCpuTimeNs(): number | undefined {
    const members = this.#tree.members();
    const isComplete = this.#roots.length > 0 && this.#roots.every((pid) => members.includes(pid));
    return isComplete ? Math.max(0, totalCpuNs(members) - this.#firstNs) : undefined;
  }
}

function totalCpuNs(pids: readonly number[]): number {
  let sum = 0;
  for (const pid of pids) {
    try {
      sum += readCpuNs(pid) + Math.round(readChildCpuSeconds(pid) * 1e9);
    } catch {
      // The process has just ended.
    }
  }
  return sum;
}
