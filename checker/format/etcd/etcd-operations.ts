import type { Json } from '../../history/history.ts';
import { fieldsOf, type Fields } from '../../history/json.ts';
import { shown, type Entry } from '../entries.ts';
import {
  answerOf,
  isOfThePast,
  isThere,
  requestOf,
  toldRevision,
  type EtcdRequest,
} from './etcd-requests.ts';
import { Instants } from '../instants.ts';
import type { Emit, Interpreter } from '../interpreter.ts';
import { emitIntervals, type Interval } from '../intervals.ts';

/** The largest int64, as a double: the end of an operation that none is known of. */
const NEVER = 2 ** 63;
/** Of a store that was empty, the first write makes this one. */
const FIRST_WRITTEN = 2;

/**
 * Operations as etcd's robustness tests keep them (`operations.json` of each client), in the words of the model
 * `etcd`, and judged as their own model does:
 *
 * - Who got an error may have changed something, at any time after the call.
 * - Who is known to have been heard (`Persisted`) has, at the revision that is told, if one is.
 * - A read of an old revision tells which one is the newest. What it found would need all that ever was.
 * - Compactions and defragmentations change nothing that is read here.
 *
 * Source: tests/robustness/model/non_deterministic.go and validate/validate.go of etcd 3.6, and before
 */
export class EtcdOperations implements Interpreter {
  readonly #intervals: Interval<number>[] = [];
  readonly #instants = new Instants();
  #last = -Infinity;
  #lowest = Infinity;
  #past = 0;
  #leftOut = 0;

  get remarks(): readonly string[] {
    const remarks: string[] = [];
    if (this.#leftOut > 0) {
      remarks.push(`compactions and defragmentations are not judged (${this.#leftOut})`);
    }
    if (this.#past > 0) {
      remarks.push(
        `reads of old revisions are judged by the newest revision that they tell, not by what they found (${this.#past})`,
      );
    }
    if (this.#lowest > FIRST_WRITTEN && this.#lowest < Infinity) {
      remarks.push(
        `no answer tells a revision below ${this.#lowest}, but the store is taken to have been empty at first`,
      );
    }
    return remarks;
  }

  take({ value, line, column }: Entry): string | undefined {
    const { ClientId: client, Input: input, Output: output, Call: call, Return } = fieldsOf(value);
    const [start, end] = [call, Return].map((time) => this.#instants.of(time)?.whole);
    if (typeof client !== 'number' || start === undefined || end === undefined) {
      return `${shown(value)} is no operation, expected ClientId, Input, Call, Output and Return`;
    }
    const request = requestOf(fieldsOf(input));
    if (typeof request === 'string') return request;
    if (request === undefined) {
      this.#leftOut++;
      return undefined;
    }
    // Older files have 0 where no end is known.
    const isEnded = end >= start && Number(Return) < NEVER;
    this.#last = Math.max(this.#last, start, isEnded ? end : start);
    this.#intervals.push({
      start,
      process: client,
      input: request.input,
      common: { f: request.f },
      place: { line, column },
      ...this.#completion(request, fieldsOf(output), { start, end: isEnded ? end : undefined }),
    });
    return undefined;
  }

  end(emit: Emit): void {
    const last = this.#last + 1;
    const all = this.#intervals.map((each) =>
      each.end === Infinity ? { ...each, end: last } : each,
    );
    emitIntervals(all, emit);
  }

  /** @returns an infinite end for what has happened, but nobody knows when */
  #completion(
    request: EtcdRequest,
    output: Fields,
    { start, end }: Pick<Interval<number>, 'start' | 'end'>,
  ): Pick<Interval<number>, 'end' | 'outcome' | 'output' | 'more'> {
    const failure = failureOf(output);
    if (failure !== undefined) {
      const more = failure === '' ? {} : { error: failure };
      // Who asked for nothing but a read, and got none, changed nothing.
      return request.isRead
        ? { end: end ?? start, outcome: 'fail', output: null, more }
        : { end: undefined, outcome: 'info', output: null, more };
    }
    const known = persistedOf(output);
    if (known === undefined && (end === undefined || !isAnswer(output))) {
      return { end: undefined, outcome: 'info', output: null, more: {} };
    }
    const told = known ?? answerOf(request, output);
    if (known === undefined && isOfThePast(request, output)) this.#past++;
    const { revision } = told;
    if (typeof revision === 'number') this.#lowest = Math.min(this.#lowest, revision);
    return { end: end ?? Infinity, outcome: 'ok', output: told, more: {} };
  }
}

/** @returns an empty text for an error that the file does not name; undefined where there is none */
function failureOf({ Error: error, ClientError: refusal, Err: older }: Fields): string | undefined {
  const named = [error, refusal].find((text) => typeof text === 'string' && text !== '');
  if (typeof named === 'string') return named;
  // Go writes an error as an object without members.
  return isThere(older) ? '' : undefined;
}

/** What is known of an operation without an answer that has happened; undefined for any other. */
function persistedOf(output: Fields): Fields | undefined {
  const isTrue = (name: string): boolean => output[name] === true;
  if (isTrue('Persisted')) return toldRevision(output['PersistedRevision']);
  const isPartial = isTrue('PartialResponse') || isTrue('ResultUnknown');
  return isPartial ? toldRevision(output['Revision']) : undefined;
}

/** False for one that tells nothing at all. */
function isAnswer(output: Fields): boolean {
  const parts: readonly (Json | undefined)[] = [
    output['Range'],
    output['Txn'],
    output['LeaseGrant'],
    output['LeaseRevoke'],
  ];
  return parts.some(isThere) || 'revision' in toldRevision(output['Revision']);
}
