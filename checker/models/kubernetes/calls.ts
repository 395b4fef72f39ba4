import type { Json, Operation } from '../../history/history.ts';
import { fieldsOf, isArray } from '../../history/json.ts';
import { show, unknownFunctionMessage } from '../register.ts';
import { exampleOperation, type Word } from '../example-operation.ts';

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
export type WatchEvent = StoredObject & { readonly previous: number };

const A = { name: 'a', mod: 7, value: 1 };
const EXAMPLE_UPDATE_INPUT = { ...A, value: 2 };

export const EXAMPLE_OPERATIONS: readonly Word[] = [
  exampleOperation(
    'list',
    null,
    { revision: 8, objects: [A] },
    'all objects; mod is the revision of the last change',
  ),
  exampleOperation(
    'watch',
    { after: 5 },
    [{ ...A, previous: 0 }],
    'the next events; a null value is a deletion',
  ),
  exampleOperation(
    'create',
    { name: 'a', value: 1 },
    { revision: 7 },
    'succeeds if the object is absent',
  ),
  exampleOperation(
    'update',
    EXAMPLE_UPDATE_INPUT,
    { revision: 9 },
    'succeeds if the last change was in revision mod',
  ),
  {
    ...exampleOperation(
      'update',
      EXAMPLE_UPDATE_INPUT,
      { revision: 9, objects: [] },
      'the precondition failed; returns the current object',
    ),
    isObservation: true,
  },
  exampleOperation(
    'delete',
    { name: 'a', mod: 9 },
    { revision: 10 },
    'has the same precondition as update',
  ),
  exampleOperation('grant', 2, '71', 'a lease of 2 s, for writes with "lease" and "expires"'),
  exampleOperation('revoke', '71', { revision: 11 }, 'deletes the objects of this lease'),
];

type Validator = (value: Json | undefined) => boolean;

const anything: Validator = () => true;
const given: Validator = (value) => value !== undefined;
const notNull: Validator = (value) => given(value) && value !== null;
const text: Validator = (value) => typeof value === 'string';
const whole: Validator = (value) => Number.isSafeInteger(value) && Number(value) >= 0;
const revision: Validator = (value) => whole(value) && value !== 0;
const lease: Validator = (value) => value === undefined || text(value);

function recordValidator(tests: Readonly<Record<string, Validator>>): Validator {
  return (value) => Object.entries(tests).every(([name, test]) => test(fieldsOf(value)[name]));
}

function arrayValidator(test: Validator): Validator {
  return (value) => value !== undefined && isArray(value) && value.every(test);
}

const STORED_OBJECT_VALIDATORS = { name: text, mod: revision, value: notNull, lease };
const LIST_RESPONSE_VALIDATOR = recordValidator({
  revision,
  objects: arrayValidator(recordValidator(STORED_OBJECT_VALIDATORS)),
});
const WRITE_RESULT_VALIDATOR = recordValidator({ revision });

const VALIDATORS_BY_FUNCTION: ReadonlyMap<string, readonly [input: Validator, output: Validator]> =
  new Map([
    ['list', [anything, LIST_RESPONSE_VALIDATOR]],
    [
      'watch',
      [
        recordValidator({ after: whole }),
        arrayValidator(
          recordValidator({ ...STORED_OBJECT_VALIDATORS, value: given, previous: whole }),
        ),
      ],
    ],
    [
      'create',
      [
        recordValidator({ ...STORED_OBJECT_VALIDATORS, mod: (value) => !given(value) }),
        WRITE_RESULT_VALIDATOR,
      ],
    ],
    ['update', [recordValidator(STORED_OBJECT_VALIDATORS), WRITE_RESULT_VALIDATOR]],
    ['delete', [recordValidator({ name: text, mod: revision }), WRITE_RESULT_VALIDATOR]],
    ['grant', [anything, text]],
    ['revoke', [text, WRITE_RESULT_VALIDATOR]],
  ]);

export const KUBERNETES_FUNCTIONS: readonly string[] = [...VALIDATORS_BY_FUNCTION.keys()];

export function isWrite(f: string): boolean {
  return f === 'create' || f === 'update' || f === 'delete';
}

/** Implements `Model.malformed`. A call that passes has values of the types above. */
export function validateCall({ f, input, output, outcome, applied }: Call): string | undefined {
  const shape = VALIDATORS_BY_FUNCTION.get(f);
  const example = EXAMPLE_OPERATIONS.find((one) => one.f === f);
  if (shape === undefined || example === undefined) {
    return unknownFunctionMessage('kubernetes', KUBERNETES_FUNCTIONS, { f });
  }
  const [isInput, isOutput] = shape;
  if (!isInput(input)) {
    return `${f} has value ${show(input)}, expected a value like ${JSON.stringify(example.input)}`;
  }
  if (outcome === 'info') return undefined;
  if (!applied && !isWrite(f))
    return `${f} has "applied": false, but only writes have a precondition`;
  if ((applied ? isOutput : LIST_RESPONSE_VALIDATOR)(output)) return undefined;
  const expected = applied
    ? `a value like ${JSON.stringify(example.output)}`
    : '{revision, objects}';
  return `${f} returned the value ${show(output)}, expected ${expected}`;
}
