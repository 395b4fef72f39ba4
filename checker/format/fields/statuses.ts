// A field such as `result` or `response` may describe the response, while `value` holds the result.
import type { Json } from '../../history/history.ts';
import { canonicalJson, type JsonObject } from '../../history/json.ts';
import { isFieldPopulated, isObject } from '../entry-fields.ts';
import { isAcknowledgement, isNotFoundWord } from '../event-type-aliases.ts';
import { isQuery } from '../functions.ts';
import { isResultLikeName } from './aliases.ts';
import { isNonEmpty, isOutcomeWord } from './sample.ts';

/** Whether a value may be a status, or an object with only metadata. */
export function mayBeStatus(value: Json): boolean {
  if (isObject(value)) return !Object.keys(value).some(isResultLikeName);
  if (typeof value !== 'string')
    return typeof value === 'boolean' || value === 200 || value === 404;
  return isAcknowledgement(value) || isOutcomeWord(value) || isNotFoundWord(value);
}

/** Whether the reads among these entries have their result in `value` and a status in `output`. */
export function hasStatusBesideResults(entries: readonly JsonObject[]): boolean {
  const reads = entries.filter(
    ({ type = 'ok', f, output }) => type === 'ok' && isQuery(f) && isNonEmpty(output),
  );
  const written = new Set(
    entries
      .filter(({ f }) => !isQuery(f))
      .flatMap(({ input, value = null, newValue = null }) => [
        input ?? value,
        [input ?? value].flat().at(-1) ?? null,
        newValue,
      ])
      .map((value) => canonicalJson(value)),
  );
  const isWritten = (value: Json): boolean => written.has(canonicalJson(value));
  return (
    reads.every(({ output = null }) => mayBeStatus(output) && !isWritten(output)) &&
    reads.some(
      ({ value = null, output = null }) =>
        isFieldPopulated(value) &&
        (isWritten(value) || (output !== true && isAcknowledgement(output))),
    )
  );
}
