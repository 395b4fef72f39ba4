import type { EventType, Json } from '../history/history.ts';
import { normalizeName } from './normalize-name.ts';

/** Unlike `return` or `done`, these words say that the operation succeeded. */
const SUCCESS_WORDS = 'ok okay success succeeded successful committed'.split(' ');
/** Longer texts are not examined for outcomes. */
export const OUTCOME_WORD_LENGTH_MAX = 40;

/** The aliases of the four event types. */
const EVENT_TYPE_ALIASES: Readonly<Record<EventType, readonly string[]>> = {
  invoke: (
    'invoke invoked invocation call called request requested req start started begin began ' +
    'send sent'
  ).split(' '),
  ok: [
    ...SUCCESS_WORDS,
    ...'complete completed completion return returned ret response responded resp'.split(' '),
    ...'reply replied end ended finish finished done'.split(' '),
  ],
  fail: ['fail', 'failed', 'failure'],
  info: 'info unknown timeout timedout indeterminate ambiguous crashed pending'.split(' '),
};

const EVENT_TYPE_BY_ALIAS: ReadonlyMap<string, EventType> = new Map(
  Object.entries(EVENT_TYPE_ALIASES).flatMap(([type, words]) =>
    words.map((word) => [word, type as EventType] as const),
  ),
);

/** Returns the event type for an alias. `error` is none: it could mean `fail` or `info`. */
export function eventTypeOf(word: string): EventType | undefined {
  if (word.length > OUTCOME_WORD_LENGTH_MAX || /\d/.test(word)) return undefined;
  return EVENT_TYPE_BY_ALIAS.get(word) ?? EVENT_TYPE_BY_ALIAS.get(normalizeName(word));
}

/** Maps HTTP 2xx to `ok` and 5xx to `info`. The meaning of other codes depends on the server. */
export function outcomeOfHttp(status: string): EventType | undefined {
  if (/^2\d\d$/.test(status)) return 'ok';
  return /^5\d\d$/.test(status) ? 'info' : undefined;
}

/** Whether a type or status says that the operation succeeded, and not only that it ended. */
export function statesSuccess(type: Json | undefined): boolean {
  if (type === 'ok') return true;
  if (typeof type !== 'string' && typeof type !== 'number') return false;
  return (
    SUCCESS_WORDS.includes(normalizeName(String(type))) || outcomeOfHttp(String(type)) === 'ok'
  );
}

/** Whether a word says that a transaction was rolled back. An aborted request may still take effect. */
export function isRollbackWord(word: string): boolean {
  return /^(?:abort|aborted|rollback|rolledback|serializationfailure)$/.test(normalizeName(word));
}

/** Whether a status or an error says that the key was absent. */
export function isNotFoundWord(value: Json | undefined): boolean {
  return (
    typeof value === 'string' &&
    /^(?:err)?(?:(?:key)?notfound|no(?:such)?key|keydoesnotexist)$/.test(normalizeName(value))
  );
}

const FAILURE_PATTERN =
  /(?:^|[^a-z])(?:err|nack|nok|fail(?:ed|ure)?|abort(?:ed)?|roll(?:ed)?.?back|rejected|refused|denied|conflict|cancell?ed|unavailable|indeterminate|ambiguous|not?.?leader)(?![a-z])|(?<!no.?)(?:error|exception|timed?.?out)(?![a-z])|deadline.?exceeded/i;

/** Whether a value is a short text such as `timeout` or `connection refused`. */
export function isFailureWord(value: Json): boolean {
  if (typeof value !== 'string' || value.length > OUTCOME_WORD_LENGTH_MAX) return false;
  return !/\d/.test(value) && FAILURE_PATTERN.test(value);
}

/** Whether a response only confirms a request. */
export function isAcknowledgement(value: Json): boolean {
  if (typeof value !== 'string') return value === true;
  return (
    eventTypeOf(value) === 'ok' ||
    /^(?:true|ack|acked|acknowledged|applied|commit|pass|passed|created|updated|deleted|stored|written|\w+_ok)$/i.test(
      value,
    )
  );
}
