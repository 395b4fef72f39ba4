// Notes on a pass that proves less than its headline suggests.
import {
  Cursor,
  type Columns,
  type Model,
  type Operation,
} from '../../../checker/linearizability.ts';
import { asArrayOrEmpty } from '../../../checker/internal.ts';
import { plural } from '../../lib/text.ts';
import type { JudgeVerdict } from '../../results/verdict.ts';

/** The functions and transaction steps whose acknowledgement reveals nothing about the state. */
const BLIND_UPDATES: ReadonlySet<unknown> = new Set([
  'write',
  'w',
  'put',
  'delete',
  'append',
  'add',
  'enqueue',
  'push',
  'transfer',
]);

export function listPassNotes(
  { valid, completed, crashed, failed }: JudgeVerdict,
  columns: Columns,
  model: Model,
): readonly string[] {
  // A custom model, which has no `words`, may check the response to any function.
  if (valid !== true || completed === 0 || model.words === undefined) return [];
  if (model.name === 'echo' && crashed + failed > 0)
    return [
      `${plural(crashed + failed, 'request')} received no echo; Maelstrom rejects such a history`,
    ];
  const cursor = new Cursor(columns);
  for (let row = 0; row < columns.size; row++) if (observesState(cursor.at(row))) return [];
  return ['no read completed, so the history cannot show a lost write or a stale read'];
}

function observesState({ f, input, outcome, applied }: Operation): boolean {
  if (outcome !== 'ok') return false;
  const steps = f === 'txn' && Array.isArray(input) ? input : [[f]];
  return !applied || steps.some((step) => !BLIND_UPDATES.has(asArrayOrEmpty(step)[0]));
}
