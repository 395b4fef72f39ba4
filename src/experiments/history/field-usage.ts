import type { FieldUsage } from '../../../checker/internal.ts';
import { formatFieldName } from '../../../checker/startup.ts';

/** Returns the member `fields` of the JSON output, without the reader's other findings. */
export function toFieldsJson(fields: FieldUsage | undefined): { readonly fields?: FieldUsage } {
  return fields === undefined ? {} : { fields: { used: fields.used, ignored: fields.ignored } };
}

/** Formats the lines that `--verbose` prints about the fields of a file. */
export function formatFieldUsage(file: string, fields: FieldUsage | undefined): string {
  const { used = {}, ignored = [] } = fields ?? {};
  return [
    ...Object.entries(used).map(
      ([theirs, ours]) => `${formatFieldName(theirs)} is read as ${ours}`,
    ),
    ...ignored.map((name) => `${formatFieldName(name)} is ignored`),
  ]
    .map((line) => `${file}: field ${line}\n`)
    .join('');
}
