import type { Json } from '../../history/history.ts';
import { asObjectOrEmpty, asStringOrEmpty, type JsonObject } from '../../history/json.ts';
import { parseFirstEdn } from './edn-value.ts';
import { EntryError, formatValue } from '../entries.ts';

const ANSI_ESCAPE_CHARACTER = '\u001B';
const ANSI_COLOUR_PATTERN = new RegExp(`${ANSI_ESCAPE_CHARACTER}\\[[\\d;]*[A-Za-z]`, 'g');
/** Matches the process and type. Files separate them by tabs, pasted logs by any whitespace. */
const PROCESS_AND_TYPE_PATTERN = /^\s*(-?\d+|:[^\s:]+)\s+:([^\s:]+)\s+(?=\S)/;
/** Matches an operation without a logger prefix. */
const UNPREFIXED_OP_PATTERN = /^\s*(?:-?\d+|:nemesis)\s+:(?:invoke|ok|fail|info)\s/;
const STRING_LITERAL_PATTERN = /"(?:[^"\\]|\\.)*"/g;
const OP_ANYWHERE_PATTERN = /(?:\d|:nemesis)\s+:(?:invoke|ok|fail|info)\s+:/;
/**
 * Matches the name of the logger that prints operations. The layouts are ` %-5p %c - %m`
 * (log4j.properties, until 0.1.2), `%p [%d] %t - %c %m` (unilog, before a test starts), and
 * `%p\t[%t] %c: %m` (the console; jepsen.log prefixes it with `%d{ISO8601}{GMT}`, see
 * jepsen.store). `log-op` moved from jepsen.util to jepsen.print in 0.3.12.
 */
const OP_LOGGER_PATTERN = /\bjepsen\.(?:util|print)(?:\s+-|:)?\s+/;
/** Matches a log message that is an operation, even a corrupted one. */
const OP_MESSAGE_PATTERN = /^(?:-?\d+|:nemesis)\s+\S|:(?:invoke|ok|fail|info)\s/;
/** Matches any Jepsen log message in any layout. */
const ANY_LOGGER_PATTERN =
  /\bjepsen\.[\w.-]+(?:\s+-|:)\s|^\W*(?:INFO|WARN|ERROR)\b.*\sjepsen\.[\w.-]+\s/;
/** Matches a line from a test that ran with `:logging-json?`. */
const JSON_LOG_LINE_PATTERN = /^\s*\{.*"logger_name"\s*:\s*"jepsen\./;
const LOG_TIMESTAMP_PATTERN = /(\d{4}-\d\d-\d\d)[ T](\d\d:\d\d:\d\d)[.,](\d+)/;

/**
 * Returns a parser for the lines of Jepsen's `history.txt`, as `prn-op` prints them: process, type,
 * function, value and an optional error, which may continue on the following lines.
 */
export function createHistoryTxtParser(): (line: string) => Json | undefined {
  const logLine = createJepsenLogParser();
  let hasError = false;
  return (coloured) => {
    const line = toUncoloredLogLine(coloured);
    if (OP_LOGGER_PATTERN.test(line) && !UNPREFIXED_OP_PATTERN.test(line)) return logLine(line);
    // A continuation line is indented or does not look like an operation.
    const goesOn =
      !UNPREFIXED_OP_PATTERN.test(line) &&
      (/^\s/.test(line) || !PROCESS_AND_TYPE_PATTERN.test(line));
    if (line.trim() === '' || (hasError && goesOn)) return undefined;
    const operation = parseOperation(line, 0);
    hasError = operation['error'] !== undefined;
    return operation;
  };
}

/**
 * Returns a parser that extracts operations from Jepsen's log and skips all other lines. An
 * operation from an unexpected logger is an error, because its line may be corrupted.
 */
export function createJepsenLogParser(): (line: string) => Json | undefined {
  let latest = '';
  return (coloured) => {
    const line = toUncoloredLogLine(coloured);
    const logger = OP_LOGGER_PATTERN.exec(line);
    if (logger === null && !UNPREFIXED_OP_PATTERN.test(line)) {
      if (!OP_ANYWHERE_PATTERN.test(line)) return undefined;
      throw new EntryError('expected this operation to be logged by "jepsen.util"', 0);
    }
    const begin =
      logger === null || UNPREFIXED_OP_PATTERN.test(line) ? 0 : logger.index + logger[0].length;
    if (!OP_MESSAGE_PATTERN.test(line.slice(begin).trimStart())) return undefined;
    const [, day, time, fraction] = LOG_TIMESTAMP_PATTERN.exec(line.slice(0, begin)) ?? [];
    const instant = day === undefined ? '' : `${day}T${time}.${fraction}Z`;
    // Threads may log out of timestamp order. The line order is authoritative.
    if (instant > latest) latest = instant;
    const operation = parseOperation(line, begin);
    return latest === '' ? operation : { ...operation, time: latest };
  };
}

export function isJepsenLogLine(line: string): boolean {
  const text = toUncoloredLogLine(line);
  const patterns = [ANY_LOGGER_PATTERN, OP_LOGGER_PATTERN, UNPREFIXED_OP_PATTERN];
  return patterns.some((pattern) => pattern.test(text));
}

/** Whether a text contains lines of Jepsen's JSON log. */
export function isJsonLog(head: string): boolean {
  return head.split('\n').some((line) => JSON_LOG_LINE_PATTERN.test(line));
}

/** Strips colours from a log line, or converts a JSON log line to text. */
function toUncoloredLogLine(line: string): string {
  if (!JSON_LOG_LINE_PATTERN.test(line))
    return line.includes(ANSI_ESCAPE_CHARACTER) ? line.replaceAll(ANSI_COLOUR_PATTERN, '') : line;
  try {
    const fields = asObjectOrEmpty(JSON.parse(line) as Json);
    const [time, logger, message] = ['@timestamp', 'logger_name', 'message'].map((name) =>
      asStringOrEmpty(fields[name]),
    );
    return `${time} ${logger}: ${message}`;
  } catch {
    // A corrupted line is reported later if it contains an operation.
    return line;
  }
}

function parseOperation(line: string, begin: number): JsonObject {
  const text = line.slice(begin);
  const [before, who = '', type = ''] = PROCESS_AND_TYPE_PATTERN.exec(text) ?? [];
  if (before === undefined) {
    const message = `${formatValue(text)} is not an operation, expected PROCESS :TYPE :F VALUE`;
    throw new EntryError(message, begin);
  }
  const process = /^-?\d+$/.test(who) ? Number(who) : who.slice(1);
  const f = parseValueAt(text, before.length, begin);
  // A failed or indeterminate operation may print free text, over several lines, instead of a
  // value.
  const isNeeded = process !== 'nemesis' && (type === 'invoke' || type === 'ok');
  const value = isNeeded ? parseValueAt(text, f.end, begin) : tryParseValueAt(text, f.end);
  const error = text.slice(value.end).trim();
  const rest = text.slice(f.end);
  if (
    OP_ANYWHERE_PATTERN.test(rest) &&
    OP_ANYWHERE_PATTERN.test(rest.replaceAll(STRING_LITERAL_PATTERN, '""'))
  ) {
    throw new EntryError('unexpected second operation in the line', begin + f.end);
  }
  return {
    process,
    type,
    f: typeof f.value === 'string' ? f.value : text.slice(before.length, f.end),
    value: value.value,
    ...(error === '' ? {} : { error }),
  };
}

interface ParsedValue {
  readonly value: Json;
  readonly end: number;
}

/** Parses the value at offset `at` of `text`, which starts at offset `begin` of its line. */
function parseValueAt(text: string, at: number, begin: number): ParsedValue {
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

function tryParseValueAt(text: string, at: number): ParsedValue {
  try {
    return parseValueAt(text, at, 0);
  } catch (error) {
    if (!(error instanceof EntryError)) throw error;
    return { value: null, end: at };
  }
}
