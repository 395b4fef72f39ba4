import { readFileSync } from 'node:fs';
import type { Mutant } from './catalogue.ts';
import type { MutationOperator } from './mutations.ts';

/** Mutants whose behaviour equals that of the original code, with the reason. */
export interface EquivalentMutantRule {
  readonly file: string;
  readonly operators: readonly MutationOperator[];
  /** The first line of the mutated code, trimmed. */
  readonly line: string;
  /** The mutated expression. If it is absent, every mutant of the line matches. */
  readonly code?: string;
  readonly why: string;
}

export function readEquivalentMutants(): readonly EquivalentMutantRule[] {
  return JSON.parse(readFileSync(new URL('./equivalents.json', import.meta.url), 'utf8'));
}

export function mutantMatchesRule(
  { file, operator, lineText, original }: Mutant,
  { file: inFile, operators, line, code = original }: EquivalentMutantRule,
): boolean {
  return file === inFile && operators.includes(operator) && lineText === line && code === original;
}
