import type { Json } from '../../history/history.ts';
import { fieldsOf, textOf } from '../../history/json.ts';
import { parseFirstEdn } from './edn-value.ts';
import { EntryError, shown } from '../entries.ts';

const ESCAPE = '\u001B';
/** What a terminal is told of colours. */
const COLOURS = new RegExp(`${ESCAPE}\\[[\\d;]*[A-Za-z]`, 'g');
/** Process and type; blanks are tabs in files, and anything in logs that were pasted. */
const BEGIN = /^\s*(-?\d+|:[^\s:]+)\s+:([^\s:]+)\s+(?=\S)/;
/** An operation without the logger's words in front. */
const BARE = /^\s*(?:-?\d+|:nemesis)\s+:(?:invoke|ok|fail|info)\s/;
const TEXTS = /"(?:[^"\\]|\\.)*"/g;
/** An operation anywhere in a line. */
const WITHIN = /(?:\d|:nemesis)\s+:(?:invoke|ok|fail|info)\s+:/;
/**
 * Who prints operations, and what stands between its name and them. The layouts: ` %-5p %c - %m` of log4j.properties
 * until 0.1.2, `%p [%d] %t - %c %m` of unilog before a test began, `%p\t[%t] %c: %m` on the console and the
 * same behind `%d{ISO8601}{GMT}` in jepsen.log (jepsen.store). `log-op` went from jepsen.util to jepsen.print in 0.3.12.
 */
const LOGGER = /\bjepsen\.(?:util|print)(?:\s+-|:)?\s+/;
/** What such a message begins with when it is an operation, or was one before it was damaged. */
const MEANT = /^(?:-?\d+|:nemesis)\s+\S|:(?:invoke|ok|fail|info)\s/;
/** Any message of Jepsen's, in any of the layouts. */
const ANY_LOGGER = /\bjepsen\.[\w.-]+(?:\s+-|:)\s|^\W*(?:INFO|WARN|ERROR)\b.*\sjepsen\.[\w.-]+\s/;
/** A line of a test with `:logging-json?`. */
const JSON_LINE = /^\s*\{.*"logger_name"\s*:\s*"jepsen\./;
const INSTANT = /(\d{4}-\d\d-\d\d)[ T](\d\d:\d\d:\d\d)[.,](\d+)/;

type Operation = { readonly [name: string]: Json };

/**
 * Lines of Jepsen's `history.txt`, as `prn-op` prints them: process, type, function and value, and
 * what went wrong where something did. That may have several lines, which follow.
 */
export function historyTxtLines(): (line: string) => Json | undefined {
  const logLine = jepsenLogLines();
  let hasError = false;
  return (coloured) => {
    const line = plain(coloured);
    if (LOGGER.test(line) && !BARE.test(line)) return logLine(line);
    // What goes on from the line before is indented, or looks like nothing of ours.
    const goesOn = !BARE.test(line) && (/^\s/.test(line) || !BEGIN.test(line));
    if (line.trim() === '' || (hasError && goesOn)) return undefined;
    const operation = parseOperation(line, 0);
    hasError = operation['error'] !== undefined;
    return operation;
  };
}

/**
 * Lines of Jepsen's log, among which are those operations; whatever else is logged does not count. An operation
 * that somebody else seems to log may be one whose line is damaged.
 */
export function jepsenLogLines(): (line: string) => Json | undefined {
  let latest = '';
  return (coloured) => {
    const line = plain(coloured);
    const logger = LOGGER.exec(line);
    if (logger === null && !BARE.test(line)) {
      if (!WITHIN.test(line)) return undefined;
      throw new EntryError('an operation that "jepsen.util" did not log, expected that', 0);
    }
    const begin = logger === null || BARE.test(line) ? 0 : logger.index + logger[0].length;
    if (!MEANT.test(line.slice(begin).trimStart())) return undefined;
    const [, day, time, fraction] = INSTANT.exec(line.slice(0, begin)) ?? [];
    const instant = day === undefined ? '' : `${day}T${time}.${fraction}Z`;
    // Threads may log in another order than they looked at the clock; that of lines is what happened.
    if (instant > latest) latest = instant;
    const operation = parseOperation(line, begin);
    return latest === '' ? operation : { ...operation, time: latest };
  };
}

/** Whether a line is one of Jepsen's log, whatever it tells. */
export function isLogged(line: string): boolean {
  const text = plain(line);
  return ANY_LOGGER.test(text) || LOGGER.test(text) || BARE.test(text);
}

/** Whether a text has lines of a log that are objects of JSON. */
export function isJsonLog(head: string): boolean {
  return head.split('\n').some((line) => JSON_LINE.test(line));
}

/** The line as all others are. */
function plain(line: string): string {
  if (!JSON_LINE.test(line)) return line.includes(ESCAPE) ? line.replaceAll(COLOURS, '') : line;
  try {
    const fields = fieldsOf(JSON.parse(line) as Json);
    const [time, logger, message] = ['@timestamp', 'logger_name', 'message'].map((name) =>
      textOf(fields[name]),
    );
    return `${time} ${logger}: ${message}`;
  } catch {
    // A damaged one is told where there was an operation in it.
    return line;
  }
}

function parseOperation(line: string, begin: number): Operation {
  const text = line.slice(begin);
  const [before, who = '', type = ''] = BEGIN.exec(text) ?? [];
  if (before === undefined) {
    throw new EntryError(`${shown(text)} is no operation, expected PROCESS :TYPE :F VALUE`, begin);
  }
  const process = /^-?\d+$/.test(who) ? Number(who) : who.slice(1);
  const f = valueOf(text, before.length, begin);
  // What a failed operation says need not be a value, nor end with the line.
  const isNeeded = process !== 'nemesis' && (type === 'invoke' || type === 'ok');
  const value = isNeeded ? valueOf(text, f.end, begin) : anyValueOf(text, f.end);
  const error = text.slice(value.end).trim();
  const rest = text.slice(f.end);
  if (WITHIN.test(rest) && WITHIN.test(rest.replaceAll(TEXTS, '""'))) {
    throw new EntryError('a second operation in the line, expected one', begin + f.end);
  }
  return {
    process,
    type,
    f: typeof f.value === 'string' ? f.value : text.slice(before.length, f.end),
    value: value.value,
    ...(error === '' ? {} : { error }),
  };
}

interface Found {
  readonly value: Json;
  readonly end: number;
}

/** @param at - of the text, which begins in its line at `begin` */
function valueOf(text: string, at: number, begin: number): Found {
  const rest = text.slice(at);
  const blank = rest.length - rest.trimStart().length;
  try {
    const first = parseFirstEdn(rest.slice(blank));
    if (first !== undefined) return { value: first.value, end: at + blank + first.end };
  } catch (error) {
    if (!(error instanceof EntryError)) throw error;
    throw new EntryError(error.message, begin + at + blank + error.at);
  }
  throw new EntryError('expected a value (nil for none)', begin + at + blank);
}

function anyValueOf(text: string, at: number): Found {
  try {
    return valueOf(text, at, 0);
  } catch (error) {
    if (!(error instanceof EntryError)) throw error;
    return { value: null, end: at };
  }
}
