import { formatSize } from '../../lib/size.ts';
import { plural } from '../../lib/text.ts';
import type { KeySpaceSettings } from './load/operations.ts';

export type DataSet = Omit<KeySpaceSettings, 'distribution'> & { readonly distribution: string };

/** Returns `1000 keys, uniform; values of 100 B`. */
export function describeDataSet({
  keys,
  distribution,
  valueBytes,
  valueSizes,
  scanLengths,
}: DataSet): string {
  const sizes = (valueSizes ?? [[valueBytes]]).map((range) =>
    [...new Set(range)].map(formatSize).join(' to '),
  );
  const scans = scanLengths === undefined ? '' : `; scans of ${scanLengths.join(' to ')} keys`;
  return `${plural(keys, 'key')}, ${distribution}; values of ${sizes.join(' or ')}${scans}`;
}
