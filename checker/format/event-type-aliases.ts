import type { EventType } from '../history/history.ts';
import { normalizeName } from './normalize-name.ts';

/** The aliases of the four event types. */
const EVENT_TYPE_ALIASES: Readonly<Record<EventType, readonly string[]>> = {
  invoke: (
    'invoke invoked invocation call called request requested req start started begin began ' +
    'send sent'
  ).split(' '),
  ok: (
    'ok okay success succeeded successful complete completed return returned response responded ' +
    'resp reply replied end ended finish finished done'
  ).split(' '),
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
  return EVENT_TYPE_BY_ALIAS.get(normalizeName(word));
}

/** Maps HTTP 2xx to `ok` and 5xx to `info`. The meaning of other codes depends on the server. */
export function outcomeOfHttp(status: string): EventType | undefined {
  if (/^2\d\d$/.test(status)) return 'ok';
  return /^5\d\d$/.test(status) ? 'info' : undefined;
}
