import { formatTable } from './text/table.ts';

/** The maximum length of untrusted text in one place. A key can be megabytes long. */
const TEXT_LENGTH_MAX = 400;

/** Escapes untrusted text into one line without Markdown, HTML or control characters. */
export function escapeMarkdown(text: string): string {
  return escapeWholeMarkdown(truncate(text));
}

/** Like `escapeMarkdown`, but for text whose length the caller limits. */
export function escapeWholeMarkdown(text: string): string {
  return (
    sanitizeLine(text)
      .replaceAll(/[\\`*[\]|~]/g, String.raw`\$&`)
      // An underscore between letters has no meaning in Markdown.
      .replaceAll(/(?<![A-Za-z0-9])_|_(?![A-Za-z0-9])/g, String.raw`\_`)
      // Before a space or a digit, these characters cannot start a tag, link or entity.
      .replaceAll(/[<&](?=[A-Za-z#/!?])/g, String.raw`\$&`)
  );
}

/** Wraps lines in a code fence that is longer than any backtick run inside them. */
export function codeBlock(lines: readonly string[], language: string = 'text'): readonly string[] {
  const safe = lines.map((line) => sanitizeLine(truncate(line, TEXT_LENGTH_MAX * 5)));
  const backtickRuns = safe.flatMap((line) => line.match(/`+/g) ?? []);
  const longest = Math.max(2, ...backtickRuns.map((run) => run.length));
  const fence = '`'.repeat(longest + 1);
  return [`${fence}${language}`, ...safe, fence];
}

/** Moves every heading down one level, so that the document can be a part of another. */
export function demoteHeadings(markdown: string): string {
  const fenceOrHeading = /^(`{3,})[^]*?^\1$|^#/gm;
  return markdown.replaceAll(fenceOrHeading, (match) => (match === '#' ? '##' : match));
}

/** Formats a Markdown table that is also aligned as plain text, with numbers on the right. */
export function markdownTable(
  header: readonly string[],
  rows: readonly (readonly string[])[],
  alignRight = (column: number): boolean => column > 0,
): readonly string[] {
  const cells = [header, ...rows].map((row) => row.map(escapeMarkdown));
  const rule = header.map((_, column) => {
    const width = Math.max(3, ...cells.map((row) => row[column]?.length ?? 0));
    return (alignRight(column) ? ':' : '').padStart(width, '-');
  });
  const options = { alignRight, indent: '| ', separator: ' | ' };
  return formatTable(
    cells.toSpliced(1, 0, rule).map((row) => [...row, '']),
    options,
  );
}

/** Truncates text and notes how many characters were removed. */
export function truncate(text: string, lengthMax: number = TEXT_LENGTH_MAX): string {
  return text.length <= lengthMax
    ? text
    : `${text.slice(0, lengthMax).toWellFormed()}… (${text.length - lengthMax} more)`;
}

/** Replaces line breaks with spaces, and control and bidirectional characters with U+FFFD. */
export function sanitizeLine(text: string): string {
  return (
    text
      .toWellFormed()
      // GitHub's runner obeys `##[command]` anywhere in a line.
      .replaceAll('##[', '## [')
      .replaceAll(/\r\n|[\n\r\u2028\u2029]/g, ' ')
      // oxlint-disable-next-line no-control-regex -- the pattern must match control characters
      .replaceAll(/[\u0000-\u001F\u007F-\u009F\u202A-\u202E\u2066-\u2069]/g, '\uFFFD')
  );
}
