import type { Json, Operation } from '../history/history.ts';
import { canonicalJson, sameJson } from '../history/json.ts';
import { REJECTED, type Model } from './model.ts';
import { ofKey, show, unknownFunction } from './register.ts';
import { valueText } from './value-text.ts';
import { describeCall } from './wording.ts';

/** What is asked of an object. */
export interface Call {
  readonly f: string;
  /** What the client gave; null for nothing. */
  readonly input: Json;
  /** Who asks, for models with `seesProcess`; else undefined. */
  readonly process: number | undefined;
}

/** What may come of a call. */
export interface Outcome<State> {
  readonly state: State;
  /**
   * What the client is told: a value, or a test for it where many will do. Absent: whatever it was told says
   * nothing.
   */
  readonly output?: Json | ((output: Json) => boolean);
  /** False: a condition did not hold, and the client was told so (`"applied": false`). Default true. */
  readonly applied?: boolean;
}

/**
 * A correct object of one's own, as the program that it is: the states that it can be in, and what each call
 * does. States may be values of any kind that are never changed in place; they are equal when they are
 * structurally equal, unless the model says what is.
 */
export interface OwnModel<State> {
  readonly name: string;
  /** What it is, one line for people. */
  readonly about?: string;
  /** Every `f` that it knows. */
  readonly functions: readonly string[];
  readonly initial: State;
  /**
   * All that may come of a call in a state. One outcome: the object is deterministic. None: the call waits, and
   * cannot happen in this state (a lock that somebody else holds).
   */
  step(state: State, call: Call): readonly Outcome<State>[];
  /** True where `step` may have several outcomes for one call in one state. */
  readonly isNondeterministic?: boolean;
  /** With `hash`: when two states are the same. */
  equal?(a: State, b: State): boolean;
  /** The same for states that are equal; the rarer it is for others, the better. */
  hash?(state: State): string | number;
  /** A state for people. */
  describe?(state: State): string;
  /** Which of several objects a call is for; they are judged by themselves. Absent: the history's own keys tell. */
  keyOf?(call: Call): string;
  /** True for calls that change no state. */
  isReadOnly?(call: Call): boolean;
  /**
   * True where it makes no difference which of two calls comes first, whatever the state: not for what
   * they answer, and not for what is left. It spares orders that need not be tried.
   */
  commutes?(a: Call, b: Call): boolean;
  /** True where it matters who asks: a lock with an owner. */
  readonly seesProcess?: boolean;
}

/** A model has done what no model may. */
export class ModelFault extends Error {
  override readonly name = 'ModelFault';
  /** The id of the operation that it was asked about; undefined where that was none. */
  readonly operation: number | undefined;

  constructor(message: string, operation: Operation | undefined, cause?: unknown) {
    const about = operation === undefined ? '' : ` (${described(operation)})`;
    super(`${message}${about}`, cause === undefined ? undefined : { cause });
    this.operation = operation?.id;
  }
}

function described({ f, input }: Operation): string {
  return input === null ? f : `${f} ${show(input)}`;
}

/** Told when code that is not ours is entered, and when it is left: it may never return. */
export interface ModelWatch {
  /** @param operation - its id */
  enter(operation: number): void;
  leave(): void;
}

const UNWATCHED: ModelWatch = { enter: () => undefined, leave: () => undefined };

/** The model that engines ask: it rejects answers that `step` does not give. Throws ModelFault. */
export function modelOf<State>(own: OwnModel<State>, watch: ModelWatch = UNWATCHED): Model {
  const states = statesOf(own);
  const isDeterministic = own.isNondeterministic !== true;
  const guarded = <T>(operation: Operation, what: string, ask: (call: Call) => T): T => {
    watch.enter(operation.id);
    try {
      return ask(callOf(own, operation));
    } catch (cause) {
      const message = cause instanceof Error ? cause.message : String(cause);
      throw new ModelFault(`${what} throws: ${message}`, operation, cause);
    } finally {
      watch.leave();
    }
  };
  const outcomes = (state: State, operation: Operation): readonly Outcome<State>[] => {
    const told = guarded(operation, 'step', (call) => own.step(state, call));
    const wrong = wrongOutcomes(told, isDeterministic);
    if (wrong !== undefined) throw new ModelFault(`step ${wrong}`, operation);
    return told;
  };
  const isReadOnly = (operation: Operation): boolean =>
    own.isReadOnly !== undefined &&
    guarded(operation, 'isReadOnly', (call) => own.isReadOnly?.(call)) === true;

  const step = (from: Json, operation: Operation): Json | typeof REJECTED => {
    const next: Json[] = [];
    for (const state of isDeterministic ? [from] : (from as readonly Json[])) {
      for (const outcome of outcomes(states.value(state), operation)) {
        if (!guarded(operation, 'output', () => answers(outcome, operation))) continue;
        const after = states.json(outcome.state);
        if (isReadOnly(operation) && !sameJson(after, state)) {
          throw new ModelFault(
            'step changes the state, though isReadOnly says it does not',
            operation,
          );
        }
        next.push(after);
      }
    }
    if (next.length === 0) return REJECTED;
    return isDeterministic ? (next[0] ?? null) : distinct(next);
  };
  const describeOne = (state: Json): string =>
    own.describe === undefined ? show(states.shown(state)) : own.describe(states.value(state));
  const initial = states.json(own.initial);
  return {
    name: own.name,
    ...(own.about === undefined ? {} : { about: own.about }),
    functions: own.functions,
    initial: isDeterministic ? initial : [initial],
    malformed: (operation) =>
      own.functions.includes(operation.f)
        ? undefined
        : unknownFunction(own.name, own.functions, operation),
    step,
    // What a read of several possible states has seen rules out some of them: that is a change.
    isReadOnly: (operation) =>
      (isDeterministic || operation.outcome === 'info') && isReadOnly(operation),
    effectKey({ f, input, output, outcome, applied, process }) {
      const told = outcome === 'ok' ? [output, applied] : [];
      return canonicalJson([f, input, own.seesProcess === true ? process : null, ...told]);
    },
    ...(own.commutes === undefined
      ? {}
      : {
          commutes: (a, b) =>
            guarded(a, 'commutes', (call) => own.commutes?.(call, callOf(own, b)) === true),
        }),
    ...(own.keyOf === undefined
      ? {}
      : {
          keyOf: (operation) => {
            const key: unknown = guarded(operation, 'keyOf', (call) => own.keyOf?.(call));
            if (typeof key === 'string') return key;
            throw new ModelFault(`keyOf returns ${valueText(key)}, expected a text`, operation);
          },
        }),
    describe: (operation) => describeCall(operation, show(operation.output)),
    ...(own.hash === undefined ? {} : { reportState: (state) => states.shown(state) }),
    describeState: (state) =>
      isDeterministic
        ? describeOne(state)
        : (state as readonly Json[]).map(describeOne).join(' or '),
    explainRejection(state, operation) {
      const told = (isDeterministic ? [state] : (state as readonly Json[])).flatMap((each) =>
        outcomes(states.value(each), operation),
      );
      const answered = told.map(({ output }) =>
        typeof output === 'function' ? 'something else' : show(output ?? null),
      );
      return told.length === 0
        ? `it cannot happen in this state${ofKey(operation)}`
        : `it returned ${show(operation.output)}, expected ${[...new Set(answered)].join(' or ')}`;
    },
  };
}

/** Possible states in a fixed order, each once. */
function distinct(states: readonly Json[]): readonly Json[] {
  const byText = new Map(states.map((state) => [canonicalJson(state), state]));
  return [...byText].toSorted(([a], [b]) => (a < b ? -1 : 1)).map(([, state]) => state);
}

export function callOf(
  { seesProcess }: Pick<OwnModel<never>, 'seesProcess'>,
  { f, input, process }: Pick<Operation, 'f' | 'input' | 'process'>,
): Call {
  return { f, input, process: seesProcess === true ? process : undefined };
}

/** Whether the client may have been told what it was. */
function answers(
  { output, applied = true }: Outcome<unknown>,
  operation: Pick<Operation, 'outcome' | 'applied' | 'output'>,
): boolean {
  if (operation.outcome === 'info') return true;
  if (applied !== operation.applied) return false;
  if (output === undefined) return true;
  return typeof output === 'function'
    ? output(operation.output)
    : sameJson(output, operation.output);
}

/** What is wrong with what `step` returned; undefined when nothing is. */
export function wrongOutcomes(told: unknown, isDeterministic: boolean): string | undefined {
  if (!Array.isArray(told)) {
    return `returns ${valueText(told)}, expected an array of outcomes`;
  }
  for (const outcome of told as readonly unknown[]) {
    if (typeof outcome !== 'object' || outcome === null || !('state' in outcome)) {
      return `returns ${valueText(outcome)} as an outcome, expected {state, output}`;
    }
    if (outcome.state === undefined) return 'returns an outcome whose state is undefined';
  }
  return told.length > 1 && isDeterministic
    ? `returns ${told.length} outcomes, but isNondeterministic does not say that it may`
    : undefined;
}

/** States as engines hold them: as they are, or as numbers where the model says which are equal. */
interface StatesOf<State> {
  json(state: State): Json;
  value(state: Json): State;
  /** What reports show of one. */
  shown(state: Json): Json;
}

function statesOf<State>(own: OwnModel<State>): StatesOf<State> {
  if (own.equal === undefined && own.hash === undefined) {
    const same = (state: unknown): never => state as never;
    return { json: same, value: same, shown: same };
  }
  if (own.equal === undefined || own.hash === undefined) {
    throw new ModelFault('equal and hash go together, and one of them is missing', undefined);
  }
  const hashOf = (state: State): string | number => own.hash?.(state) ?? '';
  const all: State[] = [];
  const byHash = new Map<string | number, number[]>();
  return {
    json(state) {
      const text = hashOf(state);
      const same = byHash.get(text) ?? [];
      const known = same.find((number) => own.equal?.(all[number] as State, state));
      if (known !== undefined) return known;
      byHash.set(text, [...same, all.length]);
      return all.push(state) - 1;
    },
    value: (number) => all[number as number] as State,
    shown: (number) => String(hashOf(all[number as number] as State)),
  };
}
