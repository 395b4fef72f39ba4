import {
  createIgnoreTest,
  formatFieldName,
  isKeyLikeName,
  isQuery,
  NULL_VALUE_ID,
} from '../../../../checker/internal.ts';
import { NEVER, type Columns } from '../../../../checker/linearizability.ts';
import { usageError } from '../../../lib/failure-message.ts';
import type { UserError } from '../../../lib/user-error.ts';
import type { HistoryReadSettings, LoadedHistory } from '../../histories/read.ts';

/**
 * Returns notes on ignored fields that may hold results.
 *
 * @throws UserError GONG-E630 if the history records these results nowhere else
 */
export function reviewSuspectFields(
  name: string,
  { columns, fields }: LoadedHistory,
): readonly string[] {
  const { applied, output } = fields?.suspects ?? {};
  const refuse = (role: string, field: string, why: string): UserError =>
    usageError({
      code: 'GONG-E630',
      what: `${name}: the ignored field ${formatFieldName(field)} looks like an outcome`,
      why,
      fix: `to read the field, ${suggestMapping(role, field)}; if it has another meaning, use ${JSON.stringify({ ignore: [field] })}`,
    });
  if (output !== undefined && !hasReadResult(columns))
    throw refuse('output', output, 'every read returns nil, so this field may hold the results');
  if (applied === undefined || Object.values(fields?.used ?? {}).includes('applied')) return [];
  if (columns.applied.subarray(0, columns.size).includes(0)) return [];
  if (columns.refused?.functions.includes('cas') !== true)
    throw refuse(
      'applied',
      applied,
      'it varies among the cas operations, which all count as applied',
    );
  return [
    `if ${formatFieldName(applied)} says whether a cas was applied, ${suggestMapping('applied', applied)}`,
  ];
}

/** Returns a note for a violation that an ignored key field may explain. */
export function suggestKeyField(
  { columns, fields }: LoadedHistory,
  { mapping }: HistoryReadSettings,
): readonly string[] {
  const isWaived = createIgnoreTest(mapping);
  const names = fields?.ignored.filter((name) => !isWaived(name)) ?? [];
  // The reader has a note of its own for a name that suggests a key.
  if (columns.keys.length > 0 || names.length === 0 || names.some(isKeyLikeName)) return [];
  const [field = 'NAME'] = names.length === 1 ? names : [];
  return [
    `all operations are treated as one object; if an ignored field is the key, ${suggestMapping('key', field)}`,
  ];
}

function suggestMapping(role: string, field: string): string {
  return `pass --mapping FILE with ${JSON.stringify({ fields: { [role]: field } })}`;
}

function hasReadResult({ size, f, functions, output, return: returns }: Columns): boolean {
  return output
    .subarray(0, size)
    .some(
      (id, row) =>
        id !== NULL_VALUE_ID && returns[row] !== NEVER && isQuery(functions[f[row] as number]),
    );
}
