import { isAcknowledgement } from '../format/event-type-aliases.ts';
import type { Json, Operation } from '../history/history.ts';
import { sameJson } from '../history/json.ts';
import { findNonJson } from '../history/non-json.ts';
import { REJECTED, type Response, type StepMeter } from './model.ts';
import { StateDigest } from './state-digest.ts';
import { StateSet } from './state-set.ts';
import { isPlainJson } from './plain-json.ts';
import { formatKeySuffix, formatTruncatedValue } from './register.ts';
import { serializeValue } from './value-text.ts';
import {
  ModelFault,
  MUTATION_MESSAGE,
  type Call,
  type ModelWatch,
  type Outcome,
  type OwnModel,
} from './own-model-contract.ts';
import { describeAssertion, isFailedAssertion } from './assertions.ts';
import { describeDifference } from './difference.ts';
import { createStateCodec, type StateCodec } from './state-codec.ts';
import { callWithSharedValue } from './shared-values.ts';

const COMPARISON_LENGTH_MAX = 100;

/** An audit walks whole states, so it covers only the first steps of a function and then a sample. */
const FIRST_AUDITED_STEPS = 16;
const STEPS_PER_AUDIT = 251;

/** Calls a custom model, and throws `ModelFault` if the model breaks its contract. */
export class ModelRunner<State> {
  readonly #own: OwnModel<State>;
  readonly #watch: ModelWatch;
  readonly #stepsByFunction = new Map<string, { count: number }>();
  readonly states: StateCodec<State>;
  readonly isDeterministic: boolean;

  constructor(own: OwnModel<State>, watch: ModelWatch) {
    this.#own = own;
    this.#watch = watch;
    this.states = createStateCodec(own);
    this.isDeterministic = own.isNondeterministic !== true;
  }

  toCall(operation: Operation): Call {
    const process = this.#own.seesProcess === true ? operation.process : undefined;
    return { f: operation.f, input: operation.input, process };
  }

  /** Runs the user's code under the watchdog. */
  guard<T>(operation: Operation, what: string, invoke: (call: Call) => T): T {
    this.#watch.enter(operation.id);
    try {
      return invoke(this.toCall(operation));
    } catch (cause) {
      const message = cause instanceof Error ? cause.message : String(cause);
      throw new ModelFault(`${what} throws: ${message}`, operation, cause);
    } finally {
      this.#watch.leave();
    }
  }

  isReadOnly(operation: Operation): boolean {
    const own = this.#own;
    return (
      own.isReadOnly !== undefined &&
      this.guard(operation, 'isReadOnly', (call) => own.isReadOnly?.(call)) === true
    );
  }

  /** `Model.step` for a deterministic model. */
  stepState(
    state: Json,
    operation: Operation,
    meter: StepMeter | undefined,
  ): Json | typeof REJECTED {
    meter?.count(0, 0);
    const outcome = this.#listOutcomes(state, operation)[0];
    return outcome !== undefined && this.#matches(outcome, operation)
      ? this.#accept(outcome, state, operation, meter)
      : REJECTED;
  }

  /** `Model.step` for a set of possible states. Returns the same list if nothing changed. */
  stepStates(
    states: readonly Json[],
    operation: Operation,
    meter: StepMeter | undefined,
  ): Json | typeof REJECTED {
    const unchanged: Json[] = [];
    let changed: StateSet | undefined;
    // A replay uses each state once, so a mutation harms it only through parts that states share.
    const isAudited = meter === undefined && states.length > 1;
    for (const state of states) {
      let accepted = 0;
      for (const outcome of this.#listOutcomes(state, operation, isAudited)) {
        if (!this.#matches(outcome, operation)) continue;
        const after = this.#accept(outcome, state, operation, meter);
        accepted++;
        if (after !== state) (changed ??= new StateSet()).add(after);
        else if (unchanged.at(-1) !== state) unchanged.push(state);
      }
      meter?.count(Math.max(1, accepted), changed?.bytes ?? 0);
    }
    if (changed !== undefined) for (const state of unchanged) changed.add(state);
    const next = changed?.toList() ?? (unchanged.length === states.length ? states : unchanged);
    if (meter !== undefined) meter.possibleStates = next.length;
    return next.length === 0 ? REJECTED : next;
  }

  /**
   * Lists the outcomes of a step that no order of the history may contain, and whether each has the
   * recorded response. A model may fail at such a step, which then has no outcomes.
   */
  tryStep(
    state: Json,
    operation: Operation,
  ): readonly { readonly outcome: Outcome<State>; readonly isMatch: boolean }[] {
    try {
      const outcomes = this.#listOutcomes(state, operation);
      return outcomes.map((outcome) => ({ outcome, isMatch: this.#matches(outcome, operation) }));
    } catch (error) {
      if (error instanceof ModelFault) return [];
      throw error;
    }
  }

  explainRejection(states: readonly Json[], operation: Operation): string {
    const outcomes = states.flatMap((state) =>
      this.#audit(this.states.decode(state), operation, false),
    );
    if (outcomes.length === 0)
      return `the model does not allow the operation in this state${formatKeySuffix(operation)}`;
    if (this.#seesOutputOf(operation) && outcomes.some((one) => this.#matches(one, operation)))
      return `the model does not allow the result ${formatTruncatedValue(operation.output)} in this state`;
    return this.guard(operation, 'output', () => explainResponse(outcomes, operation.output));
  }

  listResponses(states: readonly Json[], operation: Operation): readonly (Response | undefined)[] {
    return states
      .flatMap((state) => this.#callStep(this.states.decode(state), operation, false))
      .map(({ output, applied = true }) => {
        if (output === undefined && !this.#seesOutputOf(operation))
          return { output: operation.output, applied };
        if (output === undefined || typeof output === 'function') return undefined;
        return { output: JSON.parse(JSON.stringify(output)) as Json, applied };
      });
  }

  #seesOutputOf(operation: Operation): boolean {
    return this.#own.seesOutput === true && operation.outcome === 'ok';
  }

  #listOutcomes(encoded: Json, operation: Operation, isAudited = false): readonly Outcome<State>[] {
    const state = this.states.decode(encoded);
    const hasOutput = this.#seesOutputOf(operation);
    let steps = this.#stepsByFunction.get(operation.f);
    if (steps === undefined) this.#stepsByFunction.set(operation.f, (steps = { count: 0 }));
    return isAudited || ++steps.count <= FIRST_AUDITED_STEPS || steps.count % STEPS_PER_AUDIT === 0
      ? this.#audit(state, operation, hasOutput)
      : this.#callStep(state, operation, hasOutput);
  }

  #callStep(state: State, operation: Operation, hasOutput: boolean): readonly Outcome<State>[] {
    const outcomes = this.guard(operation, 'step', (call) =>
      callWithSharedValue(call.input, (input) =>
        hasOutput
          ? callWithSharedValue(operation.output, (output) =>
              this.#own.step(state, { ...call, input, output }),
            )
          : this.#own.step(state, input === call.input ? call : { ...call, input }),
      ),
    );
    const wrong = validateStepResult(outcomes, this.isDeterministic);
    if (wrong !== undefined) throw new ModelFault(`step ${wrong}`, operation);
    // A model that sees the output may return it, even where it is undefined.
    if (!hasOutput && this.#own.seesOutput === true) return outcomes;
    for (const outcome of outcomes) {
      if (isFailedLookup(outcome, state, operation))
        throw new ModelFault(
          'step returns the output undefined, which would accept any result: return null for no value, or omit output',
          operation,
        );
    }
    return outcomes;
  }

  /** Like `#callStep`, with the checks that are too slow for every step. */
  #audit(state: State, operation: Operation, hasOutput: boolean): readonly Outcome<State>[] {
    const fingerprint = (): unknown =>
      this.#own.hash?.(state) ?? new StateDigest(state as Json).hash;
    const before = fingerprint();
    const outcomes = this.#callStep(state, operation, hasOutput);
    for (const outcome of outcomes) this.#validate(outcome.state, undefined, operation);
    if (!Object.is(fingerprint(), before)) throw new ModelFault(MUTATION_MESSAGE, operation);
    const hasEffect = hasOutput && outcomes.some((outcome) => outcome.state !== state);
    if (hasEffect && this.#callStep(state, operation, false).length === 0)
      throw new ModelFault(
        'step returns no outcome if the output is undefined, so a call that timed out could never take effect: return all outcomes then',
        operation,
      );
    return outcomes;
  }

  #matches(outcome: Outcome<State>, operation: Operation): boolean {
    return typeof outcome.output === 'function'
      ? this.guard(operation, 'output', () => matchesResponse(outcome, operation))
      : matchesResponse(outcome, operation);
  }

  /** Validates and encodes the state of an outcome that matches the response. */
  #accept(
    { state: next }: Outcome<State>,
    encoded: Json,
    operation: Operation,
    meter: StepMeter | undefined,
  ): Json {
    const state = this.states.decode(encoded);
    if (next === state) return encoded;
    this.#validate(next, state, operation);
    const after = this.states.encode(next, state, meter);
    if (!this.isReadOnly(operation)) return after;
    if (sameJson(after, encoded)) return encoded;
    throw new ModelFault('step changes the state, although isReadOnly returns true', operation);
  }

  #validate(state: State, validState: State | undefined, operation: Operation): void {
    if (this.#own.equal !== undefined || isPlainJson(state, validState)) return;
    const problem = validateState(this.#own, state);
    if (problem !== undefined) throw new ModelFault(problem, operation);
  }
}

/** Whether an outcome is consistent with the operation's recorded response. */
function matchesResponse(outcome: Outcome<unknown>, operation: Operation): boolean {
  const { output, applied = true } = outcome;
  if (operation.outcome === 'info') return true;
  if (applied !== operation.applied) return false;
  if (output === undefined) return true;
  if (typeof output === 'function') return applyPredicate(output, operation.output) === true;
  if (typeof output !== 'object') return output === operation.output;
  if (sameJson(output, operation.output)) return true;
  // A recorded response lacks the members that are undefined.
  return (
    hasUndefined(output) && sameJson(JSON.parse(JSON.stringify(output)) as Json, operation.output)
  );
}

/** Returns the message of a failed assertion, or else whether the predicate accepts the response. */
function applyPredicate(predicate: (output: Json) => boolean, response: Json): boolean | string {
  let matches: unknown;
  try {
    matches = callWithSharedValue(response, predicate);
  } catch (error) {
    if (!isFailedAssertion(error)) throw error;
    return describeAssertion(error);
  }
  // A promise would accept every response.
  if (typeof (matches as PromiseLike<unknown> | null)?.then === 'function')
    throw new Error('the predicate returns a promise, expected true or false');
  return Boolean(matches);
}

/** Explains why none of the outcomes has the response. Long values are replaced by their difference. */
function explainResponse(outcomes: readonly Outcome<unknown>[], response: Json): string {
  const returned = `the operation returned ${formatTruncatedValue(response)}`;
  const { output: only = null } = (outcomes.length === 1 && outcomes[0]) || {};
  const detail =
    typeof only === 'function'
      ? applyPredicate(only, response)
      : describeDifference(response, only);
  const expected = outcomes.map(({ output }) =>
    typeof output === 'function' ? 'a different value' : formatTruncatedValue(output ?? null),
  );
  const comparison = `${returned}, expected ${[...new Set(expected)].join(' or ')}`;
  if (typeof detail !== 'string') return comparison;
  if (typeof only === 'function') return `${detail} (${returned})`;
  return comparison.length > COMPARISON_LENGTH_MAX
    ? `in the result, ${detail}`
    : `${comparison}: ${detail}`;
}

/** Whether an output such as `queue[0]` is undefined, although the operation returned a value. */
function isFailedLookup(outcome: Outcome<unknown>, before: unknown, operation: Operation): boolean {
  if (outcome.output !== undefined || !('output' in outcome)) return false;
  const { input, output } = operation;
  const isQuery = input === null || outcome.state === before;
  return isQuery && output !== null && !sameJson(output, input) && !isAcknowledgement(output);
}

function hasUndefined(value: unknown): boolean {
  return typeof value === 'object' && value !== null
    ? Object.values(value).some(hasUndefined)
    : value === undefined;
}

/** Returns an error message if the model has no way to compare a state. */
export function validateState<State>(own: OwnModel<State>, state: State): string | undefined {
  const found = own.equal === undefined ? findNonJson(state) : undefined;
  return (
    found &&
    `a state contains ${found}, which is not JSON: define equal and hash, or use arrays and plain objects`
  );
}

/** Validates the result of `step` and returns an error message, if any. */
export function validateStepResult(results: unknown, isDeterministic: boolean): string | undefined {
  if (!Array.isArray(results)) {
    return `returns ${serializeValue(results)}, expected an array of outcomes`;
  }
  for (const outcome of results as readonly unknown[]) {
    if (typeof outcome !== 'object' || outcome === null || !('state' in outcome)) {
      return `returns ${serializeValue(outcome)} as an outcome, expected {state, output}`;
    }
    if (outcome.state === undefined) return 'returns an outcome whose state is undefined';
    const { output = null } = outcome as Outcome<unknown>;
    const found =
      typeof output === 'function' || isPlainJson(output, undefined)
        ? undefined
        : findNonJson(output);
    if (found !== undefined)
      return `returns an output that contains ${found}, expected JSON or a predicate`;
  }
  return results.length > 1 && isDeterministic
    ? `returns ${results.length} outcomes, but isNondeterministic is not set`
    : undefined;
}
