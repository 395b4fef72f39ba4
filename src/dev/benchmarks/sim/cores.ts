import { spawnSync } from 'node:child_process';

/** Lists the cores that this process may use. Returns undefined if `taskset` is missing. */
function listAllowedCores(): readonly number[] | undefined {
  const { status, stdout } = spawnSync('taskset', ['-cp', String(process.pid)], {
    encoding: 'utf8',
  });
  const list = /: *([\d,-]+)\s*$/.exec(stdout ?? '')?.[1];
  if (status !== 0 || list === undefined) return undefined;
  return list.split(',').flatMap((part) => {
    const [first = 0, last = first] = part.split('-').map(Number);
    return Array.from({ length: last - first + 1 }, (_, i) => first + i);
  });
}

function pinProcessToCores(list: readonly number[]): boolean {
  const args = ['-acp', list.join(','), String(process.pid)];
  return spawnSync('taskset', args, { encoding: 'utf8' }).status === 0;
}

/**
 * Runs `work` with all threads of the process restricted to `count` cores, including compiler and
 * GC threads.
 *
 * @returns the result, and whether the restriction was possible
 */
export async function runOnCores<T>(
  count: number,
  work: () => Promise<T>,
): Promise<{ readonly value: T; readonly isRestricted: boolean }> {
  const all = listAllowedCores();
  const isRestricted = all !== undefined && pinProcessToCores(all.slice(0, count));
  try {
    return { value: await work(), isRestricted };
  } finally {
    if (all !== undefined && isRestricted) pinProcessToCores(all);
  }
}
