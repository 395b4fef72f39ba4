import { type Columns, Cursor } from '../../../checker/index.ts';
import type { RunEvidence } from '../anomalies/classify.ts';
import { findWindow, type LossWindow } from './weakening.ts';

/** Returns the share of the load's successful operations that overlap a window. The final reads are no load. */
export function measureLoadShare(
  columns: Columns,
  windows: readonly LossWindow[],
  { events }: Pick<RunEvidence, 'events'>,
): number {
  const loadEnd = events.find((one) => one.type === 'stage' && one.stage === 'final-reads');
  let [completed, inside] = [0, 0];
  for (let row = 0, cursor = new Cursor(columns); row < columns.size; row++) {
    const { outcome, invokeTime } = cursor.at(row);
    if (outcome !== 'ok' || invokeTime >= (loadEnd?.time ?? Infinity)) continue;
    completed++;
    if (findWindow(cursor, { windows })) inside++;
  }
  return inside / Math.max(1, completed);
}
