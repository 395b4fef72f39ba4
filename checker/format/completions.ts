import type { Json } from '../history/history.ts';
import { fieldsOf, isArray, sameJson } from '../history/json.ts';
import { FORMATS, type FormatName, type ReadOptions } from './formats.ts';
import { WRITES } from './functions.ts';

/** Within transactions, where these have short names as well. */
const PART_WRITES = ['write', 'w', 'append'];
const PART_READS = ['read', 'r'];
/** Formats of Jepsen's, in which the value of a completion is that of the operation. */
const OF_JEPSEN: readonly FormatName[] = ['edn', 'txt', 'log'];
/** What a store answers that has done as it was told. */
const ANSWER =
  /^(?:ok|success|done|true|ack|acknowledged|applied|committed|created|stored|written)$/i;

/** An operation as its completion leaves it. */
export interface Settled {
  readonly input: Json;
  readonly output: Json;
}

/**
 * What the completions of a file say of what was asked. Knossos takes the value at completion for that of the whole
 * operation (`knossos.history/complete`): an element that the client chose late, or changed, was put in as it
 * stands there. Where a completion holds something of another kind it is an answer, such as "OK", and changes nothing.
 * Reads of nil within transactions say nothing where the file means that by nil: they are left out.
 */
export class Completions {
  readonly #isFinal: boolean;
  readonly #isNilUnknown: boolean;
  /** Operations that took the value of their completion, and the first such completion, by its index. */
  #changed = 0;
  #first = 0;
  #unknownReads = 0;

  constructor(options: { readonly isFinal: boolean; readonly isNilUnknown: boolean }) {
    this.#isFinal = options.isFinal;
    this.#isNilUnknown = options.isNilUnknown;
  }

  /** Whether an operation may be another one once it has completed. */
  concerns(f: string): boolean {
    return f === 'txn' || (this.#isFinal && WRITES.includes(f));
  }

  /**
   * @param f - one that this concerns
   * @param index - of the completion, an `ok`
   * @returns undefined where the operation stays as it is
   */
  settle(f: string, { input, output }: Settled, index: number): Settled | undefined {
    if (f === 'txn') return this.#settleParts(input, output, index);
    if (!isOther(input, output)) return undefined;
    this.#count(index);
    return { input: output, output };
  }

  /** A sentence each, for people. @param lines - of each event, by its index */
  remarks(lines: Int32Array | undefined): readonly string[] {
    const line = lines?.[this.#first] ?? this.#first + 1;
    return [
      ...(this.#changed > 0
        ? [
            `operations ended with another value than they began with (${this.#changed}, the first in line ` +
              `${line}): as in Knossos, the value at the end is what was written`,
          ]
        : []),
      ...(this.#unknownReads > 0
        ? [
            `reads of nil within transactions say nothing, as in Knossos (${this.#unknownReads}); where nil means ` +
              'that there was no value: --nil absent',
          ]
        : []),
    ];
  }

  #count(index: number): void {
    if (this.#changed++ === 0) this.#first = index;
  }

  #settleParts(input: Json, output: Json, index: number): Settled | undefined {
    if (!isArray(input) || !isArray(output) || input.length !== output.length) return undefined;
    const asked: Json[] = [];
    const done: Json[] = [];
    let isChanged = false;
    for (const [i, end] of output.entries()) {
      const begin = input[i] ?? null;
      const value = valueOfPart(begin, end);
      // Another transaction: whoever judges it says so.
      if (value === undefined) return undefined;
      const [f, key, before] = value.asked;
      if (this.#isNilUnknown && PART_READS.includes(f) && value.done === null) continue;
      const isOtherWrite = this.#isFinal && PART_WRITES.includes(f) && isOther(before, value.done);
      if (isOtherWrite) isChanged = true;
      asked.push(isOtherWrite ? [f, key, value.done] : begin);
      done.push(end);
    }
    this.#unknownReads += output.length - done.length;
    if (isChanged) this.#count(index);
    return isChanged || done.length < output.length ? { input: asked, output: done } : undefined;
  }
}

/** @returns undefined where completions of that format say nothing but what was answered */
export function completionsOf(
  format: FormatName,
  { nil, isAnswerApart = false }: ReadOptions,
): Completions | undefined {
  const its = FORMATS.get(format);
  if (its === undefined || its.interpreter !== undefined) return undefined;
  const isFinal = OF_JEPSEN.includes(format) && !isAnswerApart;
  const isNilUnknown = (nil ?? its.nil) === 'unknown';
  return isFinal || isNilUnknown ? new Completions({ isFinal, isNilUnknown }) : undefined;
}

interface PartValue {
  readonly asked: readonly [f: string, key: Json, value: Json];
  /** Its value at completion. */
  readonly done: Json;
}

/** @returns undefined where these are not the same part of a transaction, but for its value */
function valueOfPart(begin: Json, end: Json): PartValue | undefined {
  if (!isArray(begin) || !isArray(end) || begin.length !== 3 || end.length !== 3) return undefined;
  const [f, key = null, value = null] = begin;
  const [endF, endKey = null, done = null] = end;
  if (typeof f !== 'string' || f !== endF || !sameJson(key, endKey)) return undefined;
  return { asked: [f, key, value], done };
}

/** Whether the value at completion stands for the one that was asked for. */
function isOther(asked: Json, done: Json): boolean {
  if (done === null || sameJson(asked, done)) return false;
  if (typeof done === 'boolean' || (typeof done === 'string' && ANSWER.test(done))) return false;
  if (asked === null) return true;
  if (kindOf(asked) !== kindOf(done)) return false;
  if (isArray(asked) && isArray(done)) return asked.length === done.length;
  if (typeof asked !== 'object') return true;
  return sameJson(Object.keys(asked).toSorted(), Object.keys(fieldsOf(done)).toSorted());
}

/** Numbers that no double holds are texts. */
function kindOf(value: Json): string {
  if (typeof value === 'string' && /^-?\d{16,}$/.test(value)) return 'number';
  return isArray(value) ? 'array' : typeof value;
}
