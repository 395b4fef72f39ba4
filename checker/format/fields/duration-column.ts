// Names such as `response_time` mean a point in time in some logs, and a duration in others.
import type { Json } from '../../history/history.ts';
import { isUnixTime, parseLength } from '../timestamps.ts';
import { splitUnitSuffix } from './aliases.ts';
import { isNonEmpty, type SampledColumn } from './sample.ts';

/** Whether a column that was taken for a start or an end is too small beside the other time. */
export function holdsDurations(column: SampledColumn, times: SampledColumn): boolean {
  if (!/^(?:request|response)time$/.test(splitUnitSuffix(column.name).plain)) return false;
  const lengths = column.samples.filter((sample) => isNonEmpty(sample) && Number(sample) !== -1);
  const instants = times.samples.filter(isNonEmpty);
  return (
    instants.length > 0 &&
    instants.every((sample) => isAbsoluteTime(sample, times.name)) &&
    lengths.every((sample) => !isAbsoluteTime(sample, column.name)) &&
    lengths.some((sample) => (parseLength(sample)?.amount ?? 0) > 0)
  );
}

function isAbsoluteTime(sample: Json, name: string): boolean {
  const length = parseLength(sample);
  if (length === undefined || (typeof sample === 'string' && sample.includes(':'))) return true;
  return length.isNumber && isUnixTime(length.amount, splitUnitSuffix(name).unit);
}
