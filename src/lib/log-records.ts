/** The values in the operations of the workload `kafka`. */
import { isMessageBody } from './message.ts';

/** The result of a poll: pairs of an offset and a message, by key. */
export type PollResult = Readonly<Record<string, readonly (readonly [number, number | string])[]>>;

/** A larger integer would be rounded, and could then equal another offset. */
export function isOffset(value: unknown): value is number {
  return Number.isSafeInteger(value);
}

export function isOffsetMap(value: unknown): value is Readonly<Record<string, number>> {
  return isMapOf(value, isOffset);
}

export function isPollResult(value: unknown): value is PollResult {
  return isMapOf(value, isRecordList);
}

function isRecordList(pairs: unknown): boolean {
  return (
    Array.isArray(pairs) &&
    pairs.every((pair) => Array.isArray(pair) && pair.length === 2 && isOffset(pair[0]))
  );
}

function isMapOf(value: unknown, isMember: (member: unknown) => boolean): boolean {
  if (!isMessageBody(value)) return false;
  for (const name of Object.keys(value)) if (!isMember(value[name])) return false;
  return true;
}
