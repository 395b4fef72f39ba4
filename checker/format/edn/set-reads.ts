import type { Json } from '../../history/history.ts';
import { isArray, type JsonObject } from '../../history/json.ts';
import { isReadStep, isTxnStepList } from '../../steps.ts';
import { parseKeyValueTuple } from '../shape.ts';

export const SET_READ_MESSAGE =
  'a read returned a set, expected a list in the order of the appends';

const unorderedArrays = new WeakSet<readonly Json[]>();

/** Records that an array holds the elements of a set, whose order means nothing. */
export function markUnordered(elements: readonly Json[]): readonly Json[] {
  unorderedArrays.add(elements);
  return elements;
}

/** Whether a parsed entry has a read that returned an unordered array, also within a transaction. */
export function hasSetRead(
  { f, value = null, output }: JsonObject,
  isIndependent: boolean,
): boolean {
  const recorded = output ?? value;
  const result = isIndependent ? parseKeyValueTuple(recorded)?.value : recorded;
  if (f === 'read') return isUnordered(result);
  return isTxnStepList(result) && result.some((step) => isReadStep(step) && isUnordered(step[2]));
}

function isUnordered(value: Json = null): boolean {
  return isArray(value) && unorderedArrays.has(value);
}
