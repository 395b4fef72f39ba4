import type { Json } from '../../history/history.ts';
import { canonicalJson, isArray, type JsonObject } from '../../history/json.ts';
import { isReadStep, isTxnStepList, type RecordedTxnStep } from '../../steps.ts';
import { parseCellValue } from '../csv/cells.ts';
import { formatValue } from '../entries.ts';
import { CONDITIONAL_FUNCTIONS, isQuery, listWrittenValues } from '../functions.ts';
import type { Mapping } from '../mapping.ts';
import { type KeyValueTuple, parseKeyValueTuple } from '../shape.ts';
import { ResultUntagger, type UntaggedResult } from './tagged.ts';

type Fields = Record<string, Json>;

/** Whether a mapping changes the values of a history, which no fast reader can do. */
export function changesResults({ absentValues = [], taggedResults }: Mapping = {}): boolean {
  return absentValues.length > 0 || taggedResults === true;
}

/** Applies `absentValues` and `taggedResults` of a mapping to entries with Gong's field names. */
export class ResultDecoder {
  readonly #absentValues: ReadonlySet<string>;
  readonly #untagger: ResultUntagger | undefined;
  readonly #isIndependent: () => boolean;
  #errors = 0;

  /** @param isIndependent - whether the values are pairs of a key and a value */
  constructor({ absentValues = [], taggedResults }: Mapping, isIndependent: () => boolean) {
    // A table reads a cell such as (nil) as a list.
    const lists = absentValues.flatMap((value) =>
      typeof value === 'string' && value.startsWith('(') ? [parseCellValue(value)] : [],
    );
    this.#absentValues = new Set([...absentValues, ...lists].map((value) => canonicalJson(value)));
    this.#untagger = taggedResults === true ? new ResultUntagger() : undefined;
    this.#isIndependent = isIndependent;
  }

  get remarks(): readonly string[] {
    const note = `operations whose result reports no success (${this.#errors}) count as info, because they may have taken effect`;
    return this.#errors === 0 ? [] : [note];
  }

  /** Learns from the first entries. In a file of whole operations, a read may precede its write. */
  learn(entries: readonly JsonObject[]): void {
    for (const value of entries.flatMap((entry) => this.#listWritten(entry)))
      this.#untagger?.addWrittenValue(value);
  }

  /** Changes an entry in place. Returns an error message if it writes a value that means "absent". */
  decodeRequest(fields: Fields): string | undefined {
    for (const value of this.#listWritten(fields)) {
      if (this.#isAbsent(value))
        return `${formatValue(value)} is written, so it cannot mean an absent key; remove it from absentValues in the mapping`;
      this.#untagger?.addWrittenValue(value);
    }
    for (const name of fields['f'] === 'cas' ? ['input', 'value'] : []) {
      const pair = this.#withoutKey(fields, name);
      if (isArray(pair) && this.#isAbsent(pair[0] ?? null))
        this.#replace(fields, name, pair.with(0, null));
    }
    return undefined;
  }

  /** Changes a successful entry in place. Returns false if its result denies the success. */
  decodeResult(fields: Fields): boolean {
    const { f, start, output = null } = fields;
    const name = output === null ? 'value' : 'output';
    const recorded = this.#withoutKey(fields, name);
    if (isTxnStepList(recorded)) {
      const steps = recorded.map((step) => this.#decodeStep(step));
      this.#replace(fields, name, steps);
      return true;
    }
    // In the record of a whole write, `value` is the argument.
    if (name === 'value' && start !== undefined && !isQuery(f)) return true;
    const result = this.#decode(recorded);
    if (result === undefined) return true;
    const value = result.type === 'value' ? result.value : null;
    this.#replace(fields, name, value);
    if (result.type === 'error' || (result.type === 'absent' && !this.#mayMiss(f, recorded))) {
      this.#errors++;
      Object.assign(fields, { type: 'info', error: recorded });
      return false;
    }
    if (isQuery(f) && value === null) fields['found'] = false;
    else if (f === 'delete' && result.type === 'absent') fields['applied'] = false;
    else if (typeof value === 'boolean' && CONDITIONAL_FUNCTIONS.includes(f as string)) {
      this.#replace(fields, name, null);
      if (f !== 'acquire') fields['applied'] = value;
      else if (!value) fields['type'] = 'fail';
    }
    return fields['type'] !== 'fail';
  }

  /** A write may return the absent value that it replaced, but "not found" is an error for it. */
  #mayMiss(f: Json | undefined, recorded: Json): boolean {
    return isQuery(f) || f === 'delete' || (f !== 'cas' && this.#isAbsent(recorded));
  }

  #decode(recorded: Json): UntaggedResult | undefined {
    if (this.#isAbsent(recorded)) return { type: 'absent' };
    const result = this.#untagger?.untag(recorded) ?? this.#untagger?.readBareTag(recorded);
    if (result === undefined || result.type === 'absent') return result;
    const contents = result.type === 'value' ? [result.value] : result.parts;
    return contents.some((one) => this.#isAbsent(one)) ? { type: 'absent' } : result;
  }

  #decodeStep(step: RecordedTxnStep): Json {
    const result = isReadStep(step) ? this.#decode(step[2] ?? null) : undefined;
    if (result === undefined || result.type === 'error') return step;
    return [step[0], step[1], result.type === 'value' ? result.value : null, ...step.slice(3)];
  }

  #isAbsent(value: Json): boolean {
    return value !== null && this.#absentValues.has(canonicalJson(value));
  }

  #listWritten(fields: JsonObject): readonly Json[] {
    const { f, type, start, input = null } = fields;
    if (type !== 'invoke' && start === undefined) return [];
    return listWrittenValues(f, this.#withoutKey(fields, input === null ? 'value' : 'input'));
  }

  #withoutKey(fields: JsonObject, name: string): Json {
    const tuple = this.#findTuple(fields, name);
    return tuple === undefined ? (fields[name] ?? null) : tuple.value;
  }

  #replace(fields: Fields, name: string, value: Json): void {
    const tuple = this.#findTuple(fields, name);
    fields[name] = tuple === undefined ? value : [tuple.key, value];
  }

  #findTuple(fields: JsonObject, name: string): KeyValueTuple | undefined {
    return this.#isIndependent()
      ? parseKeyValueTuple(fields[name] ?? null, fields['f'])
      : undefined;
  }
}
