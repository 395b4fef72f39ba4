import type { Json } from '../history/history.ts';
import { TIME_UNITS, type TimeUnit } from './instants.ts';
import type { Mapping } from './mapping.ts';
import { plainName } from './plain-name.ts';
import { truthOf } from './csv/truth.ts';
import { eventTypeOf } from './type-words.ts';

/** What an entry of a history may have. */
export type FieldName =
  | 'process'
  | 'type'
  | 'f'
  | 'key'
  | 'value'
  | 'time'
  | 'start'
  | 'end'
  | 'input'
  | 'output'
  | 'applied'
  | 'success'
  | 'failed'
  | 'timedOut'
  | 'error'
  | 'node'
  | 'servedBy'
  | 'intended'
  | 'term'
  | 'appliedIndex';

/** What else the fields of a history are called, as `plainName` has it. The first that a file has counts. */
const ALIASES: Readonly<Record<FieldName, string>> = {
  process:
    'client clientid clientname processid proc pid thread threadid worker workerid session ' +
    'sessionid goroutine actor',
  type: 'eventtype phase status outcome state event result response reply',
  f:
    'op operation function func fn action method command cmd verb optype operationtype opname ' +
    'operationname event',
  key: 'k keyname thekey',
  value: 'val v argument arg args',
  time: 'timestamp ts at datetime date',
  start:
    'begin began started starttime startedat starttimestamp begintime call calltime invoke ' +
    'invoked invoketime invokedat requesttime',
  end:
    'ended endtime endedat endtimestamp finish finished finishtime stop return returned ' +
    'returntime returnedat completed completedat completetime completiontime responsetime',
  input: 'in inputvalue written',
  output: 'out outputvalue response reply answer result',
  applied: 'succeeded swapped',
  success: 'ok isok issuccess successful committed acked acknowledged',
  failed: 'aborted iserror',
  timedOut: 'timeout unknown',
  error: 'err errormessage exception',
  node: 'host server replica endpoint',
  servedBy: '',
  intended: '',
  term: '',
  appliedIndex: '',
};
const NAMES = Object.keys(ALIASES) as readonly FieldName[];
const PLAIN: ReadonlyMap<string, FieldName> = new Map(
  NAMES.map((name) => [plainName(name), name] as const),
);
/** Fields that tell how operations ended, in whatever words: to pass over one would take failures for successes. */
const OUTCOMES = ['status', 'outcome', 'statuscode', 'httpstatus'];
/** Names of fields that say of what an operation is, though nobody calls them a key. */
const LIKE_A_KEY = /key|object|register|account|item|resource|entity|record|row|path|topic|^id$/;

/** Boolean fields, each with the value that denies the success of an operation. */
export const SUCCESS_FLAGS: readonly (readonly [field: FieldName, denial: boolean])[] = [
  ['success', false],
  ['failed', true],
  ['timedOut', true],
];

/** Without these an operation would be another one, on another object, or at another time. */
const NEEDED: readonly FieldName[] = ['process', 'type', 'f', 'key', 'value', 'start', 'end'];

/** A field or column of a file, and some of what stands in it. */
export interface Column {
  readonly name: string;
  readonly samples: readonly Json[];
}

/**
 * Recognises what a file calls the fields of its operations: by a mapping, by our names in any spelling, and by
 * what others commonly call them. A field that a better name has taken is nobody's.
 */
export class FieldNames {
  readonly #mapped: ReadonlyMap<string, FieldName>;
  /** Fields that contain a mapped field. Their own names suggest nothing. */
  readonly #containers = new Set<string>();
  readonly #mapping: NonNullable<Mapping['fields']>;
  readonly #known = new Map<string, FieldName | undefined>();
  readonly #taken = new Set<FieldName>();
  /** What numbers count in fields whose names say it: `start_ms`. */
  readonly units: Map<FieldName, TimeUnit> = new Map();

  constructor({ fields = {} }: Mapping = {}) {
    const mapped = new Map<string, FieldName>();
    for (const [ours, theirs] of Object.entries(fields)) {
      mapped.set(plainName(theirs), ours as FieldName);
      this.#taken.add(ours as FieldName);
      if (theirs.includes('.')) this.#containers.add(plainName(theirs.split('.', 1).join()));
    }
    this.#mapped = mapped;
    this.#mapping = fields;
  }

  /** Looks at all fields together, so that the best name of each kind wins. */
  learn(columns: readonly Column[]): void {
    const isExact = (name: string): boolean => NAMES.some((ours) => ours === name);
    const first = columns.toSorted((a, b) => Number(isExact(b.name)) - Number(isExact(a.name)));
    for (const { name } of first) this.#learnOwn(name);
    this.#freeFunctions(columns);
    for (const ours of NAMES) {
      for (const alias of ALIASES[ours].split(' ')) {
        if (alias === '' || this.#taken.has(ours)) break;
        const found = columns.find(({ name }) => !this.#known.has(name) && isCalled(name, alias));
        if (found !== undefined && fits(ours, found)) this.#take(found.name, ours);
      }
    }
    const outcome = columns.find(
      ({ name, samples }) =>
        !this.#known.has(name) && OUTCOMES.includes(plainName(name)) && samples.some(isTold),
    );
    if (outcome !== undefined && !this.#taken.has('type')) this.#take(outcome.name, 'type');
    for (const { name } of columns) if (!this.#known.has(name)) this.#known.set(name, undefined);
  }

  /** Our name of the field; undefined for one that no history knows. */
  of(name: string): FieldName | undefined {
    if (!this.#known.has(name)) this.learn([{ name, samples: [] }]);
    return this.#known.get(name);
  }

  /** Whether the file has such a field. */
  has(ours: FieldName): boolean {
    return [...this.#known.values()].includes(ours);
  }

  /** Fields that a mapping names and no operation can do without, and that have not been met: their names. */
  get missing(): readonly string[] {
    return NEEDED.flatMap((ours) => {
      const theirs = this.#mapping[ours];
      return theirs === undefined || this.has(ours) ? [] : [theirs];
    });
  }

  /** Fields that are not read, but look as if they said which object an operation is on. */
  get likeKeys(): readonly string[] {
    if (this.#taken.has('key')) return [];
    return [...this.#known].flatMap(([name, ours]) =>
      ours === undefined && LIKE_A_KEY.test(plainName(name)) ? [name] : [],
    );
  }

  #learnOwn(name: string): void {
    if (this.#known.has(name)) return;
    const mapped = this.#mapped.get(plainName(name));
    if (mapped === undefined && this.#containers.has(plainName(name))) {
      this.#known.set(name, undefined);
      return;
    }
    const { plain } = withoutUnit(name);
    const ours = mapped ?? PLAIN.get(plainName(name)) ?? PLAIN.get(plain);
    if (ours !== undefined && (mapped !== undefined || !this.#taken.has(ours))) {
      this.#take(name, ours);
    }
  }

  /** A column called `type` that holds functions, beside one that tells how they ended. */
  #freeFunctions(columns: readonly Column[]): void {
    if (this.#taken.has('f')) return;
    const type = columns.find(({ name }) => this.#known.get(name) === 'type');
    if (type === undefined || this.#mapped.has(plainName(type.name))) return;
    if (type.samples.length === 0 || fits('type', type)) return;
    this.#taken.delete('type');
    this.#take(type.name, 'f');
  }

  #take(name: string, ours: FieldName): void {
    this.#known.set(name, ours);
    this.#taken.add(ours);
    const { unit } = withoutUnit(name);
    if (unit !== undefined) this.units.set(ours, unit);
  }
}

/** Fields that say what an operation did. The others only describe it. */
const DECISIVE: readonly (FieldName | undefined)[] = [
  ...NEEDED,
  'time',
  'input',
  'output',
  'applied',
  ...SUCCESS_FLAGS.map(([field]) => field),
];

/** The field of an operation that a name may stand for; undefined if it cannot change the operation. */
export function decisiveMeaningOf(name: string): FieldName | undefined {
  const meaning = new FieldNames().of(name);
  return DECISIVE.includes(meaning) ? meaning : undefined;
}

function isCalled(name: string, alias: string): boolean {
  return plainName(name) === alias || withoutUnit(name).plain === alias;
}

function isTold(sample: Json): boolean {
  return sample !== null && sample !== '';
}

/** Whether a column can be what its name may stand for: how operations ended is told by few words. */
function fits(ours: FieldName, { name, samples }: Column): boolean {
  const told = samples.filter(isTold);
  if (SUCCESS_FLAGS.some(([field]) => field === ours)) {
    // A timeout of 1 is a duration.
    const isDuration =
      isCalled(name, 'timeout') && told.some((sample) => /\d/.test(JSON.stringify(sample)));
    return !isDuration && told.every((sample) => truthOf(sample) !== undefined);
  }
  if (ours !== 'type') return true;
  return (
    told.length > 0 &&
    told.every((sample) => typeof sample === 'string' && eventTypeOf(sample) !== undefined)
  );
}

const UNIT_WORDS: ReadonlyMap<string, TimeUnit> = new Map<string, TimeUnit>([
  ...TIME_UNITS.map((unit) => [unit, unit] as const),
  ...['µs', 'μs', 'usec', 'micro', 'micros', 'microseconds'].map((word) => [word, 'us'] as const),
  ...['msec', 'milli', 'millis', 'milliseconds'].map((word) => [word, 'ms'] as const),
  ...['sec', 'secs', 'seconds'].map((word) => [word, 's'] as const),
  ...['nano', 'nanos', 'nanoseconds'].map((word) => [word, 'ns'] as const),
]);

const NAME_MAX = 100;

/** `start_ms`, `start (ms)`, `startMs`, `StartUnixNano`: the name, and what its numbers count. */
function withoutUnit(name: string): { readonly plain: string; readonly unit?: TimeUnit } {
  // Nobody calls a column so, and looking for a unit takes time with the square of its length.
  if (name.length > NAME_MAX) return { plain: plainName(name) };
  const [, rest = '', word = ''] =
    /^(.*?)[^\p{L}\p{N}]+(\p{L}+)[^\p{L}\p{N}]*$/u.exec(name) ??
    /^(.*\p{Ll})(\p{Lu}+\p{Ll}*)$/u.exec(name) ??
    [];
  const unit = rest === '' ? undefined : UNIT_WORDS.get(word.toLowerCase());
  return unit === undefined
    ? { plain: plainName(name) }
    : { plain: plainName(rest).replace(/(?<=.)(?:unix|epoch)$/, ''), unit };
}
