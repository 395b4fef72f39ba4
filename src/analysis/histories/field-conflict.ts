import { formatFieldName, type FieldReport } from '../../../checker/internal.ts';
import { usageError } from '../../lib/failure-message.ts';

const VALUE_LENGTH_MAX = 60;

/** @throws UserError GONG-E630 if an ignored field contradicts how an operation was read */
export function rejectFieldConflict(path: string, fields: FieldReport | undefined): void {
  if (fields?.conflict === undefined) return;
  const { name, line, role } = fields.conflict;
  const value = fields.conflict.value.slice(0, VALUE_LENGTH_MAX);
  const types = role === 'outcome' ? ', whose "types" can map each value to ok, fail or info' : '';
  throw usageError({
    code: 'GONG-E630',
    what: `${path}:${line}: the ignored field ${formatFieldName(name)} looks like an outcome`,
    why: `its value ${JSON.stringify(value)} may change an operation that counts as successful, and so the verdict`,
    fix:
      `to read the field, pass --mapping FILE with ${JSON.stringify({ fields: { [role]: name } })}${types}; ` +
      `if it has another meaning, use ${JSON.stringify({ ignore: [name] })}`,
  });
}
