import type { Mapping } from '../../../checker/index.ts';
import {
  eventTypeOf,
  guessFieldRole,
  isFailureWord,
  isRollbackWord,
  formatFieldName,
  type FieldReport,
} from '../../../checker/internal.ts';
import { usageError } from '../../lib/failure-message.ts';

const VALUE_LENGTH_MAX = 60;
const ADVICE_BY_ROLE: Readonly<Record<string, string>> = {
  outcome:
    ', whose "types" can map each value to ok, fail or info; if it holds results, map it as "output"',
  output: '; if it holds return codes, map it as "outcome"',
  success: '; if it describes only a cas or only a read, map it as "applied" or "found"',
};

/** @throws UserError GONG-E630 if an ignored field contradicts how an operation was read */
export function rejectFieldConflict(path: string, fields: FieldReport | undefined): void {
  if (fields?.conflict === undefined) return;
  const { name, line, role, isLate = false } = fields.conflict;
  const value = fields.conflict.value.slice(0, VALUE_LENGTH_MAX);
  const mapping = {
    fields: { [role]: name },
    types: role === 'outcome' ? suggestTypes(name, value) : undefined,
  };
  throw usageError({
    code: 'GONG-E630',
    what: `${path}:${line}: the ignored field ${formatFieldName(name)} looks like an outcome`,
    why: isLate
      ? 'the flag first appears here; if it is recorded only when it is true, earlier reads of a zero value found an absent key'
      : `its value ${JSON.stringify(value)} may change an operation that counts as successful, and so the verdict`,
    fix:
      `to read the field, pass --mapping FILE with ${JSON.stringify(mapping)}${ADVICE_BY_ROLE[role] ?? ''}; ` +
      `if it has another meaning, use ${JSON.stringify({ ignore: [name] })}`,
  });
}

/** Returns the types that the reader lacks for a commit flag, an error code or the name of an error. */
function suggestTypes(name: string, value: string): Mapping['types'] {
  if (guessFieldRole(name) === 'success') return { true: 'ok', false: 'fail', 1: 'ok', 0: 'fail' };
  if (/^-?\d+$/.test(value)) return { 0: 'ok', [value]: 'info' };
  const isKnown = eventTypeOf(value) !== undefined || isRollbackWord(value);
  return isFailureWord(value) && !isKnown ? { [value]: 'info' } : undefined;
}
