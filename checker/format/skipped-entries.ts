// The property `skip` of a mapping: entries that are no operations, such as summaries.
import type { Json } from '../history/history.ts';
import { canonicalJson, type JsonObject } from '../history/json.ts';
import { formatValue, type EntryBatchResult, type EntryReader } from './entries.ts';
import { isObject } from './entry-fields.ts';
import { splitVariant } from './fields/tagged-operations.ts';
import { formatFieldName } from './fields/usage.ts';
import { getByPath, type Mapping } from './mapping.ts';

interface SkipRule {
  readonly field: string;
  readonly values: readonly Json[];
  readonly texts: ReadonlySet<string>;
  skipped: number;
}

/** Decides which entries a mapping skips, and counts them. */
export class SkipRules {
  readonly #rules: readonly SkipRule[];

  constructor({ skip = {} }: Mapping = {}) {
    this.#rules = Object.entries(skip).map(([field, values]) => ({
      field,
      values,
      texts: new Set(values.map(toText)),
      skipped: 0,
    }));
  }

  get fields(): readonly string[] {
    return this.#rules.map(({ field }) => field);
  }

  get remarks(): readonly string[] {
    return this.#rules.map(
      ({ field, values, skipped }) =>
        `the mapping skipped entries in which ${formatFieldName(field)} is ${values.map(formatValue).join(' or ')} (${skipped})`,
    );
  }

  /** Like `skips`, but does not count the entry. */
  matches(valueOf: (field: string) => Json | undefined): boolean {
    return this.#findRule(valueOf) !== undefined;
  }

  /** @param valueOf - returns a field of the entry, by its name in the file */
  skips(valueOf: (field: string) => Json | undefined): boolean {
    const rule = this.#findRule(valueOf);
    if (rule !== undefined) rule.skipped++;
    return rule !== undefined;
  }

  #findRule(valueOf: (field: string) => Json | undefined): SkipRule | undefined {
    return this.#rules.find(({ field, texts }) => {
      const value = valueOf(field) ?? null;
      // A tagged operation, such as {"Sleep":5}, goes by its tag.
      return texts.has(splitVariant(value)?.tag ?? toText(value));
    });
  }
}

/** The cells of a table are text, and an empty cell is null. */
function toText(value: Json): string {
  return value === null ? '' : typeof value === 'string' ? value : canonicalJson(value);
}

/** Returns a reader without the entries that the mapping skips. */
export function withoutSkippedEntries(reader: EntryReader, mapping?: Mapping): EntryReader {
  if (mapping?.skip === undefined) return reader;
  const rules = new SkipRules(mapping);
  const isSkipped = (entry: JsonObject): boolean => rules.skips((field) => getByPath(entry, field));
  const filter = (batch: EntryBatchResult): EntryBatchResult => ({
    ...batch,
    entries: batch.entries.filter(({ value }) => !isObject(value) || !isSkipped(value)),
  });
  return {
    push: (text) => filter(reader.push(text)),
    end: () => filter(reader.end()),
    skipLine: () => reader.skipLine(),
    get remarks() {
      return [...reader.remarks, ...rules.remarks];
    },
    get ignoredFields() {
      return reader.ignoredFields;
    },
    get isBetween() {
      return reader.isBetween;
    },
  };
}

/** Completes the message about an entry that has no function, or an unknown one. */
export function suggestSkipping(field: string, f: Json = null): string {
  return `; if such entries are no operations, pass --mapping FILE with ${JSON.stringify({ skip: { [field]: [f] } })}`;
}
