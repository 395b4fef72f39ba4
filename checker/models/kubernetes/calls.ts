import type { Json, Operation } from '../../history/history.ts';
import { asObjectOrEmpty, isArray } from '../../history/json.ts';
import { formatTruncatedValue, unknownFunctionMessage } from '../register.ts';
import { exampleOperation, unappliedOpExample, type Word } from '../example-operation.ts';

/** The fields of an operation that the model uses. */
export type Call = Pick<Operation, 'f' | 'input' | 'output' | 'outcome' | 'applied'>;

/** The input of `create`, `update` and `delete`. */
export type WriteRequest = {
  readonly name: string;
  /** The precondition: the revision of the object's last change. A create has none. */
  readonly mod?: number;
  readonly value?: Json;
  readonly lease?: string;
  /** Whether the lease may expire during the history. */
  readonly expires?: boolean;
};

/** An object in a list response. */
export type StoredObject = {
  readonly name: string;
  readonly mod: number;
  readonly value: Json;
  readonly lease?: string;
};

/** A watch event. A deletion has the value null, and a creation has `previous` 0. */
export type WatchEvent = StoredObject & {
  readonly previous: number;
  /** The type that an API server reported, such as `ADDED`. */
  readonly type?: Json;
};

/** A server's statement that a watch has delivered all events up to a revision. */
export type Bookmark = { readonly bookmark: number };

/** The input of `watch`. */
export type WatchRequest = {
  readonly after: number;
  /** The objects that exist at revision `after`, according to the watcher's earlier responses. */
  readonly objects?: readonly Pick<StoredObject, 'name' | 'mod'>[];
};

/** Returns the messages of a watch, whose result is an array or an object with `events`. */
export function watchMessagesOf(output: Json | undefined): Json | undefined {
  return output !== undefined && isArray(output) ? output : asObjectOrEmpty(output)['events'];
}

const EXAMPLE_OBJECT = { name: 'a', mod: 7, value: 1 };
const EXAMPLE_UPDATE = { ...EXAMPLE_OBJECT, value: 2 };
const EXAMPLE_LISTING = { revision: 8, objects: [EXAMPLE_OBJECT] };
const EXAMPLE_EVENTS = [{ ...EXAMPLE_OBJECT, previous: 0 }];
const EXAMPLE_CONFLICT = { revision: 9, objects: [] };

export const EXAMPLE_OPERATIONS: readonly Word[] = [
  exampleOperation(
    'list',
    null,
    EXAMPLE_LISTING,
    '"mod" is the revision of the last change to an object',
  ),
  exampleOperation(
    'watch',
    { after: 5 },
    EXAMPLE_EVENTS,
    'an event with the value null is a deletion',
  ),
  exampleOperation('create', { name: 'a', value: 1 }, { revision: 7 }, 'the object must be absent'),
  exampleOperation('update', EXAMPLE_UPDATE, { revision: 9 }, '"mod" must match the stored object'),
  {
    ...unappliedOpExample('update', EXAMPLE_UPDATE, 'a conflict returns the stored object'),
    output: EXAMPLE_CONFLICT,
  },
  exampleOperation(
    'delete',
    { name: 'a', mod: 9 },
    { revision: 10 },
    '"mod" must match the stored object',
  ),
  exampleOperation(
    'grant',
    2,
    '71',
    'creates a lease of 2 s; writes may set "lease" and "expires"',
  ),
  exampleOperation('revoke', '71', { revision: 11 }, 'deletes the objects attached to the lease'),
];

type Validator = (value: Json | undefined) => boolean;

const anything: Validator = () => true;
const given: Validator = (value) => value !== undefined;
const notNull: Validator = (value) => given(value) && value !== null;
const text: Validator = (value) => typeof value === 'string';
const whole: Validator = (value) => Number.isSafeInteger(value) && Number(value) >= 0;
const revision: Validator = (value) => whole(value) && value !== 0;
const lease = optional(text);

function optional(test: Validator): Validator {
  return (value) => value === undefined || test(value);
}

function objectValidator(tests: Readonly<Record<string, Validator>>): Validator {
  return (value) =>
    Object.entries(tests).every(([name, test]) => test(asObjectOrEmpty(value)[name]));
}

function arrayValidator(test: Validator): Validator {
  return (value) => value !== undefined && isArray(value) && value.every(test);
}

const OBJECT_FIELD_VALIDATORS = { name: text, mod: revision, value: notNull, lease };
const LIST_RESPONSE_VALIDATOR = objectValidator({
  revision,
  objects: arrayValidator(objectValidator(OBJECT_FIELD_VALIDATORS)),
});
const WRITE_RESULT_VALIDATOR = objectValidator({ revision });

const WATCH_EVENT_VALIDATOR = objectValidator({
  ...OBJECT_FIELD_VALIDATORS,
  value: given,
  previous: whole,
});
const BOOKMARK_VALIDATOR = objectValidator({ bookmark: whole });
const WATCH_MESSAGES_VALIDATOR = arrayValidator(
  (message) => WATCH_EVENT_VALIDATOR(message) || BOOKMARK_VALIDATOR(message),
);
const VERSION_VALIDATOR = objectValidator({ name: text, mod: revision });
const WATCH_INPUT_VALIDATOR = objectValidator({
  after: whole,
  objects: optional(arrayValidator(VERSION_VALIDATOR)),
});
const CREATE_INPUT_VALIDATOR = objectValidator({
  ...OBJECT_FIELD_VALIDATORS,
  mod: (mod) => !given(mod),
});

const VALIDATORS_BY_FUNCTION = new Map<string, readonly [input: Validator, output: Validator]>([
  ['list', [anything, LIST_RESPONSE_VALIDATOR]],
  ['watch', [WATCH_INPUT_VALIDATOR, (output) => WATCH_MESSAGES_VALIDATOR(watchMessagesOf(output))]],
  ['create', [CREATE_INPUT_VALIDATOR, WRITE_RESULT_VALIDATOR]],
  ['update', [objectValidator(OBJECT_FIELD_VALIDATORS), WRITE_RESULT_VALIDATOR]],
  ['delete', [VERSION_VALIDATOR, WRITE_RESULT_VALIDATOR]],
  ['grant', [anything, text]],
  ['revoke', [text, WRITE_RESULT_VALIDATOR]],
]);

export const KUBERNETES_FUNCTIONS: readonly string[] = [...VALIDATORS_BY_FUNCTION.keys()];

export function isWrite(f: string): boolean {
  return f === 'create' || f === 'update' || f === 'delete';
}

/** The API server of Kubernetes reports no revision for a deletion or a conflict. */
export function isWithoutRevision({ f, output, applied }: Call): boolean {
  return output === null && (f === 'delete' || (isWrite(f) && !applied));
}

/** Implements `Model.malformed`. A call that passes has values of the types above. */
export function validateCall(call: Call): string | undefined {
  const { f, input, output, outcome, applied } = call;
  const shape = VALIDATORS_BY_FUNCTION.get(f);
  const example = EXAMPLE_OPERATIONS.find((one) => one.f === f);
  if (shape === undefined || example === undefined) {
    return unknownFunctionMessage('kubernetes', KUBERNETES_FUNCTIONS, { f });
  }
  const [isInput, isOutput] = shape;
  if (!isInput(input)) {
    return `${f} has value ${formatTruncatedValue(input)}, expected a value like ${JSON.stringify(example.input)}`;
  }
  if (outcome === 'info' || isWithoutRevision(call)) return undefined;
  if (!applied && !isWrite(f))
    return `${f} has "applied": false, but only writes have a precondition`;
  if ((applied ? isOutput : LIST_RESPONSE_VALIDATOR)(output)) return undefined;
  const expected = applied
    ? `a value like ${JSON.stringify(example.output)}`
    : '{revision, objects}';
  return `${f} returned the value ${formatTruncatedValue(output)}, expected ${expected}`;
}
