import { setTimeout as sleep } from 'node:timers/promises';
import { defined } from '../../lib/assert.ts';
import { ProcessTree } from '../../lib/processes/tree.ts';
import type { ProcessResult, StartedProcess } from '../acceptance/gong.ts';
import { sendSignal } from '../acceptance/processes.ts';

const TIME_SLICE_MS = 100;

/**
 * Suspends two programs in turn until both have exited, so that each runs for half of the time.
 *
 * The speed of a shared host changes within seconds. The ratio of two consecutive measurements
 * therefore varies by 20 %, and that of two interleaved ones by about 5 %.
 */
export async function runInTimeSlices(
  first: StartedProcess,
  second: StartedProcess,
): Promise<[ProcessResult, ProcessResult]> {
  const ended = Promise.all([first.ended, second.ended]);
  const isOver = ended.then(() => true);
  let [current, next] = [createProcessTree(first), createProcessTree(second)];
  let suspended: readonly number[] = [];
  try {
    // The turns continue after the first exit, or the other program would get more time.
    do {
      const resumed = suspended;
      suspended = current.members();
      for (const pid of suspended) sendSignal(pid, 'SIGSTOP');
      for (const pid of resumed) sendSignal(pid, 'SIGCONT');
      [current, next] = [next, current];
    } while (!(await Promise.race([isOver, sleep(TIME_SLICE_MS, false)])));
  } finally {
    for (const pid of suspended) sendSignal(pid, 'SIGCONT');
  }
  return ended;
}

function createProcessTree({ child }: StartedProcess): ProcessTree {
  return new ProcessTree(defined(child.pid, 'the program did not start'));
}
