/**
 * Escapes untrusted text for display on one line: control, bidirectional and invisible characters
 * become `\uXXXX`. So does the bracket of `##[`, which starts a GitHub Actions command anywhere in
 * a line.
 */
export function escapeToOneLine(text: string): string {
  return text.toWellFormed().replaceAll(
    // oxlint-disable-next-line no-control-regex -- control characters are what it is about
    /[\u0000-\u001F\u007F-\u009F\u2028-\u202E\u2066-\u2069\uFEFF]|(?<=##)\[/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}
