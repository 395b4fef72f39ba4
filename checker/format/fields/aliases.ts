// The names that recorders give to the fields of an operation.
import { normalizeName } from '../normalize-name.ts';
import { TIME_UNITS, type TimeUnit } from '../timestamps.ts';

/** The canonical name of a field in a history entry. */
export type FieldName =
  | 'process'
  | 'type'
  | 'f'
  | 'key'
  | 'value'
  | 'time'
  | 'start'
  | 'end'
  | 'duration'
  | 'input'
  | 'output'
  | 'outcome'
  | 'expected'
  | 'newValue'
  | 'found'
  | 'absent'
  | 'applied'
  | 'success'
  | 'failed'
  | 'timedOut'
  | 'error'
  | 'node'
  | 'servedBy'
  | 'isRedirected'
  | 'intended'
  | 'term'
  | 'appliedIndex';

/** Alternative names for each field, normalized by `normalizeName`, in order of preference. */
export const FIELD_ALIASES: Readonly<Record<FieldName, string>> = {
  process:
    'client clientid clientname processid proc pid thread threadid worker workerid session ' +
    'sessionid goroutine actor',
  type: 'eventtype phase status outcome event',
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
  duration: '',
  input: 'in inputvalue written',
  output: 'out outputvalue response reply answer result',
  outcome: '',
  expected:
    'expect expectedvalue expectedval expectvalue compare cmp casfrom casold old oldvalue oldval ' +
    'prev prevvalue prevval previous previousvalue from prior priorvalue replaced replacedvalue',
  newValue: 'new newval casto casnew desired to',
  found: 'exists present isfound keyfound hasvalue',
  absent: 'notfound isnil isnull',
  applied: 'succeeded swapped casapplied casok cassuccess cassucceeded',
  success: 'ok isok issuccess successful committed acked acknowledged',
  failed: 'aborted isaborted rolledback iserror',
  timedOut: 'timeout unknown indeterminate',
  error: 'err errormessage exception',
  node: 'host server replica endpoint',
  servedBy: '',
  isRedirected: '',
  intended: '',
  term: '',
  appliedIndex: '',
};
/** Less certain aliases, which apply only if the operations would be incomplete without them. */
export const FALLBACK_ALIASES = {
  f: 'kind opkind',
  start:
    'startts startat callts callat invokets invokeat invocation invocationtime tstart tcall tinvoke',
  end: 'complete completion done endts endat returnts returnat completets finishedat rettime tend treturn',
  input: 'inputval writevalue writtenvalue',
  output:
    'outputval readvalue returnvalue returnedvalue resultvalue retval observed actual read got res',
} as const;
/** Names of a duration. They apply only to whole operations that lack a start or an end. */
export const DURATION_FIELD_NAMES: string =
  'duration latency elapsed elapsedtime took timetaken dur lat rtt opduration oplatency ' +
  'requestduration requestlatency executiontime exectime querytime';
/** Names of the outcome in some files, and of the result of a read in others. */
export const RESULT_FIELD_NAMES = 'state result response reply res';
/** Outcome fields, accepted with any values: ignoring one would turn failures into successes. */
export const OUTCOME_FIELD_NAMES = 'status outcome statuscode httpstatus';
/** Matches field names that are not key aliases but may still identify an object. */
const KEY_LIKE_NAME_PATTERN =
  /key|object|register|account|item|resource|entity|record|row|path|topic|^(?:id|k|reg|obj|var)$/;

/** Whether the name of an ignored field suggests that it holds a key. */
export function isKeyLikeName(name: string): boolean {
  return KEY_LIKE_NAME_PATTERN.test(normalizeName(name));
}

const RESULT_LIKE_NAMES = new Set(
  `output value val v data body ret return returned resp ${FIELD_ALIASES.output} ${FALLBACK_ALIASES.output}`.split(
    ' ',
  ),
);

/** Whether the name of an ignored field suggests that it holds the result of a read. */
export function isResultLikeName(name: string): boolean {
  return RESULT_LIKE_NAMES.has(normalizeName(name));
}

/** Whether the name of an ignored field suggests that it identifies a session. */
export function isSessionName(name: string): boolean {
  return /(?:sess(?:ion)?[-_ ]?(?:id|name|no)?|^sid)$/i.test(name);
}

const UNIT_SUFFIXES: ReadonlyMap<string, TimeUnit> = new Map<string, TimeUnit>([
  ...TIME_UNITS.map((unit) => [unit, unit] as const),
  ...['µs', 'μs', 'usec', 'micro', 'micros', 'microseconds'].map((word) => [word, 'us'] as const),
  ...['msec', 'milli', 'millis', 'milliseconds'].map((word) => [word, 'ms'] as const),
  ...['sec', 'secs', 'seconds'].map((word) => [word, 's'] as const),
  ...['nano', 'nanos', 'nanoseconds'].map((word) => [word, 'ns'] as const),
]);

const FIELD_NAME_LENGTH_MAX = 100;

/** Splits a name such as `start_ms`, `start (ms)` or `StartUnixNano` into base name and unit. */
export function splitUnitSuffix(name: string): {
  readonly plain: string;
  readonly unit?: TimeUnit;
} {
  // Real column names are shorter, and the patterns below take quadratic time.
  if (name.length > FIELD_NAME_LENGTH_MAX) return { plain: normalizeName(name) };
  const [, rest = '', word = ''] =
    /^(.*?)[^\p{L}\p{N}]+(\p{L}+)[^\p{L}\p{N}]*$/u.exec(name) ??
    /^(.*\p{Ll})(\p{Lu}+\p{Ll}*)$/u.exec(name) ??
    [];
  const unit = rest === '' ? undefined : UNIT_SUFFIXES.get(word.toLowerCase());
  return unit === undefined
    ? { plain: normalizeName(name) }
    : { plain: normalizeName(rest).replace(/(?<=.)(?:unix|epoch)$/, ''), unit };
}
