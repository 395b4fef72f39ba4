import { parseDuration } from '../../lib/duration.ts';
import { RUN_PHASES, type Phase } from '../statistics/phase.ts';
import type { ThresholdResult } from '../statistics/snapshot.ts';

export const LATENCY_STATISTICS = ['p50', 'p90', 'p95', 'p99', 'p999', 'max', 'mean'] as const;
export type LatencyStatistic = (typeof LATENCY_STATISTICS)[number];

/** The statistics of `staleness(…)` and `versions(…)`; see `StaleRow`. */
export const STALENESS_STATISTICS = ['p50', 'p99', 'max'] as const;
export type StalenessStatistic = (typeof STALENESS_STATISTICS)[number];

export const ANY_OPERATION_WILDCARD = '*';

/**
 * The quantity that a threshold limits. `f` is an operation type of the workload, or `*` for all.
 * Without a phase, the whole run is measured.
 */
export type Metric =
  /** The latency of ok operations, counted from the intended start. */
  | {
      readonly type: 'latency';
      readonly statistic: LatencyStatistic;
      readonly f: string;
      readonly phase?: Phase;
    }
  /** The longest time with pending operations but no success. `f` may also be `mutations`. */
  | { readonly type: 'unavailable'; readonly f: string }
  /** The share of ok operations among all completed ones, or the share of the others. */
  | { readonly type: 'ok' | 'errors'; readonly f: string; readonly phase?: Phase }
  /** The number of ok operations per second. */
  | { readonly type: 'rate'; readonly f: string; readonly phase?: Phase }
  /**
   * The provable staleness of reads, in time or in versions, with 0 for a fresh read; or the time to
   * visibility of the writes on the slowest node.
   */
  | {
      readonly type: 'staleness';
      readonly name: 'staleness' | 'versions' | 'visibility';
      readonly statistic: StalenessStatistic;
    }
  /** See `ConvergenceTimes`. */
  | { readonly type: 'convergence'; readonly statistic: StalenessStatistic }
  /** The messages among Maelstrom nodes and their services, per operation. */
  | { readonly type: 'messages' };

export type ComparisonOperator = '<' | '<=' | '>' | '>=';

/** A condition that a run must meet, such as `p99(read) < 50ms`: metric, comparator and limit. */
export interface Threshold {
  /** The threshold as the user wrote it. */
  readonly text: string;
  readonly metric: Metric;
  readonly comparator: ComparisonOperator;
  readonly limit: number;
  readonly unit: ThresholdResult['unit'];
}

/** A syntax or value error in a threshold. */
export interface ThresholdParseProblem {
  readonly type: 'grammar' | 'function' | 'value';
  /** The position in the text, from 1. It is just past the end if something is missing there. */
  readonly position: number;
  /** The text at that position; empty at the end of the input. */
  readonly found: string;
  /** A description of the valid input at that position. */
  readonly expected: string;
}

export type ThresholdParseResult =
  | { readonly ok: true; readonly threshold: Threshold }
  | { readonly ok: false; readonly problem: ThresholdParseProblem };

const METRIC_NAMES: readonly string[] = [
  ...LATENCY_STATISTICS,
  'unavailable',
  'ok',
  'errors',
  'rate',
  'staleness',
  'versions',
  'visibility',
  'convergence',
  'messages',
];
const NAME_TOKEN_PATTERN = /[^\s(),<>=]+/y;

/**
 * Parses a threshold of the form `metric comparator value`. Spaces are ignored. Examples:
 * - `p99(read) < 50ms`, `max(*) <= 2s`, `p50(write, steady) < 5ms`; also p90, p95, p999, mean
 * - `unavailable < 3s`, `unavailable(mutations) < 3s`, `unavailable(write) < 3s`
 * - `ok(write) > 99%`, `ok > 99%`, `ok(read, fault) > 50%`, `errors < 1%`
 * - `rate(read) > 100/s`, `rate > 500/s`
 * - `staleness(max) < 200ms`, `versions(max) < 2`, `visibility(p99) < 1s`, `convergence(max) < 1s`; also p50, p99
 * - `messages < 30`
 *
 * @param functions - the operation types of the workload
 */
export function parseThreshold(text: string, functions: readonly string[]): ThresholdParseResult {
  const reader = new Tokenizer(text);
  try {
    const metric = readMetric(reader, functions);
    const comparator = readComparator(reader);
    const unit = metricUnit(metric);
    const limit = readLimit(reader, comparator, metric.type === 'messages' ? 'mean' : unit);
    return { ok: true, threshold: { text: text.trim(), metric, comparator, limit, unit } };
  } catch (thrown) {
    if (thrown instanceof ThresholdSyntaxError) return { ok: false, problem: thrown.problem };
    throw thrown;
  }
}

/** Parses a metric such as `p99(read)`. Returns undefined unless the text is exactly one metric. */
export function parseMetric(text: string, functions: readonly string[]): Metric | undefined {
  const reader = new Tokenizer(text);
  try {
    const metric = readMetric(reader, functions);
    return reader.consume(/\S/y) === undefined ? metric : undefined;
  } catch (thrown) {
    if (thrown instanceof ThresholdSyntaxError) return undefined;
    throw thrown;
  }
}

export function metricUnit(metric: Metric): Threshold['unit'] {
  const { type } = metric;
  if (type === 'messages' || (type === 'staleness' && metric.name === 'versions')) return 'count';
  if (type === 'ok' || type === 'errors') return 'ratio';
  return type === 'rate' ? 'perSecond' : 'ns';
}

function readMetric(reader: Tokenizer, functions: readonly string[]): Metric {
  const name = reader.consume(NAME_TOKEN_PATTERN);
  const statistic = LATENCY_STATISTICS.find((one) => one === name?.text);
  if (name === undefined || !METRIC_NAMES.includes(name.text)) {
    throw reader.syntaxError('grammar', `a metric: ${METRIC_NAMES.join(', ')}`, name);
  }
  if (name.text === 'messages') return { type: 'messages' };
  if (name.text === 'convergence') return { type: 'convergence', statistic: readQuantile(reader) };
  if (name.text === 'staleness' || name.text === 'versions' || name.text === 'visibility')
    return { type: 'staleness', name: name.text, statistic: readQuantile(reader) };
  const hasArguments = reader.consume(/\(/y) !== undefined;
  const isUnavailable = name.text === 'unavailable';
  const names = isUnavailable ? [...functions, 'mutations'] : functions;
  const f = hasArguments ? readOperationName(reader, names) : ANY_OPERATION_WILDCARD;
  const phase = hasArguments && !isUnavailable ? readPhase(reader) : undefined;
  if (hasArguments && reader.consume(/\)/y) === undefined) {
    const more = isUnavailable || phase !== undefined ? '' : ', or a comma and a phase';
    throw reader.syntaxError('grammar', `a closing parenthesis${more}`);
  }
  if (isUnavailable) return { type: 'unavailable', f };
  const of = phase === undefined ? { f } : { f, phase };
  if (statistic !== undefined) return { type: 'latency', statistic, ...of };
  return { type: name.text === 'ok' || name.text === 'errors' ? name.text : 'rate', ...of };
}

function readQuantile(reader: Tokenizer): StalenessStatistic {
  const expected = `a statistic in parentheses: ${STALENESS_STATISTICS.join(', ')}`;
  if (reader.consume(/\(/y) === undefined) throw reader.syntaxError('grammar', expected);
  const name = reader.consume(NAME_TOKEN_PATTERN);
  const statistic = STALENESS_STATISTICS.find((one) => one === name?.text);
  if (statistic === undefined) throw reader.syntaxError('grammar', expected, name);
  if (reader.consume(/\)/y) === undefined) {
    throw reader.syntaxError('grammar', 'a closing parenthesis');
  }
  return statistic;
}

function readOperationName(reader: Tokenizer, names: readonly string[]): string {
  const f = reader.consume(NAME_TOKEN_PATTERN);
  if (f !== undefined && (f.text === ANY_OPERATION_WILDCARD || names.includes(f.text)))
    return f.text;
  const expected = `an operation of this workload: ${names.join(', ')}, or * for all`;
  throw reader.syntaxError(f === undefined ? 'grammar' : 'function', expected, f);
}

function readPhase(reader: Tokenizer): Phase | undefined {
  if (reader.consume(/,/y) === undefined) return undefined;
  const name = reader.consume(NAME_TOKEN_PATTERN);
  const phase = RUN_PHASES.find((one) => one === name?.text);
  if (phase === undefined) {
    throw reader.syntaxError('grammar', `a phase: ${RUN_PHASES.join(', ')}`, name);
  }
  return phase;
}

function readComparator(reader: Tokenizer): ComparisonOperator {
  const found = reader.consume(/<=|>=|<|>/y)?.text;
  if (found === '<' || found === '<=' || found === '>' || found === '>=') return found;
  throw reader.syntaxError('grammar', 'a comparison: <, <=, > or >=');
}

const LIMIT_FORMAT_HINTS_BY_UNIT = {
  ns: 'a duration with its unit (ns, us, ms, s, m, h), such as 50ms',
  ratio: 'a percentage, such as 99.9%',
  perSecond: 'a rate per second, such as 500/s',
  count: 'an integer without a unit, such as 2',
  mean: 'a number without a unit, such as 30',
} as const;

function readLimit(
  reader: Tokenizer,
  comparator: ComparisonOperator,
  unit: keyof typeof LIMIT_FORMAT_HINTS_BY_UNIT,
): number {
  // Read to the end, including line breaks, so that text after the limit is an error.
  const value = reader.consume(/\S.*/sy);
  if (value === undefined) throw reader.syntaxError('grammar', LIMIT_FORMAT_HINTS_BY_UNIT[unit]);
  const limit = parseLimit(value.text.trim(), unit);
  if (limit === undefined)
    throw reader.syntaxError('value', LIMIT_FORMAT_HINTS_BY_UNIT[unit], value);
  const bound = explainTrivialLimit(limit, comparator, unit);
  if (bound !== undefined) throw reader.syntaxError('value', bound, value);
  return limit;
}

function parseLimit(
  text: string,
  unit: keyof typeof LIMIT_FORMAT_HINTS_BY_UNIT,
): number | undefined {
  if (unit === 'ns') return parseDuration(text.replace(/(\d)\s+(?=[a-z])/, '$1'));
  if (unit === 'count') return /^\d{1,15}$/.test(text) ? Number(text) : undefined;
  if (unit === 'mean') return /^\d{1,15}(?:\.\d+)?$/.test(text) ? Number(text) : undefined;
  const pattern = unit === 'ratio' ? /^(-?\d+(?:\.\d+)?)\s*%$/ : /^(-?\d+(?:\.\d+)?)\s*\/\s*s$/;
  const number = pattern.exec(text)?.[1];
  if (number === undefined) return undefined;
  // Parse the percentage as a decimal: 99.9 / 100 is more than 0.999, so 999 of 1000 would not
  // reach it.
  return Number(unit === 'ratio' ? `${number}e-2` : number);
}

/** Describes the valid range if every run or no run would meet this limit. */
function explainTrivialLimit(
  limit: number,
  comparator: ComparisonOperator,
  unit: keyof typeof LIMIT_FORMAT_HINTS_BY_UNIT,
): string | undefined {
  if (unit === 'count' || unit === 'mean') {
    const isTrivial = limit === 0 && (comparator === '<' || comparator === '>=');
    return isTrivial ? `a number above 0 after ${comparator}` : undefined;
  }
  if (unit !== 'ratio') {
    const isSensible = limit > 0 && Number.isFinite(limit);
    return isSensible ? undefined : `${unit === 'ns' ? 'a duration' : 'a rate'} above 0`;
  }
  if (limit < 0 || limit > 1) return 'a percentage from 0% to 100%';
  const isNever = comparator === (limit === 1 ? '>' : '<');
  const isAlways = comparator === (limit === 1 ? '<=' : '>=');
  if ((limit !== 0 && limit !== 1) || (!isNever && !isAlways)) return undefined;
  return `a percentage that a run can both meet and miss: ${isNever ? 'no run' : 'every run'} meets this limit`;
}

interface Token {
  readonly text: string;
  /** The position in the text, from 0. */
  readonly at: number;
}

/** A tokenizer that skips spaces. */
class Tokenizer {
  readonly #text: string;
  #at = 0;

  constructor(text: string) {
    this.#text = text;
  }

  /** Consumes the next token if it matches the sticky `pattern`. Otherwise returns undefined. */
  consume(pattern: RegExp): Token | undefined {
    this.#at += /^\s*/.exec(this.#text.slice(this.#at))?.[0].length ?? 0;
    const at = this.#at;
    pattern.lastIndex = at;
    const text = pattern.exec(this.#text)?.[0];
    if (text === undefined) return undefined;
    this.#at += text.length;
    return { text, at };
  }

  /** @param token - the unexpected token; by default the rest of the text */
  syntaxError(
    type: ThresholdParseProblem['type'],
    expected: string,
    token?: Token,
  ): ThresholdSyntaxError {
    const { text, at } = token ?? { text: this.#text.slice(this.#at).trim(), at: this.#at };
    return new ThresholdSyntaxError({ type, position: at + 1, found: text.trim(), expected });
  }
}

class ThresholdSyntaxError extends Error {
  readonly problem: ThresholdParseProblem;

  constructor(problem: ThresholdParseProblem) {
    super(problem.expected);
    this.problem = problem;
  }
}
