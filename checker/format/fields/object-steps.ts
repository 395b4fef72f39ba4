// Steps of transactions that a recorder wrote as objects, such as {"f":"append","key":"x","value":1}.
import type { Json } from '../../history/history.ts';
import { isArray } from '../../history/json.ts';
import { isTxnStepList, type RecordedTxnStep } from '../../steps.ts';
import { isObject } from '../entry-fields.ts';
import { normalizeName } from '../normalize-name.ts';

const NAMES_OF_PARTS = [
  'f op type kind fn action',
  'key k',
  'value values val v result element',
].map((names) => names.split(' '));

/** Returns the steps in Elle's notation, or undefined unless the value is a list of such objects. */
export function convertObjectSteps(
  value: Json | undefined,
): readonly RecordedTxnStep[] | undefined {
  if (value === undefined || !isArray(value) || !isObject(value[0] ?? null)) return undefined;
  const steps = value.map(convertStep);
  return isTxnStepList(steps) ? steps : undefined;
}

/** Returns null for an object with a further or a repeated field, which may change the meaning of the step. */
function convertStep(step: Json): Json {
  if (!isObject(step)) return null;
  const parts: Json[] = [null, null, null];
  for (const [name, value] of Object.entries(step)) {
    if (value === null || value === undefined) continue;
    const at = NAMES_OF_PARTS.findIndex((names) => names.includes(normalizeName(name)));
    if (parts[at] !== null) return null;
    parts[at] = value;
  }
  const [verb, key = null, value = null] = parts;
  return typeof verb === 'string' && key !== null ? [verb.toLowerCase(), key, value] : null;
}
