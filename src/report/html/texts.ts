import type { Json } from '../../../checker/index.ts';
import { printable, shortened } from '../markdown.ts';

/** The maximum length of history text on the page. A value can be megabytes long. */
const TEXT_MAX = 300;

/** Truncates untrusted text and reduces it to one printable line. */
export function told(text: string, lengthMax: number = TEXT_MAX): string {
  return printable(shortened(text, lengthMax));
}

/** Formats an operation briefly, such as `write 5` or `read → 2`. */
export function briefly(operation: {
  readonly f: string;
  readonly input: Json;
  readonly output: Json | undefined;
  readonly isApplied: boolean;
}): string {
  const { f, input, output, isApplied } = operation;
  const asked = input === null ? '' : ` ${short(input)}`;
  const isAnswer = output !== undefined && (input === null || short(output) !== short(input));
  const answered = isAnswer ? ` → ${short(output)}` : '';
  return `${told(f, 40)}${asked}${answered}${isApplied ? '' : ' (not applied)'}`;
}

function short(value: Json): string {
  // A long string is cut before it is serialized.
  return typeof value === 'string'
    ? told(JSON.stringify(value.slice(0, 100)), 60)
    : told(JSON.stringify(value), 60);
}
