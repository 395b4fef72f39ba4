import type { HistoryEvent, Json } from '../../../checker/index.ts';
import { sanitizeLine, truncate } from '../markdown.ts';

/** The maximum length of history text on the page. A value can be megabytes long. */
const TEXT_LENGTH_MAX = 300;

/** Truncates untrusted text and reduces it to one printable line. */
export function truncateAndSanitize(text: string, lengthMax: number = TEXT_LENGTH_MAX): string {
  return sanitizeLine(truncate(text, lengthMax));
}

/** Formats an operation briefly, such as `write 5` or `read → 2`. */
export function formatBriefOperation(
  { f, value: input }: HistoryEvent,
  output: Json | undefined,
  isApplied: boolean,
): string {
  const argument = input === null ? '' : ` ${formatShortValue(input)}`;
  const isAnswer =
    output !== undefined &&
    (input === null || formatShortValue(output) !== formatShortValue(input));
  const result = isAnswer ? ` → ${formatShortValue(output)}` : '';
  return `${truncateAndSanitize(f, 40)}${argument}${result}${isApplied ? '' : ' (not applied)'}`;
}

function formatShortValue(value: Json): string {
  // A long string is cut before it is serialized.
  return truncateAndSanitize(
    JSON.stringify(typeof value === 'string' ? value.slice(0, 100) : value),
    60,
  );
}
