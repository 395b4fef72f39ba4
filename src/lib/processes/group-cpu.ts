import { readdirSync, readFileSync } from 'node:fs';
import { ProcessTree } from './tree.ts';
import { cpuSecondsOfEnded, lineageOf } from './use.ts';

/** Nanoseconds of CPU that a process has used with all of its threads that still run. Linux only. */
export function cpuNsOf(pid: number): number {
  let sum = 0;
  for (const thread of readdirSync(`/proc/${pid}/task`)) {
    // In /proc/PID/stat the same is counted in hundredths of a second: too coarse for short runs.
    const [ns] = readFileSync(`/proc/${pid}/task/${thread}/schedstat`, 'utf8').split(' ');
    sum += Number(ns);
  }
  return sum;
}

/** The CPU time that groups of processes and all their descendants use from now on. */
export class GroupCpu {
  readonly #trees: readonly ProcessTree[];
  /** Members whose parent is no member. When any other member ends, its parent inherits its CPU time. */
  readonly #roots: readonly number[];
  readonly #firstNs: number;

  /** @param groups - by their leaders' ids; none where the processes are elsewhere */
  constructor(groups: readonly number[]) {
    this.#trees = groups.map((group) => new ProcessTree(group));
    const members = this.#members();
    this.#roots = members.filter((pid) => {
      const parent = lineageOf(pid)?.parent;
      return parent !== undefined && !members.includes(parent);
    });
    this.#firstNs = totalNs(members);
  }

  /** @returns nanoseconds; undefined where nobody knows: a node has ended, or there is none */
  usedNs(): number | undefined {
    const members = this.#members();
    const isComplete = this.#roots.length > 0 && this.#roots.every((pid) => members.includes(pid));
    return isComplete ? Math.max(0, totalNs(members) - this.#firstNs) : undefined;
  }

  #members(): readonly number[] {
    return this.#trees.flatMap((tree) => tree.members());
  }
}

function totalNs(pids: readonly number[]): number {
  let sum = 0;
  for (const pid of pids) {
    try {
      sum += cpuNsOf(pid) + Math.round(cpuSecondsOfEnded(pid) * 1e9);
    } catch {
      // The process has just ended.
    }
  }
  return sum;
}
