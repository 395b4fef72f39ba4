// The histories in the tests and reports of Elle, by Kyle Kingsbury and contributors
// (https://github.com/jepsen-io/elle: list_append_test.clj, rw_register_test.clj). Only the facts
// are taken. Where Elle tests one function on values that nobody wrote, a writer is added.
import type { Level } from '../levels.ts';
import { checkAgainstBruteForce } from './cross-check.ts';
import { type StoredObjectType, parseTransactionShorthand } from './small-history.ts';

/** A history with Elle's verdict. */
export interface ElleCase {
  readonly objects: StoredObjectType;
  /**
   * The history in the notation of `parseTransactionShorthand`. `|` separates concurrent transactions, and
   * `>` sequential ones.
   */
  readonly history: string;
  readonly level: Level;
  /** The anomaly for which Elle rejects the level, under Gong's name for it, or `none`. */
  readonly elle: string;
  /** The anomaly that Gong reports, if it differs. Brute force confirms Gong's verdict. */
  readonly gong?: string | undefined;
}

type ElleCaseRow = readonly [history: string, level: Level, elle: string, gong?: string];

const READ_UNCOMMITTED = 'read-uncommitted';
const READ_COMMITTED = 'read-committed';
const SNAPSHOT_ISOLATION = 'snapshot-isolation';
const STRONG_SESSION_SI = 'strong-session-snapshot-isolation';
const SERIALIZABLE = 'serializable';
const STRICT_SERIALIZABLE = 'strict-serializable';

const LIST_CASE_ROWS: readonly ElleCaseRow[] = [
  ['ax1', SERIALIZABLE, 'none'],
  ['rx', SERIALIZABLE, 'none'],
  ['!ax1', SERIALIZABLE, 'none'],
  ['ax1 | rx1', SERIALIZABLE, 'none'],
  ['rx | ax1', SERIALIZABLE, 'none'],
  ['rx | ax1 | rx1', SERIALIZABLE, 'none'],
  ['rx | ax1 | ax2', SERIALIZABLE, 'none'],
  ['ax2 | ax1 | rx1,2', SERIALIZABLE, 'none'],
  ['ax1 | rx1 | ax2 | rx1,2', SERIALIZABLE, 'none'],
  ['az1 ax1 ay1 | rx1 ay2 | ry1,2 az3 | rz1,3', SERIALIZABLE, 'none'],
  ['?ax2 ry | ax1 ay1 | rx1,2 ry1', SERIALIZABLE, 'none'],
  ['ax1 rx1 ax2', SERIALIZABLE, 'none'],
  ['ax1 ax2 ay5 ay6 | ry5,6 ax3 rx1,2,3 ax4 rx1,2,3,4', SERIALIZABLE, 'none'],
  ['rx ax1 ax2 > rx1,2', STRICT_SERIALIZABLE, 'none'],
  ['rx5 ay1 > ry az2 > rz at3 > rt3 au4 > ru ax5', SNAPSHOT_ISOLATION, 'none'],
  ['ax1 ay1 | ax2 ay2 | rx1,2 ry2,1', READ_UNCOMMITTED, 'G0'],
  ['ax1 ay1 | ax2 ay2 | ax3 ay3 | rx1,2 | ry2', READ_UNCOMMITTED, 'G0'],
  ['!ax1 | rx1', READ_COMMITTED, 'G1a'],
  ['ay3 | rx1 ax2 | rx1,2 ry3 | !ax1', READ_COMMITTED, 'G1a'],
  ['ax1 ax2 > rx1', READ_COMMITTED, 'G1b'],
  ['ax3 ay3 | rx1 | rx1,2 ry3 | ax1 ax2 | rx1,2,3', READ_COMMITTED, 'G1b'],
  ['ax1 ry1 | ax2 ay1 | rx1,2', READ_COMMITTED, 'G1c'],
  ['ax1 ry1 | ax2 ay1 | rx1,2 ry1', READ_COMMITTED, 'G1c'],
  ['!ax1 | ax2 | rx1,2', READ_COMMITTED, 'dirty-update'],
  ['!ax1 | ?ax2 | ax3 | rx1,2,3', READ_COMMITTED, 'dirty-update'],
  ['ax1 ry1 | ax2 | ax3 ay1 | rx1,3 | rx1,2,3', READ_COMMITTED, 'incompatible-order'],
  ['ax1 ry1 | ax2 ay1 | rx1,2,1', READ_UNCOMMITTED, 'duplicate-elements'],
  ['ax1 ay1 | ax2 ry | rx1,2', SNAPSHOT_ISOLATION, 'G-single'],
  ['ax1 > rx1 ry > ay1 > ry1 rx', SNAPSHOT_ISOLATION, 'G-nonadjacent'],
  ['ax0 > rx0 ax1 > rx0 ax2', SNAPSHOT_ISOLATION, 'lost-update'],
  ['ax1 ry | ay1 rx', SERIALIZABLE, 'G2-item'],
  ['rx ay1 | ry ax1', 'repeatable-read', 'G2-item'],
  ['rx ay1 | ry ax1 | rx1 ry1', SERIALIZABLE, 'G2-item'],
  ['ax1 > ax2 > rx1 > rx1,2', STRICT_SERIALIZABLE, 'G-single-realtime'],
  ['ax1 > 1:ax2 > 1:rx1 > rx1,2', STRONG_SESSION_SI, 'G-single-process'],
  ['rx rz1 > 1:ax1 > 1:rz > az1', STRONG_SESSION_SI, 'G-nonadjacent-process'],
  ['ax1 ax2 | rx1,2 ax3 rx1,2', SERIALIZABLE, 'internal'],
  ['ax1 ax2 | ax4 | rx1,2 ax3 rx1,2,3,4', SERIALIZABLE, 'internal'],
  ['ax1 ax2 | rx1,2 ax3 rx1', SERIALIZABLE, 'internal'],
  ['ax1 ax2 ax4 | ax3 rx1,2,3,4', SERIALIZABLE, 'internal'],
  ['ax3 rx', SERIALIZABLE, 'internal'],
  // Gong reports the same contradiction under another name.
  ['ax0 | ax1 | ax2 | rx1,2 ax3 rx0,2,3', SERIALIZABLE, 'internal', 'incompatible-order'],
  // The two cases of elle#21: a cycle through a session, and reads of a transaction's later writes.
  ['rx1 ay1 > 2:ry1 > 2:ax1', STRONG_SESSION_SI, 'G1c-process'],
  ['ax0 | ax2 | rx0,1,2 ax1', SERIALIZABLE, 'future-read', 'internal'],
  ['ax1 rx0,1 ax0 ax3', SERIALIZABLE, 'future-read', 'internal'],
];

const REGISTER_CASE_ROWS: readonly ElleCaseRow[] = [
  ['wx1 | rx1', SERIALIZABLE, 'none'],
  ['wy2 | ry2 wx2 rx2 wx1 rx1', SERIALIZABLE, 'none'],
  ['wx1 wx2 | rx rx2', READ_COMMITTED, 'none'],
  ['wx1 wy2 | wx2 wy1', READ_UNCOMMITTED, 'none'],
  ['wx0 wy0 | rx0 ry0 wx1 | rx0 ry0 wy1', READ_COMMITTED, 'none'],
  ['rx2 | !wx2', READ_COMMITTED, 'G1a'],
  ['rx2 | wx2 wx1', READ_COMMITTED, 'G1b'],
  ['wx1 wx2 | rx1', READ_COMMITTED, 'G1b'],
  ['rx0 wx1 > rx1 wx0', READ_COMMITTED, 'G1c'],
  ['rx0 wy1 > ry1 wx0', READ_COMMITTED, 'G1c'],
  ['wx1 ry1 | wy1 rx1', READ_COMMITTED, 'G1c'],
  ['wx1 | rx1 wx2 rx1', SERIALIZABLE, 'internal'],
  ['wx1 | wx2 | rx1 rx2', SERIALIZABLE, 'internal'],
  ['rx ry1 | wy1 wx2', SERIALIZABLE, 'G-single'],
  ['wy1 | ry1 wx1 wy2 | rx1 ry1', SERIALIZABLE, 'G-single'],
  ['wx1 wy1 | rx1 ry1 | rx1 wy2 | ry1 wx2', SERIALIZABLE, 'G2-item'],
  ['wx0 > rx0 wx1 > rx0 wx2', SNAPSHOT_ISOLATION, 'lost-update'],
  // The value 2 is never written. Elle's test notes that accepting the first history is a bug.
  ['wx1 > rx2', STRICT_SERIALIZABLE, 'none', 'unwritten-element'],
  ['wx1 > rx2 > rx1', STRICT_SERIALIZABLE, 'cyclic-versions', 'unwritten-element'],
  // Elle's tests assume that each key is sequentially consistent. Gong does not, so only the
  // session levels are violated.
  ['0:wx1 > 0:wx2 > 0:rx1', STRONG_SESSION_SI, 'cyclic-versions', 'G-single-process'],
  ['0:wx1 wy2 > 1:wx2 wy1 > 0:rx2 > 1:ry2', STRONG_SESSION_SI, 'G0', 'G-single-process'],
];

function rowsToElleCases(
  objects: StoredObjectType,
  rows: readonly ElleCaseRow[],
): readonly ElleCase[] {
  return rows.map(([history, level, elle, gong]) => ({ objects, history, level, elle, gong }));
}

export const ELLE_CASES: readonly ElleCase[] = [
  ...rowsToElleCases('lists', LIST_CASE_ROWS),
  ...rowsToElleCases('registers', REGISTER_CASE_ROWS),
];

/** Checks a case, and all its levels against brute force. Describes the error if there is one. */
export function checkElleCase(elleCase: ElleCase): string | undefined {
  const { objects, history, level, elle, gong = elle } = elleCase;
  const small = parseTransactionShorthand(history.split(/ [|>] /), {
    isConcurrent: history.includes('|'),
  });
  const { anomalies, levels } = checkAgainstBruteForce(small, objects);
  const names = anomalies.map(({ name }) => name);
  const isRight =
    gong === 'none' ? levels[level] === true : levels[level] === false && names.includes(gong);
  return isRight
    ? undefined
    : `${history}: ${level} is ${levels[level]}, found ${names.join(', ')}`;
}
