// Guesses what an ignored field says about its operation. A guess never changes an operation: it only
// makes Gong ask for a mapping.
import { assertNever } from '../../assert.ts';
import type { Json } from '../../history/history.ts';
import { parseBoolean } from '../csv/booleans.ts';
import { isErrorFieldSet, isFieldPopulated } from '../entry-fields.ts';
import { eventTypeOf, isAcknowledgement, isFailureWord } from '../event-type-aliases.ts';
import { normalizeName } from '../normalize-name.ts';

/** The meaning that the name of a field suggests. All but `previous` and `context` can be mapped. */
export type FieldRole =
  | 'outcome'
  | 'output'
  | 'error'
  | 'success'
  | 'timedOut'
  | 'applied'
  | 'found'
  | 'absent'
  | 'previous'
  | 'context';

/** Names that say whether an operation was applied, but only for one function. */
const APPLIED_NAMES: ReadonlyMap<string, string> = new Map([
  ['cas', 'updated|changed|modified|exchanged|written|stored|won|match'],
  ['delete', 'deleted|removed|existed'],
  ['acquire', 'acquired|granted'],
]);

const PREFIX = '^(?:is|has|was|did|op|txn?|g?rpc|http|sql|client|server|request|write|commit|key)?';
const ROLE_PATTERNS: readonly (readonly [FieldRole, RegExp])[] = (
  [
    [
      'context',
      '(?:node|cluster|leader|replica|cache|network)status|nemesis|scenario|test(?:name|case)?|workload',
    ],
    ['applied', 'applied|swapped|matched|cas(?:ok|applied|success|succeeded|result)'],
    ['applied', [...APPLIED_NAMES.values()].join('|')],
    [
      'success',
      'ok|okay|success(?:ful)?|succeeded|committed|ack(?:ed|nowledged)?|accepted|confirmed|completed?|done|definite',
    ],
    ['timedOut', 'timeout|timedout|unknown|indeterminate|ambiguous|uncertain|maybe|pending'],
    [
      'error',
      '(?:err|errors?|errno|exc|exception|fail(?:ed|ure)?|abort(?:ed)?|rolledback|rejected|refused|cancell?ed|crashed)(?:code|msg|message|kind|type|text|reason|class|name|str|string)?',
    ],
    [
      'outcome',
      '.*(?:status|outcome)(?:code)?|(?:result|res|resp|response|reply|ret|return|exit)?code|result|res|resp|response|reply|rc|verdict|sqlstate',
    ],
    ['output', 'ret(?:urn)?val(?:ue)?|ret|returned'],
    ['found', 'found|exists|present'],
    ['absent', 'absent|missing|notfound|nil|null'],
    ['previous', '(?:prev|previous|prior|old|replaced)(?:val|value|kv)?'],
  ] as const
).map(([role, names]) => [role, new RegExp(`${PREFIX}(?:${names})$`)]);

/** @param path - a field name, or the path of a nested field */
export function guessFieldRole(path: string): FieldRole | undefined {
  const name = normalizeName(path.slice(path.lastIndexOf('.') + 1));
  return ROLE_PATTERNS.find(([, pattern]) => pattern.test(name))?.[0];
}

/** Whether a field with the role `applied` can describe an operation of this function. */
export function isAppliedFlagOf(f: string, path: string): boolean {
  const name = normalizeName(path);
  const [owner] =
    [...APPLIED_NAMES].find(([, names]) => names.split('|').some((its) => name.endsWith(its))) ??
    [];
  return owner === undefined ? APPLIED_NAMES.has(f) || f === 'txn' : owner === f;
}

/**
 * Whether a value in a field of this role may change an operation that counts as successful.
 *
 * @param isOutcomeStated - whether another field states the success; only a clear denial counts then
 */
export function mayChangeOperation(
  role: FieldRole | undefined,
  value: Json,
  isOutcomeStated: boolean,
): boolean {
  if (value === null || value === '') return false;
  switch (role) {
    case 'applied':
    case 'success':
    case 'found':
      return parseBoolean(value) === false || isFailureWord(value);
    case 'absent':
      return parseBoolean(value) === true;
    case 'timedOut':
      // A numeric `timeout` is a duration.
      return parseBoolean(value) === true && value !== 1 && value !== '1';
    case 'error':
      return isOutcomeStated ? parseBoolean(value) === true : isErrorFieldSet(value);
    case 'previous':
      return isFieldPopulated(value) && value !== '0';
    case 'output':
    case 'outcome':
      if (typeof value === 'object') return false;
      if (!isOutcomeStated)
        return !isAcknowledgement(value) && !/^(?:0+|2\d\d)$/.test(String(value));
      return isFailureWord(value) || eventTypeOf(String(value)) === 'info';
    case 'context':
      return false;
    case undefined:
      return !isOutcomeStated && isFailureWord(value);
    default:
      return assertNever(role);
  }
}
