import type { Json } from '../../../../checker/index.ts';
import type { SeededRandomGenerator } from '../../../lib/prng.ts';
import type { GeneratedOperation, GeneratedHistory } from './generate-recording.ts';

/** A generated history, serialized as a third-party program might write it. */
export interface SerializedHistory {
  readonly text: string;
  readonly format: 'json' | 'edn' | 'csv';
  /** Whether values are pairs of a key and its value. */
  readonly hasPairs: boolean;
  /** Returns the name of a client in the text. */
  readonly nameOf: (client: number) => string;
}

type EventFieldName =
  | 'index'
  | 'time'
  | 'type'
  | 'process'
  | 'f'
  | 'key'
  | 'value'
  | 'output'
  | 'error';

const FIELD_NAME_ALIASES: Readonly<Partial<Record<EventFieldName, readonly string[]>>> = {
  time: ['timestamp', 'ts', 'Time'],
  type: ['Type', 'phase'],
  process: ['client', 'thread', 'Process', 'client_id'],
  f: ['op', 'function'],
  key: ['Key', 'k'],
  value: ['Value', 'val'],
  output: ['result', 'Output', 'out'],
};

/**
 * The general reader infers field names from this many characters; only later lines use a fast
 * path.
 */
const FIELD_INFERENCE_PREFIX_CHARS = 1 << 15;

export function serializeRecording(
  { kind, operations }: GeneratedHistory,
  random: SeededRandomGenerator,
): SerializedHistory {
  const chance = (share: number): boolean => random.float() < share;
  const format = random.pick(['json', 'json', 'edn', 'csv'] as const);
  // Half of the files use Gong's or Elle's names only, so that the fast readers take them.
  const oddity = random.pick([0, 0.25]);
  const isOfTransactions = kind.endsWith('transactions');
  const hasTimes = format === 'csv' || chance(0.7);
  const isJoined = hasTimes && chance(oddity);
  const hasIndex = !isJoined && format !== 'csv' && chance(0.5);
  const hasOutput = chance(oddity);
  const hasPairs = !isOfTransactions && !hasOutput && format !== 'csv' && chance(0.25);
  const hasNames = chance(oddity);
  const nameOf = (client: number): string => (hasNames ? `c${client}` : String(client));
  const names = new Map<EventFieldName, string>();
  const fields = random.shuffle<EventFieldName>([
    'type',
    'process',
    'f',
    'value',
    'error',
    ...(hasIndex ? (['index'] as const) : []),
    ...(hasTimes ? (['time'] as const) : []),
    ...(hasOutput ? (['output'] as const) : []),
    ...(isOfTransactions || hasPairs ? [] : (['key'] as const)),
  ]);
  for (const field of fields) {
    const isAliased = format !== 'edn' && chance(oddity);
    names.set(field, isAliased ? random.pick(FIELD_NAME_ALIASES[field] ?? [field]) : field);
  }
  const timeOf = random.pick<(time: number) => string>([
    String,
    String,
    (time) => String(1_700_000_000_000_000_000n + BigInt(time)),
    (time) => (oddity > 0 ? String(time / 8) : String(1000 * time)),
  ]);
  const writer = new RandomNotationSerializer(format === 'edn', random, oddity);
  const events = operations
    .flatMap((operation) => [
      { operation, time: operation.start, type: 'invoke' },
      { operation, time: operation.end, type: operation.outcome },
    ])
    .toSorted(
      (a, b) => (isJoined ? a.operation.client - b.operation.client : 0) || a.time - b.time,
    );
  const lines = events.map(({ operation, time, type }, index) => {
    const isResult = type === 'ok';
    const value = isResult && !hasOutput ? operation.output : operation.input;
    const cells: Partial<Record<EventFieldName, string>> = {
      index: String(index),
      time: timeOf(time),
      type: writer.word(type),
      process: hasNames ? writer.word(nameOf(operation.client)) : nameOf(operation.client),
      f: writer.word(operation.f),
      key: writer.write(toSerializableKey(operation, format)),
      value: writer.write(hasPairs ? [operation.key, value] : value),
      ...(isResult && { output: writer.write(operation.output) }),
      ...(type === 'info' && { error: writer.write(chance(0.5) ? 'timeout' : { why: ['a', 1] }) }),
    };
    const order = chance(oddity) && format !== 'csv' ? random.shuffle(fields) : fields;
    if (format === 'csv') return order.map((field) => formatCsvCell(field, cells[field])).join(',');
    const members = order.flatMap((field) => {
      const cell = cells[field];
      return cell === undefined ? [] : [writer.formatObjectField(names.get(field) ?? field, cell)];
    });
    return `${format === 'edn' && chance(0.2) ? '#jepsen.history.Op' : ''}{${writer.joinWithSeparator(members)}}`;
  });
  const padAt = chance(0.7) ? random.integer(1, 3) : -1;
  const spaced = lines.flatMap((line, i) => [
    ...(i === padAt ? [' '.repeat(FIELD_INFERENCE_PREFIX_CHARS)] : []),
    ...(chance(0.05) ? [random.pick(['', '  ', '\t'])] : []),
    line,
  ]);
  const head = format === 'csv' ? [fields.map((field) => names.get(field)).join(',')] : [];
  const end = random.pick(['\n', '\n', '\r\n']);
  return {
    text: [...head, ...spaced].join(end) + random.pick([end, end + end, '']),
    format,
    hasPairs,
    nameOf,
  };
}

/** Makes the key a string, because CSV and Gong's format cannot distinguish 7 from "7". */
function toSerializableKey({ key }: GeneratedOperation, format: SerializedHistory['format']): Json {
  return format === 'edn' ? key : `k${JSON.stringify(key).replaceAll(/\W/g, '_')}`;
}

function formatCsvCell(field: EventFieldName, json = ''): string {
  const isWord = field !== 'value' && field !== 'output' && /^"[\w-]*"$/.test(json);
  if (isWord) return json.slice(1, -1);
  return /^[\w.-]*$/.test(json) ? json : `"${json.replaceAll('"', '""')}"`;
}

/** Serializes values, randomly choosing among equivalent notations. */
class RandomNotationSerializer {
  readonly #isEdn: boolean;
  readonly #random: SeededRandomGenerator;
  readonly #oddity: number;
  readonly #separator: string;

  constructor(isEdn: boolean, random: SeededRandomGenerator, oddity: number) {
    this.#isEdn = isEdn;
    this.#random = random;
    this.#oddity = oddity;
    this.#separator = random.pick(isEdn ? [' ', ', ', '  '] : [',', ', ', ' , ']);
  }

  word(word: string): string {
    return this.#isEdn ? `:${word}` : `"${word}"`;
  }

  formatObjectField(name: string, value: string): string {
    return this.#isEdn
      ? `:${name} ${value}`
      : `"${name}"${this.#pickNotation(':', ': ', ' :\t')}${value}`;
  }

  joinWithSeparator(parts: readonly string[]): string {
    return parts.join(this.#pickNotation(this.#separator, this.#isEdn ? ' ,\t' : '\t, '));
  }

  write(value: Json): string {
    if (value === null) return this.#isEdn ? 'nil' : 'null';
    if (typeof value === 'boolean') return String(value);
    if (typeof value === 'number') return this.#formatNumber(value);
    if (typeof value === 'string') return this.#formatString(value);
    if (Array.isArray(value)) {
      const inner = this.joinWithSeparator(value.map((element: Json) => this.write(element)));
      return this.#pickNotation(`[${inner}]`, this.#isEdn ? `(${inner})` : `[ ${inner} ]`);
    }
    const members = Object.entries(value).map(([name, its]) =>
      this.formatObjectField(name, this.write(its)),
    );
    return `{${this.joinWithSeparator(this.#random.shuffle(members))}}`;
  }

  #formatNumber(value: number): string {
    if (!Number.isInteger(value))
      return this.#pickNotation(String(value), `${value}0`, `${10 * value}e-1`);
    return this.#pickNotation(
      String(value),
      `${value}.0`,
      `${value}e0`,
      this.#isEdn ? `${value}N` : `${value}.00`,
    );
  }

  #formatString(value: string): string {
    const quoted = JSON.stringify(value);
    const escaped = `"\\u${value.charCodeAt(0).toString(16).padStart(4, '0')}${JSON.stringify(value.slice(1)).slice(1)}`;
    const isKeyword = this.#isEdn && /^[a-z][\w-]*$/.test(value);
    return this.#pickNotation(isKeyword ? `:${value}` : quoted, quoted, escaped);
  }

  /** Returns the default notation or, with probability `oddity`, an alternative. */
  #pickNotation(standard: string, ...others: readonly string[]): string {
    return this.#random.float() < this.#oddity ? this.#random.pick(others) : standard;
  }
}
