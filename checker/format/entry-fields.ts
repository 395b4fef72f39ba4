import type { EventType, HistoryEvent, Json } from '../history/history.ts';
import { canonicalJson, isArray, type JsonObject } from '../history/json.ts';
import { isTxnStepList } from '../steps.ts';
import { EntryError, formatValue } from './entries.ts';
import { eventTypeOf } from './event-type-aliases.ts';
import { compareTimestamps, type TimestampParser } from './timestamps.ts';

/** The optional numeric fields of a Gong event. */
export const NUMERIC_FIELDS = ['intended', 'term', 'appliedIndex'] as const;

/** The metadata of an event, such as the serving node, its term and any error. */
export type EventMetadata = Omit<
  HistoryEvent,
  'index' | 'time' | 'type' | 'process' | 'f' | 'key' | 'value'
>;

export function extractMetadata(fields: JsonObject, type: EventType): EventMetadata {
  const { servedBy, isRedirected, applied, error } = fields;
  const numbers = NUMERIC_FIELDS.flatMap((name) => {
    const number = Number(fields[name] ?? Number.NaN);
    return Number.isFinite(number) ? [[name, number] as const] : [];
  });
  const hasError = error !== undefined && error !== null && (type === 'fail' || type === 'info');
  return {
    ...extractNodeField(fields),
    ...Object.fromEntries(numbers),
    ...(typeof servedBy === 'string' ? { servedBy } : {}),
    ...(type === 'ok' && isRedirected === true ? { isRedirected } : {}),
    ...(type === 'ok' && typeof applied === 'boolean' ? { applied } : {}),
    ...(hasError ? { error: typeof error === 'string' ? error : canonicalJson(error) } : {}),
  };
}

export function extractNodeField({ node }: JsonObject): Pick<HistoryEvent, 'node'> {
  return typeof node === 'string' ? { node } : {};
}

/** Converts a process such as "3" to a number. Spreadsheets and data frames also write "3.0". */
export function parseProcessName(name: string): string | number {
  return /^-?\d{1,15}(?:\.0*)?$/.test(name) ? Number.parseInt(name, 10) : name;
}

/** Returns an error message if a CAS output could be the observed value or a success code. */
export function checkCasOutputAmbiguity({
  f,
  output = null,
  applied,
}: JsonObject): string | undefined {
  if (f !== 'cas' || typeof applied === 'boolean') return undefined;
  const isAmbiguous =
    typeof output === 'number' || (typeof output === 'string' && eventTypeOf(output) !== 'ok');
  return isAmbiguous
    ? `output of cas is ${formatValue(output)}, expected true or false to indicate whether it swapped the value`
    : undefined;
}

const NO_ERROR_PATTERN =
  /^(?:|0|-|false|no|none|null|nil|<nil>|n\/?a|nan|undefined|no.?err(?:or)?)$/i;

/** Whether an error field is set. Go, Python and JavaScript write a string or an (empty) object. */
export function isErrorFieldSet(error: Json | undefined): boolean {
  if (error === undefined || error === null || error === false || error === 0) return false;
  // The status of a successful gRPC call.
  if (isObject(error) && error['code'] === 0) return Object.values(error).some(isErrorFieldSet);
  if (typeof error !== 'string') return !isArray(error) || error.length > 0;
  return !NO_ERROR_PATTERN.test(error.trim()) && eventTypeOf(error) !== 'ok';
}

export function isObject(value: Json): value is JsonObject {
  return value !== null && typeof value === 'object' && !isArray(value);
}

export function isTransactionEntry({ f, input, value }: JsonObject): boolean {
  return f === 'txn' || isTxnStepList(input ?? value);
}

/** Selects `input` for an invocation and `output` for an `ok`, with `value` as the fallback. */
export function valueForEventType(
  type: EventType,
  { value = null, input, output }: JsonObject,
): Json {
  return (type === 'invoke' ? input : type === 'ok' ? output : undefined) ?? value;
}

export function suggestFieldMapping(ours: string): string {
  return `; if the field has another name, pass --mapping FILE with {"fields":{"${ours}":"NAME"}}`;
}

/** Lists the arrays of objects in the outer levels of an object. */
function listArrays(
  object: JsonObject,
  parents: readonly string[] = [],
): readonly { readonly path: string; readonly length: number }[] {
  return Object.entries(object).flatMap(([name, value]) => {
    const path = [...parents, name];
    if (isObject(value)) return path.length < 8 ? listArrays(value, path) : [];
    return isArray(value) && isObject(value[0] ?? null)
      ? [{ path: path.join('.'), length: value.length }]
      : [];
  });
}

export function suggestFunctionMapping(f: Json | undefined, entry: JsonObject): string {
  const [longest] = listArrays(entry).toSorted((a, b) => b.length - a.length);
  if (f === undefined && longest !== undefined)
    return `; if this object wraps the operations, pass --mapping FILE with ${JSON.stringify({ operations: longest.path })}, or else name the function field with {"fields":{"f":"NAME"}}`;
  if (f === undefined)
    return '; to select the function field, pass --mapping FILE with {"fields":{"f":"NAME"}}';
  if (typeof f !== 'number' && typeof f !== 'boolean') return '';
  return `; to name this code, pass --mapping FILE with ${JSON.stringify({ functions: { [String(f)]: 'read' } })}`;
}

/** Detects a newest-first log export: it starts with a completion, and its times decrease. */
export function isNewestFirst(entries: readonly JsonObject[], parser: TimestampParser): boolean {
  if (entries[0]?.['type'] === 'invoke' || entries.length < 2) return false;
  try {
    const times = entries.map(({ time }) => parser.parse(time));
    return times.slice(1).every((time, i) => {
      const before = times[i];
      return time !== undefined && before !== undefined && compareTimestamps(time, before) < 0;
    });
  } catch (error) {
    if (error instanceof EntryError) return false;
    throw error;
  }
}

/** Recorders fill unused fields with null or with the zero value of the type. */
export function isFieldPopulated(value: Json = null): boolean {
  return value !== null && value !== '' && value !== 0 && value !== false;
}
