import type { Json, Operation } from '../../history/history.ts';
import { isArray, sameJson } from '../../history/json.ts';
import { show } from '../../models/register.ts';
import { onlyRefused } from '../refused.ts';
import type { Scene } from '../sentence.ts';

/** Explains a transaction that read a value that only a failed transaction had written. */
export function txnSentence({ strong, whole, phrases }: Scene): string | undefined {
  const [one, ...others] = strong;
  if (one === undefined || others.length > 0) return undefined;
  const until = one.return;
  for (const [key, value] of cellsOf(one.output, ['read', 'r'])) {
    if (value === null) continue;
    const isWriter = (each: Operation): boolean =>
      cellsOf(each.input, ['write', 'w']).some((cell) => sameJson(cell, [key, value]));
    const refused = whole.refused(isWriter, { until });
    if (refused.length === 0) continue;
    if (whole.begun(until).some((each) => each.applied && isWriter(each))) continue;
    return `${phrases.named(one)} read ${show(value)} from ${show(key)}, which ${onlyRefused(refused, phrases)}`;
  }
  return undefined;
}

/** Returns the [key, value] pairs of the micro-operations whose function is one of `functions`. */
function cellsOf(parts: Json, words: readonly Json[]): readonly (readonly [Json, Json])[] {
  if (!isArray(parts)) return [];
  return parts.flatMap((part) => {
    const [word = null, key = null, value = null] = isArray(part) ? part : [];
    return words.includes(word) ? [[key, value] as const] : [];
  });
}
