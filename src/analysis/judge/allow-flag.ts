import { ANOMALY_NAMES, normalizeName } from '../../../checker/startup.ts';
import { usageError } from '../../lib/failure-message.ts';

/** The anomalies of lists and registers, and those of the workloads `bank` and `txn`. */
export const TOLERABLE_ANOMALIES: readonly string[] = [
  ...ANOMALY_NAMES,
  'unwritten-balance',
  'wrong-total',
  'failed-comparison',
  'stale-read-process',
  'stale-read-realtime',
];

/** Common names that cover only some anomalies of a kind, which Gong cannot separate from the rest. */
const KIND_BY_COMMON_NAME: ReadonlyMap<string, string> = new Map([
  [normalizeName('write skew'), 'G2-item'],
  [normalizeName('read skew'), 'G-single'],
  [normalizeName('long fork'), 'G-nonadjacent'],
  [normalizeName('future read'), 'internal'],
]);

/** Parses the comma-separated names of `--allow`. @throws UserError GONG-E390 */
export function parseAllowFlag(text: string): readonly string[] {
  const names = text.split(',').map((spelled) => {
    // Elle calls G-single and G-nonadjacent on single keys `G-single-item` and so on.
    const normalized = normalizeName(spelled.replace(/(single|nonadjacent)-item/i, '$1'));
    const name = TOLERABLE_ANOMALIES.find((known) => normalizeName(known) === normalized);
    if (name !== undefined) return name;
    const kind = KIND_BY_COMMON_NAME.get(normalized);
    throw usageError({
      code: 'GONG-E390',
      what: `unknown anomaly "${spelled}"`,
      why:
        kind === undefined
          ? `known anomalies: ${TOLERABLE_ANOMALIES.join(', ')}`
          : `this is a special case of ${kind}, and --allow can tolerate only the whole kind`,
      fix: `pass --allow ${kind ?? 'with one of the known anomalies'}`,
    });
  });
  return [...new Set(names)];
}
