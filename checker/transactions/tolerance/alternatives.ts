import type { Anomaly, Step } from '../anomaly.ts';
import { classifyCycle, cycleSuffixOf } from '../names.ts';
import { runTask, WorkMeter } from '../task.ts';
import { classifyMissedWrite } from '../visibility/classify.ts';
import type { WriteIndex } from '../writes.ts';

/**
 * Returns the names of the anomalies that the history may have instead of a reported cycle.
 *
 * A proof has one cycle for each order of writes that it excludes, and only one of them exists. A
 * read of a retried value may have seen the aborted attempt.
 */
export function listAlternatives({ cycle }: Anomaly, writes: WriteIndex): ReadonlySet<string> {
  const names = new Set<string>();
  const cycles = new Set<readonly Step[]>(cycle && [cycle]);
  for (const each of cycles) {
    for (const step of each) {
      if ('otherwise' in step && step.otherwise !== undefined) cycles.add(step.otherwise);
      if (!('key' in step) || step.before === undefined) continue;
      if (writes.attempts.has(writes.findWriteRow(step.key, step.before))) names.add('G1a');
    }
  }
  for (const each of cycles.size > 1 ? cycles : []) {
    names.add(classifyCycle(each) + cycleSuffixOf(new Set(each.map(({ type }) => type))));
    const missedWrite = runTask(classifyMissedWrite([each], new WorkMeter()));
    if (missedWrite !== undefined) names.add(missedWrite.name);
  }
  return names;
}
