import type { Json } from '../history/history.ts';
import { canonicalJson, sameJson } from '../history/json.ts';
import { findOutcomeBreach, findOwnCounter } from './declared-counter.ts';
import { validateState, validateStepResult } from './model-runner.ts';
import type { Call, Outcome, OwnModel } from './own-model-contract.ts';
import { serializeValue } from './value-text.ts';

/** A rule that a custom model must obey. Each member below describes a violation. */
export type ModelLaw =
  /** `step` throws or returns invalid outcomes. */
  | 'step'
  /** `step` returns different outcomes for the same call and state. */
  | 'repeatable'
  /** With `seesOutput`, `step` rejects a response that it lists, or leads to an unlisted state. */
  | 'output'
  /** `step` mutates its state or input. */
  | 'pure'
  /** `equal` is missing, is not reflexive or symmetric, or equates states that behave differently. */
  | 'equal'
  /** Equal states have different hashes. */
  | 'hash'
  /** A call declared by `isReadOnly` changes the state. */
  | 'read-only'
  /** Two calls declared by `commutes` do not commute. */
  | 'commutes'
  /** A call lowers the declared `counter`, or `seenBy` differs from the state after the call. */
  | 'counter'
  /** `functions` and the sample calls name different functions. */
  | 'functions'
  /** `describe` or `keyOf` does not return a string. */
  | 'texts';

/** A mistake that `checkModel` found in a custom model. */
export interface ModelProblem {
  readonly law: ModelLaw;
  /** A one-line description of the call, the state and the unexpected result. */
  readonly message: string;
}

/** Options of `checkModel`. */
export interface CheckModelOptions {
  /** The maximum number of states to explore from the initial state. Defaults to 200. */
  readonly states?: number;
}

const DEFAULT_STATES_MAX = 200;

/**
 * Tests a custom model for mistakes that would silently cause wrong verdicts. It explores the
 * states that the sample calls reach and checks the laws that the engines rely on.
 *
 * @param calls - typical calls of every function, such as `{ f: 'deposit', input: 5 }`
 * @returns the problems found, at most one per law
 */
export function checkModel<State>(
  model: OwnModel<State>,
  calls: readonly { readonly f: string; readonly input?: Json; readonly process?: number }[],
  { states = DEFAULT_STATES_MAX }: CheckModelOptions = {},
): readonly ModelProblem[] {
  const normalized = calls.map(({ f, input, process }) => ({ f, input: input ?? null, process }));
  return new ModelLawChecker(model, normalized, states).findProblems();
}

class ModelLawChecker<State> {
  readonly #model: OwnModel<State>;
  readonly #calls: readonly Call[];
  readonly #statesMax: number;
  readonly #problems: ModelProblem[] = [];
  /** The reached states, keyed by content instead of by the model's `equal`. */
  readonly #states = new Map<string, State>();

  constructor(model: OwnModel<State>, calls: readonly Call[], statesMax: number) {
    this.#model = model;
    this.#calls = calls;
    this.#statesMax = statesMax;
  }

  findProblems(): readonly ModelProblem[] {
    const { functions, initial } = this.#model;
    for (const f of functions) {
      if (this.#calls.some((call) => call.f === f)) continue;
      this.#addProblem('functions', `no sample call uses the function ${f}: add one to test it`);
    }
    for (const { f } of this.#calls) {
      if (!functions.includes(f))
        this.#addProblem('functions', `${f} is not listed in the model's functions`);
    }
    if ((this.#model.equal === undefined) !== (this.#model.hash === undefined)) {
      this.#addProblem('hash', 'equal and hash must be defined together');
    }
    this.#states.set(serializeValue(initial), initial);
    // Map iteration also visits the entries that are added during the loop.
    for (const state of this.#states.values()) {
      const problem = validateState(this.#model, state);
      if (problem !== undefined) this.#addProblem('equal', problem);
      this.#checkDescribeAndKeyOf(state);
      for (const call of this.#calls) this.#checkSingleCallLaws(state, call);
    }
    this.#checkEqualAndHash();
    this.#checkCommutativity();
    this.#checkCounter();
    return this.#problems;
  }

  #checkSingleCallLaws(state: State, call: Call): void {
    const before = serializeValue(state);
    const input = canonicalJson(call.input);
    const outcomes = this.#computeCallOutcomes(state, call);
    if (outcomes === undefined) return;
    const where = `${formatCall(call)} in state ${before}`;
    if (serializeValue(state) !== before) {
      this.#addProblem('pure', `${where} mutates the state to ${serializeValue(state)}`);
      return;
    }
    if (canonicalJson(call.input) !== input) {
      this.#addProblem('pure', `${where} mutates its input`);
      return;
    }
    const again = this.#computeCallOutcomes(state, call);
    if (again !== undefined && formatOutcomes(again) !== formatOutcomes(outcomes)) {
      const [first, second] = [outcomes, again].map(formatOutcomes);
      this.#addProblem('repeatable', `${where} first returns ${first}, and then ${second}`);
    }
    if (this.#model.seesOutput === true) this.#checkListedOutputs(state, call, outcomes, where);
    for (const { state: next } of outcomes) {
      const text = serializeValue(next);
      if (this.#model.isReadOnly?.(call) === true && text !== before) {
        this.#addProblem(
          'read-only',
          `${where} changes the state to ${text}, although isReadOnly returns true`,
        );
      }
      if (this.#states.size < this.#statesMax && !this.#states.has(text)) {
        this.#states.set(text, next);
      }
    }
  }

  #checkListedOutputs(
    state: State,
    call: Call,
    listed: readonly Outcome<State>[],
    where: string,
  ): void {
    const isSame = (a: Outcome<State>, b: Outcome<State>): boolean =>
      this.#model.equal?.(a.state, b.state) ?? sameJson(a.state as Json, b.state as Json);
    for (const outcome of listed) {
      const { output } = outcome;
      if (output === undefined || typeof output === 'function') continue;
      const judged = this.#computeCallOutcomes(state, { ...call, output });
      if (judged === undefined) continue;
      const isListed = judged.every((one) => listed.some((other) => isSame(one, other)));
      if (isListed && judged.some((one) => isSame(one, outcome))) continue;
      this.#addProblem(
        'output',
        `${where} returns ${formatOutcomes(listed)}, but with the output ${canonicalJson(output)} it returns ${formatOutcomes(judged)}`,
      );
    }
  }

  #computeCallOutcomes(state: State, call: Call): readonly Outcome<State>[] | undefined {
    const where = `${formatCall(call)} in state ${serializeValue(state)}`;
    try {
      const outcomes = this.#model.step(state, call);
      const wrong = validateStepResult(outcomes, this.#model.isNondeterministic !== true);
      if (wrong === undefined) return outcomes;
      this.#addProblem('step', `${where} ${wrong}`);
    } catch (cause) {
      this.#addProblem('step', `${where} throws ${String(cause)}`);
    }
    return undefined;
  }

  #checkDescribeAndKeyOf(state: State): void {
    const model = this.#model;
    const described: unknown = model.describe === undefined ? '' : model.describe(state);
    if (typeof described !== 'string') {
      this.#addProblem('texts', `describe returns ${serializeValue(described)}, expected a string`);
    }
    for (const call of this.#calls) {
      const key: unknown = model.keyOf === undefined ? '' : model.keyOf(call);
      if (typeof key === 'string') continue;
      const result = `${serializeValue(key)} for ${formatCall(call)}`;
      this.#addProblem('texts', `keyOf returns ${result}, expected a string`);
    }
  }

  /** Checks `equal` and `hash` on all pairs of reached states. */
  #checkEqualAndHash(): void {
    const model = this.#model;
    if (model.equal === undefined || model.hash === undefined) return;
    const states = [...this.#states];
    for (const [text, state] of states) {
      if (!model.equal(state, state)) {
        this.#addProblem('equal', `state ${text} is not equal to itself`);
      }
      for (const [otherText, other] of states) {
        const isEqual = model.equal(state, other);
        if (isEqual !== model.equal(other, state)) {
          this.#addProblem('equal', `equal is not symmetric for ${text} and ${otherText}`);
        }
        if (!isEqual) continue;
        const areEqual = `the states ${text} and ${otherText} are equal`;
        const hashes = [model.hash(state), model.hash(other)];
        if (hashes[0] !== hashes[1]) {
          this.#addProblem('hash', `${areEqual}, but hash gives ${hashes.join(' and ')}`);
        }
        if (text < otherText) this.#checkEqualStatesAgree(state, other, areEqual);
      }
    }
  }

  /** Checks that two equal states return the same results. */
  #checkEqualStatesAgree(state: State, other: State, areEqual: string): void {
    for (const call of this.#calls) {
      const [a, b] = [state, other].map((each) => this.#computeCallOutcomes(each, call));
      if (a === undefined || b === undefined || formatOutputs(a) === formatOutputs(b)) continue;
      const results = `${formatOutputs(a)} in the first and ${formatOutputs(b)} in the second`;
      this.#addProblem('equal', `${areEqual}, but ${formatCall(call)} returns ${results}`);
    }
  }

  #checkCommutativity(): void {
    const model = this.#model;
    if (model.commutes === undefined) return;
    for (const a of this.#calls) {
      for (const b of this.#calls) {
        if (!model.commutes(a, b)) continue;
        const calls = `${formatCall(a)} and ${formatCall(b)}`;
        if (!model.commutes(b, a))
          this.#addProblem('commutes', `commutes is not symmetric for ${calls}`);
        for (const [text, state] of this.#states) {
          const one = this.#outcomesOfCallPair(state, a, b, false);
          const other = this.#outcomesOfCallPair(state, b, a, true);
          if (one !== other)
            this.#addProblem('commutes', `${calls} do not commute in state ${text}`);
        }
      }
    }
  }

  #checkCounter(): void {
    const counter = findOwnCounter(this.#model);
    if (counter === undefined) return;
    for (const [text, state] of this.#states) {
      for (const call of this.#calls) {
        for (const outcome of this.#computeCallOutcomes(state, call) ?? []) {
          const where = `${formatCall(call)} in state ${text}`;
          const { output } = outcome;
          const accepted = typeof output === 'function' ? selectAcceptedSamples(output) : [];
          // `seenBy` is written for the responses of its service, so it may throw at a sample.
          for (const samples of [[], ...accepted.map((sample) => [sample])]) {
            try {
              const breach = findOutcomeBreach(counter, state, call, outcome, samples);
              if (breach !== undefined) this.#addProblem('counter', `${where} ${breach}`);
            } catch (cause) {
              if (samples.length === 0)
                this.#addProblem('counter', `counter fails for ${where}: ${String(cause)}`);
            }
          }
        }
      }
    }
  }

  /** Serializes all possible results and final states of two calls, independent of their order. */
  #outcomesOfCallPair(state: State, first: Call, second: Call, isSwapped: boolean): string {
    const all = (this.#computeCallOutcomes(state, first) ?? []).flatMap((one) =>
      (this.#computeCallOutcomes(one.state, second) ?? []).map((two) => {
        const answers = [formatOutput(one), formatOutput(two)];
        return `${(isSwapped ? answers.toReversed() : answers).join()} ${serializeValue(two.state)}`;
      }),
    );
    return [...new Set(all)].toSorted().join(' or ');
  }

  /** Keeps only the first problem of each law. Further ones would be repetitive. */
  #addProblem(law: ModelLaw, message: string): void {
    if (!this.#problems.some((problem) => problem.law === law))
      this.#problems.push({ law, message });
  }
}

function formatCall({ f, input }: Call): string {
  return input === null ? f : `${f} ${canonicalJson(input)}`;
}

function formatOutput(
  { output, applied = true }: Outcome<unknown>,
  formatPredicate: (predicate: Predicate) => string = listAcceptedSamples,
): string {
  const text =
    typeof output === 'function'
      ? formatPredicate(output)
      : output === undefined
        ? 'anything'
        : canonicalJson(output);
  return applied ? text : `${text} (not applied)`;
}

type Predicate = (output: Json) => boolean;

const SAMPLE_OUTPUTS: readonly Json[] = [null, true, false, 0, 1, 2, -1, '', 'a', [], {}];

/**
 * Only sample values can show that `equal` or `commutes` equates two different predicates. A
 * predicate is written for the results of its service, so it may throw at a sample.
 */
function listAcceptedSamples(predicate: Predicate): string {
  return `a predicate that accepts ${canonicalJson(selectAcceptedSamples(predicate))}`;
}

function selectAcceptedSamples(predicate: Predicate): readonly Json[] {
  return SAMPLE_OUTPUTS.filter((sample) => {
    try {
      const answer: unknown = predicate(sample);
      // The check reports an asynchronous predicate. Its rejection must not end the process first.
      if (answer instanceof Promise) answer.catch(() => undefined);
      return Boolean(answer);
    } catch {
      return false;
    }
  });
}

function formatOutputs(outcomes: readonly Outcome<unknown>[]): string {
  return [...new Set(outcomes.map((outcome) => formatOutput(outcome)))].toSorted().join(' or ');
}

function formatOutcomes(outcomes: readonly Outcome<unknown>[]): string {
  const results = outcomes.map(
    (outcome) =>
      `${formatOutput(outcome, () => 'a predicate')} and ${serializeValue(outcome.state)}`,
  );
  return results.toSorted().join(' or ') || 'nothing';
}
