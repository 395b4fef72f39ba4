import type { EventType } from '../history/history.ts';
import { plainName } from './plain-name.ts';

/** What sources call the four types of events, beside their own names. */
const WORDS: Readonly<Record<EventType, readonly string[]>> = {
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

const TYPES: ReadonlyMap<string, EventType> = new Map(
  Object.entries(WORDS).flatMap(([type, words]) =>
    words.map((word) => [word, type as EventType] as const),
  ),
);

/**
 * The type that a word stands for, whatever its letter case. Words such as `error` are none: they do not say
 * whether the operation may have happened.
 */
export function eventTypeOf(word: string): EventType | undefined {
  return TYPES.get(plainName(word));
}

/**
 * What a number of HTTP says of an operation: an error of the server leaves open whether it happened. Others, such
 * as a conflict, mean what the server's author meant.
 */
export function outcomeOfHttp(status: string): EventType | undefined {
  if (/^2\d\d$/.test(status)) return 'ok';
  return /^5\d\d$/.test(status) ? 'info' : undefined;
}
