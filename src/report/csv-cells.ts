import type { Json } from '../../checker/index.ts';

/** JSON needs no formula escaping: a string starts with a quote, and a number is harmless. */
export function jsonCsvCell(value: Json): string {
  return JSON.stringify(value);
}

/** Prefixes an apostrophe to text that a spreadsheet would treat as a formula. */
export function escapeSpreadsheetFormula(value: string | null | undefined): string {
  return /^[=+\-@\t\r]/.test(value ?? '') ? `'${value}` : (value ?? '');
}
