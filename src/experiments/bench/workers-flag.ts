import { availableParallelism } from 'node:os';
import { usageError } from '../../lib/failure-message.ts';
import { parseIntegerFlag } from '../../plan/flags/flag-values.ts';
import type { SystemUnderTest } from '../../plan/system.ts';

export interface WorkerSettings {
  readonly workers: number;
  /** False if the only worker is Gong's own process. */
  readonly hasWorkerProcesses: boolean;
}

const WORKERS_MAX = 64;
/** More workers rarely add throughput, and each needs about 100 MB. */
const DEFAULT_WORKERS_MAX = 8;

/**
 * By default, a built-in target gets half of the cores that remain if each node takes one. The user's
 * clients get one worker, because they may depend on the state of their module.
 *
 * @throws UserError (`usage`, GONG-E790) if only Gong's own process can reach the nodes
 */
export function parseWorkersFlag(
  text: string | undefined,
  { target, clusterKind, nodes }: Pick<SystemUnderTest, 'target' | 'clusterKind' | 'nodes'>,
  cores: number = availableParallelism(),
): WorkerSettings {
  const isBound = clusterKind.loadTarget !== undefined || target.loadClusterAccess !== undefined;
  const prefersOwnProcess = isBound || target.hasCustomClients === true;
  const free = Math.floor((cores - (clusterKind.startsNodes ? nodes : 0)) / 2);
  const standard = prefersOwnProcess ? 1 : Math.max(1, Math.min(free, DEFAULT_WORKERS_MAX));
  const workers =
    text === undefined
      ? standard
      : parseIntegerFlag('--workers', text, { min: 1, max: WORKERS_MAX });
  if (workers === 1 || !isBound)
    return { workers, hasWorkerProcesses: workers > 1 || !prefersOwnProcess };
  throw usageError({
    code: 'GONG-E790',
    what: `--workers ${workers} cannot be used with ${target.name}`,
    why: "only Gong's own process has the connections or credentials for these nodes",
    fix: 'remove --workers',
  });
}
