import { hideSecrets } from '../../lib/secrets.ts';

/** The maximum length of an error in a history, because a store may respond with a whole page. */
const ERROR_LENGTH_MAX = 300;
const JOINED_LENGTH_MAX = 1500;

/** Formats any thrown value as one line of bounded length. Never throws. */
export function formatError(error: unknown, shorten: (text: string) => string = firstLine): string {
  try {
    return shorten(error instanceof Error ? formatNameAndMessage(error) : formatValue(error));
  } catch {
    // A getter of the error threw.
    return '(unprintable error)';
  }
}

/** Returns the first non-empty line, truncated to `ERROR_LENGTH_MAX`. */
export function firstLine(text: string): string {
  const [line = ''] = hideSecrets(text).trimStart().split('\n', 1);
  return line.length > ERROR_LENGTH_MAX ? `${line.slice(0, ERROR_LENGTH_MAX)}…` : line;
}

/** Joins all lines, for an error that occurs once: a response in XML or JSON names its cause late. */
export function joinLines(text: string): string {
  const line = hideSecrets(text).trim().replaceAll(/\s+/g, ' ');
  return line.length > JOINED_LENGTH_MAX ? `${line.slice(0, JOINED_LENGTH_MAX)}…` : line;
}

/** Formats any value for a message. Never throws. */
export function formatValue(value: unknown): string {
  if (typeof value === 'string') return value;
  let text: string | undefined;
  try {
    text = JSON.stringify(value);
  } catch {
    // The value has a cycle, a bigint, or a `toJSON` that throws.
  }
  if (text !== undefined) return text;
  try {
    return String(value);
  } catch {
    return '(unprintable object)';
  }
}

function formatNameAndMessage(error: Error): string {
  const { name } = error;
  const message = safeErrorMessage(error);
  // The completion type already shows that a request was never sent.
  const isPlain = name === 'Error' || name === 'NeverSentError';
  return isPlain || message === name ? message : `${name}: ${message}`;
}

/** User code may set an error's `message` to any value. */
function safeErrorMessage(error: Error): string {
  const { message }: { readonly message: unknown } = error;
  if (typeof message !== 'string') return formatValue(message);
  if (message !== '') return message;
  // When all addresses of a host fail, Node throws an AggregateError with an empty message.
  if (error instanceof AggregateError && error.errors.length > 0) {
    return error.errors.map((one) => formatError(one)).join(', ');
  }
  return error.name;
}

/** Returns whether an error shows a mistake in the code that no state of the store explains. */
export function isProgrammingError(error: unknown): boolean {
  return /^ReferenceError|^TypeError: .* is not a (?:function|constructor)/.test(
    formatError(error),
  );
}
