import { readFileSync } from 'node:fs';
import type { Mutant } from './catalogue.ts';
import type { Operator } from './mutations.ts';

/** Mutants whose behaviour equals that of the original code, with the reason. */
export interface Equivalent {
  readonly file: string;
  readonly operators: readonly Operator[];
  /** The first line of the mutated code, trimmed. */
  readonly line: string;
  /** The mutated expression. If it is absent, every mutant of the line matches. */
  readonly code?: string;
  readonly why: string;
}

export function readEquivalents(): readonly Equivalent[] {
  return JSON.parse(readFileSync(new URL('./equivalents.json', import.meta.url), 'utf8'));
}

export function matches(
  { file, operator, lineText, original }: Mutant,
  { file: inFile, operators, line, code = original }: Equivalent,
): boolean {
  return file === inFile && operators.includes(operator) && lineText === line && code === original;
}

export function isEquivalent(mutant: Mutant, equivalents: readonly Equivalent[]): boolean {
  return equivalents.some((equivalent) => matches(mutant, equivalent));
}
