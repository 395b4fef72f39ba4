/** Returns the count with its noun: `1 run`, `3 runs`. */
export function plural(count: number, noun: string, pluralNoun = `${noun}s`): string {
  return `${count} ${count === 1 ? noun : pluralNoun}`;
}

/**
 * Formats a share from 0 to 1 as a percentage.
 *
 * @param decimals - by default three significant digits, so that a small share never shows as 0 %
 */
export function formatPercent(share: number, decimals?: number): string {
  const percent = 100 * share;
  return `${decimals === undefined ? Number(percent.toPrecision(3)) : percent.toFixed(decimals)} %`;
}

/** Returns the message of a thrown value, which need not be an `Error`. */
export function errorMessage(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

/** Returns the code of a thrown system error, such as `ENOENT`. */
export function systemErrorCode(error: unknown): string | undefined {
  const code = error instanceof Error && 'code' in error ? error.code : undefined;
  return typeof code === 'string' ? code : undefined;
}

/** Splits a command line at spaces outside quotes, and removes the quotes. */
export function splitArgs(text: string): readonly string[] {
  const args = text.match(/(?:[^\s"']|"[^"]*"|'[^']*')+/g) ?? [];
  return args.map((arg) => arg.replaceAll(/"([^"]*)"|'([^']*)'/g, '$1$2'));
}

export function shellQuote(word: string): string {
  return /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", String.raw`'\''`)}'`;
}

export function capitalize(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}
