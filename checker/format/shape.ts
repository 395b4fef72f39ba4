import type { Json } from '../history/history.ts';
import { isArray, type JsonObject } from '../history/json.ts';
import { isReadStep, isTxnStepList, type RecordedTxnStep } from '../steps.ts';
import { NULLARY_FUNCTIONS, READ_FUNCTIONS } from './functions.ts';

/** The structure of a history's values. */
export interface HistoryValueShape {
  /** Each value is a pair of a key and the value for that key, as in `jepsen.independent`. */
  readonly isIndependent: boolean;
  /** Each value lists the steps of a transaction, whatever the function is called. */
  readonly isTransactional: boolean;
  /** The history records only the completions of its transactions, so it has no real-time order. */
  readonly hasCompletionsOnly: boolean;
  /** The names of some steps have capitals or a colon, which no check accepts. */
  readonly hasMisspelledSteps?: boolean;
  /** The first line in which a read returned an EDN set of several elements. */
  readonly setReadLine?: number | undefined;
}

/** The known parts of the shape. `auto` infers one from the entries; the default is false. */
export interface ShapeOptions {
  readonly isIndependent?: boolean | 'auto';
  readonly isTransactional?: boolean | 'auto';
}

/** Functions of collections and registers, whose arguments may resemble steps by chance. */
const NON_TRANSACTIONAL_FUNCTIONS: readonly (Json | undefined)[] = [
  'add',
  'push',
  'enqueue',
  'cas',
];
/** A history is not transactional if this many entries show no steps. */
const ENTRIES_WITHOUT_TXN_STEPS_MAX = 1000;
/** Steps under the name `read` or `write` count after this many entries without a contradiction. */
const TXN_CONFIRMING_ENTRIES_MIN = 64;

/**
 * Decides the shape of a history from its first entries. The decision depends only on the form of
 * the values, never on whether the history would be valid.
 */
export class ValueShapeDetector {
  /** Undefined until an entry decides it. */
  #isIndependent: boolean | undefined;
  #isTransactional: boolean | undefined;
  /** Undefined until the first event with steps, or the first invocation. */
  #hasInvocations: boolean | undefined;
  #entries = 0;
  #entriesWithSteps = 0;
  #pairs = 0;
  #hasMisspelledSteps = false;

  constructor({ isIndependent = false, isTransactional = false }: ShapeOptions) {
    if (isIndependent !== 'auto') this.#isIndependent = isIndependent;
    if (isTransactional !== 'auto') this.#isTransactional = isTransactional;
  }

  /** Whether further entries can no longer change `shape`. */
  get isFinal(): boolean {
    if (this.#isIndependent === undefined || this.#isTransactional === undefined) return false;
    return !this.#isTransactional || this.#hasInvocations !== undefined;
  }

  get shape(): HistoryValueShape {
    const isTransactional = this.#isTransactional ?? this.#entriesWithSteps > 0;
    return {
      isIndependent: this.#isIndependent === true,
      isTransactional,
      hasCompletionsOnly: isTransactional && this.#hasInvocations === false,
      ...(this.#hasMisspelledSteps && { hasMisspelledSteps: true }),
    };
  }

  /** Whether all values were pairs, without any sign of what the pairs mean. */
  get hasAmbiguousPairs(): boolean {
    return this.#isIndependent === undefined && this.#pairs > 0;
  }

  /** @param fields - one entry, with Gong's field names */
  observeEntry(fields: JsonObject): void {
    const { type, f, process, start, key = null, input, output, value = null } = fields;
    if (process === 'nemesis') return;
    const isRequest = type === 'invoke' || start !== undefined;
    if (isRequest) this.#hasInvocations ??= true;
    const recorded = (type === 'invoke' ? input : (output ?? input)) ?? value;
    const steps = recognizeSteps(recorded);
    const pair = steps === undefined ? parseKeyValueTuple(recorded, f) : undefined;
    if (key !== null || steps !== undefined) this.#isIndependent ??= false;
    else if (recognizeSteps(pair?.value) !== undefined) this.#isIndependent ??= true;
    else if (isRequest)
      this.#observeRequest(f, input ?? value, type === 'invoke' || input !== undefined);
    const inner = this.#isIndependent === false || pair === undefined ? recorded : pair.value;
    const innerSteps = inner === recorded ? steps : recognizeSteps(inner);
    if (innerSteps !== undefined) {
      this.#hasInvocations ??= false;
      this.#hasMisspelledSteps ||= !isTxnStepList(inner);
      this.#observeTxnSteps(f, innerSteps, type !== 'invoke');
    } else if (isRequest || type === 'ok') {
      const isEmpty = inner === null || (isArray(inner) && inner.length === 0);
      const isOpen = isEmpty && this.#entries < ENTRIES_WITHOUT_TXN_STEPS_MAX;
      if (!isOpen && (isRequest || f !== 'txn')) this.#isTransactional ??= false;
    }
    this.#entries++;
  }

  /** @param isArgument - false for a row whose single value may be the result */
  #observeRequest(f: Json | undefined, value: Json, isArgument: boolean): void {
    const pair = parseKeyValueTuple(value, f);
    const isCas = f === 'cas';
    if (pair === undefined || pair.key === null || (isCas && !isPair(pair.value))) {
      this.#isIndependent ??= false;
      return;
    }
    this.#pairs++;
    // A CAS between two pairs has a pair in the place of the key.
    const isKeyedCas = isCas && !isArray(pair.key);
    const isKeyedRead =
      isArgument && pair.value === null && NULLARY_FUNCTIONS.some((name) => name === f);
    if (isKeyedCas || isKeyedRead) this.#isIndependent ??= true;
  }

  #observeTxnSteps(
    f: Json | undefined,
    steps: readonly RecordedTxnStep[],
    isCompletion: boolean,
  ): void {
    this.#entriesWithSteps++;
    const isRead = READ_FUNCTIONS.some((name) => name === f);
    // A register may hold a list such as [["read", "docs"]], in which no read has a result.
    const isData =
      (f === 'write' || f === 'put') &&
      isCompletion &&
      steps.every((step) => isReadStep(step) && step.length < 3);
    if (f === undefined || f === 'txn' || steps.some(([verb]) => verb === 'append')) {
      this.#isTransactional ??= true;
    } else if (
      NON_TRANSACTIONAL_FUNCTIONS.includes(f) ||
      isData ||
      (isRead && !steps.every(isReadStep))
    ) {
      this.#isTransactional ??= false;
    } else if (this.#entriesWithSteps === TXN_CONFIRMING_ENTRIES_MIN) {
      this.#isTransactional ??= true;
    }
  }
}

/**
 * Returns the steps of a value, even if their names have capitals or the colon of a Clojure keyword.
 * The check of transactions refuses such names, whereas a register would report a false violation.
 */
function recognizeSteps(value: Json | undefined): readonly RecordedTxnStep[] | undefined {
  if (value === undefined || !isArray(value) || !value.every(isArray)) return undefined;
  const steps = value.map(([verb = null, ...rest]) => [
    typeof verb === 'string' ? verb.replace(/^:/, '').toLowerCase() : verb,
    ...rest,
  ]);
  return isTxnStepList(steps) ? steps : undefined;
}

/** A value of an independent object, with its key. */
export interface KeyValueTuple {
  readonly key: Json;
  readonly value: Json;
}

/** Jepsen prints a tuple as a pair or as a record. A CAS may also be flat: `[key from to]`. */
export function parseKeyValueTuple(recorded: Json, f?: Json): KeyValueTuple | undefined {
  if (isArray(recorded)) {
    const [key = null, value = null] = recorded;
    if (f === 'cas' && recorded.length === 3) return { key, value: recorded.slice(1) };
    return recorded.length === 2 ? { key, value } : undefined;
  }
  if (recorded === null || typeof recorded !== 'object') return undefined;
  const { key, value } = recorded;
  return key === undefined || value === undefined ? undefined : { key, value };
}

function isPair(value: Json): boolean {
  return isArray(value) && value.length === 2;
}
