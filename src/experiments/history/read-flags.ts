import type { DateOrder, EventOrder, FormatName, Json, TimeUnit } from '../../../checker/index.ts';
import type {
  InitialState,
  InitialStates,
  HistoryReadSettings,
} from '../../analysis/histories/read.ts';
import { usageError } from '../../lib/failure-message.ts';
import { parseIntegerFlag } from '../../plan/flags/flag-values.ts';

export interface HistoryReadFlags {
  readonly format?: string;
  readonly nil?: 'absent' | 'unknown';
  /** Each entry is a value for all keys, or KEY=VALUE. */
  readonly initial?: string | readonly string[];
  /** The total balance of all bank accounts, which is a shorthand for `initial`. */
  readonly total?: string;
  readonly values?: 'text';
  readonly independent?: boolean;
  readonly mapping?: string;
  readonly timeUnit?: TimeUnit;
  readonly timeIs?: 'start' | 'end';
  readonly dates?: DateOrder;
  readonly decimal?: 'point' | 'comma';
  readonly order?: EventOrder;
  readonly writeResults?: 'previous' | 'ignore';
}

/** @throws UserError (`usage`) GONG-E261, GONG-E262, GONG-E263 */
export async function parseReadFlags(flags: HistoryReadFlags): Promise<HistoryReadSettings> {
  const { format, nil, initial = [], total, values, independent, mapping } = flags;
  const { timeUnit, timeIs, dates, decimal, order, writeResults } = flags;
  const initialStates = [initial, total === undefined ? [] : parseTotalFlag(total)].flat();
  // The initial state must be comparable with the values of the history.
  const normalize =
    values === 'text' ? (await import('../../../checker/index.ts')).plainTexts : undefined;
  return {
    ...(format !== undefined && { format: await parseFormatFlag(format) }),
    ...(nil && { nil, isMissingValueNil: nil === 'absent' }),
    ...(initialStates.length > 0 && { firstStates: parseInitialFlags(initialStates, normalize) }),
    ...(values && { values }),
    ...(independent !== undefined && { isIndependent: independent }),
    ...(timeUnit && { timeUnit }),
    ...(timeIs && { timeIs }),
    ...(dates && { dates }),
    ...(decimal && { decimal: decimal === 'comma' ? ',' : '.' }),
    ...(order && { order }),
    ...(writeResults && { writeResults }),
    ...(mapping !== undefined && {
      mapping: (await import('./mapping-file.ts')).readMapping(mapping),
    }),
  };
}

async function parseFormatFlag(name: string): Promise<FormatName> {
  const { FORMATS } = await import('../../../checker/index.ts');
  for (const format of FORMATS.keys()) if (format === name) return format;
  throw usageError({
    code: 'GONG-E262',
    what: `unknown format "${name}"`,
    why: `known formats: ${[...FORMATS.keys()].join(', ')}`,
    fix: 'pass one of these formats with --format, or omit the flag to detect the format',
  });
}

function parseTotalFlag(text: string): string {
  return String(parseIntegerFlag('--total', text, { min: 0, max: Number.MAX_SAFE_INTEGER }));
}

/** Parses `--initial`. JSON or `unknown` applies to all keys; any other value must be KEY=VALUE. */
function parseInitialFlags(
  texts: readonly string[],
  normalize = (state: Json): Json => state,
): InitialStates {
  const normalizeState = (first: InitialState): InitialState =>
    first.type === 'known' ? { ...first, state: normalize(first.state) } : first;
  let all: InitialState | undefined;
  const byKey = new Map<string, InitialState>();
  for (const text of texts) {
    const state = parseInitialState(text);
    if (state !== undefined) all = normalizeState(state);
    else {
      const [key, its] = parseKeyAndState(text);
      byKey.set(key, normalizeState(its));
    }
  }
  return { all, byKey };
}

function parseInitialState(text: string): InitialState | undefined {
  if (text === 'unknown') return { type: 'unknown' };
  try {
    return { type: 'known', state: JSON.parse(text) as Json };
  } catch {
    return undefined;
  }
}

/** Splits KEY=VALUE. Both the key and the value may contain an equals sign. */
function parseKeyAndState(text: string): readonly [string, InitialState] {
  for (let at = text.indexOf('='); at > 0; at = text.indexOf('=', at + 1)) {
    const state = parseInitialState(text.slice(at + 1));
    if (state !== undefined) return [text.slice(0, at), state];
  }
  throw usageError({
    code: 'GONG-E261',
    what: `--initial expects a JSON value, KEY=VALUE or unknown, but got ${text}`,
    why: 'the value is not valid JSON',
    fix: 'write a number as 0, a string as \'"a"\', and the value of one key as x=0',
  });
}
