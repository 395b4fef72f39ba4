import { asObjectOrEmpty, type JsonObject } from '../../history/json.ts';
import { formatValue, type ParsedFileRecord } from '../entries.ts';
import {
  parseResponse,
  isHistoricalRead,
  isPresent,
  parseRequest,
  toOptionalRevisionField,
  type EtcdRequest,
} from './etcd-requests.ts';
import { TimestampParser } from '../timestamps.ts';
import type { ParsedEventCallback, EntryInterpreter } from '../interpreter.ts';
import { TimedOperationStore, type OperationInterval } from '../intervals.ts';
import { FieldLedger } from '../fields/ledger.ts';

/** The largest int64 as a double, which marks an unknown end time. */
const UNKNOWN_END_TIME = 2 ** 63;
/** The revision that the first write to an empty store creates. */
const FIRST_WRITE_REVISION = 2;
const FIELD_BY_ETCD_NAME: ReadonlyMap<string, string> = new Map(
  Object.entries({
    ClientId: 'process',
    Input: 'input',
    Output: 'output',
    Call: 'start',
    Return: 'end',
  }),
);

/**
 * Converts the `operations.json` files of etcd's robustness tests to operations of the `etcd`
 * model, with the semantics of etcd's own model:
 *
 * - A request that returned an error may take effect at any time after its call.
 * - A request marked `Persisted` took effect, at the recorded revision if there is one.
 * - A read of an old revision is checked only for the current revision that it reports.
 * - Compactions and defragmentations are skipped, because they affect no checked read.
 *
 * Source: tests/robustness/model/non_deterministic.go and validate/validate.go, up to etcd 3.6.
 */
export class EtcdOperationConverter implements EntryInterpreter {
  readonly ledger: FieldLedger = new FieldLedger();
  readonly #intervals: OperationInterval<number>[] = [];
  readonly #instants = new TimestampParser();
  #last = -Infinity;
  #lowest = Infinity;
  #historicalReads = 0;
  #skipped = 0;

  get remarks(): readonly string[] {
    return [
      this.#skipped > 0 && `compactions and defragmentations are not checked (${this.#skipped})`,
      this.#historicalReads > 0 &&
        'reads of old revisions are checked only for the current revision that they report, ' +
          `not for their results (${this.#historicalReads})`,
      this.#lowest > FIRST_WRITE_REVISION &&
        this.#lowest < Infinity &&
        `no response has a revision below ${this.#lowest}, but the store is assumed to start empty`,
    ].filter((note) => note !== false);
  }

  take({ value, line, column }: ParsedFileRecord): string | undefined {
    const {
      ClientId: client,
      Input: input,
      Output: output,
      Call: call,
      Return,
    } = asObjectOrEmpty(value);
    const [start, end] = [call, Return].map((time) => this.#instants.parse(time)?.whole);
    if (typeof client !== 'number' || start === undefined || end === undefined) {
      return `${formatValue(value)} is not an operation, expected ClientId, Input, Call, Output and Return`;
    }
    for (const [name, its] of Object.entries(asObjectOrEmpty(value))) {
      const ours = FIELD_BY_ETCD_NAME.get(name);
      if (ours !== undefined) this.ledger.markUsed(name, ours);
      else if (its !== null) this.ledger.markIgnored(name);
    }
    const request = parseRequest(asObjectOrEmpty(input));
    if (typeof request === 'string') return request;
    if (request === undefined) {
      this.#skipped++;
      return undefined;
    }
    // Older files use 0 for an unknown end time.
    const isEnded = end >= start && Number(Return) < UNKNOWN_END_TIME;
    this.#last = Math.max(this.#last, start, isEnded ? end : start);
    this.#intervals.push({
      start,
      process: client,
      input: request.input,
      common: { f: request.f },
      location: { line, column },
      ...this.#buildCompletion(request, asObjectOrEmpty(output), start, isEnded ? end : undefined),
    });
    return undefined;
  }

  end(emit: ParsedEventCallback): void {
    const store = new TimedOperationStore();
    for (const { start, end, ...interval } of this.#intervals) {
      const known = end === Infinity ? this.#last + 1 : end;
      store.add({
        ...interval,
        start: { whole: start, rest: 0 },
        end: known === undefined ? undefined : { whole: known, rest: 0 },
      });
    }
    store.emitEvents(1, emit);
  }

  /** The end is Infinity for an operation that took effect at an unknown time. */
  #buildCompletion(
    request: EtcdRequest,
    output: JsonObject,
    start: number,
    end: number | undefined,
  ): Pick<OperationInterval<number>, 'end' | 'outcome' | 'output' | 'more'> {
    const failure = errorMessageOf(output);
    if (failure !== undefined) {
      const more = failure === '' ? {} : { error: failure };
      // A failed read has no effect.
      return request.isRead
        ? { end: end ?? start, outcome: 'fail', output: null, more }
        : { end: undefined, outcome: 'info', output: null, more };
    }
    const known = persistedOutputOf(output);
    if (known === undefined && (end === undefined || !hasResponse(output))) {
      return { end: undefined, outcome: 'info', output: null, more: {} };
    }
    const response = known ?? parseResponse(request, output);
    if (known === undefined && isHistoricalRead(request, output)) this.#historicalReads++;
    const { revision } = response;
    if (typeof revision === 'number') this.#lowest = Math.min(this.#lowest, revision);
    return { end: end ?? Infinity, outcome: 'ok', output: response, more: {} };
  }
}

/** Returns the error message, an empty string for an unnamed error, or undefined on success. */
function errorMessageOf(output: JsonObject): string | undefined {
  const { Error: error, ClientError: refusal, Err: older } = output;
  const named = [error, refusal].find((text) => typeof text === 'string' && text !== '');
  if (typeof named === 'string') return named;
  // Go serializes an error as an empty object.
  return isPresent(older) ? '' : undefined;
}

/** Returns the known output of an operation that took effect without a response, if this is one. */
function persistedOutputOf(output: JsonObject): JsonObject | undefined {
  const isTrue = (name: string): boolean => output[name] === true;
  if (isTrue('Persisted')) return toOptionalRevisionField(output['PersistedRevision']);
  const isPartial = isTrue('PartialResponse') || isTrue('ResultUnknown');
  return isPartial ? toOptionalRevisionField(output['Revision']) : undefined;
}

function hasResponse(output: JsonObject): boolean {
  const parts = ['Range', 'Txn', 'LeaseGrant', 'LeaseRevoke'].map((name) => output[name]);
  return parts.some(isPresent) || 'revision' in toOptionalRevisionField(output['Revision']);
}
