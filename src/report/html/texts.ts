import type { Json } from '../../../checker/index.ts';
import { printable, shortened } from '../markdown.ts';

/** Longest text of a history in the page: a value may be megabytes long. */
const TEXT_MAX = 300;

/** Text from a history or a command line, on one line and bounded. */
export function told(text: string, lengthMax: number = TEXT_MAX): string {
  return printable(shortened(text, lengthMax));
}

/** An operation in a few words, as it stands in the history: `write 5`, `read → 2`. */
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
  return `${told(f, 40)}${asked}${answered}${isApplied ? '' : ' (changed nothing)'}`;
}

function short(value: Json): string {
  // Only the beginning of a long text is written as JSON.
  return typeof value === 'string'
    ? told(JSON.stringify(value.slice(0, 100)), 60)
    : told(JSON.stringify(value), 60);
}
