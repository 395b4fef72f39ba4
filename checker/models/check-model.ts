import type { Json } from '../history/history.ts';
import { canonicalJson } from '../history/json.ts';
import { validateOutcomes, type Call, type Outcome, type OwnModel } from './own-model.ts';
import { serializeValue } from './value-text.ts';

/** A rule that a custom model must obey. Each member below describes a violation. */
export type ModelLaw =
  /** `step` throws or returns invalid outcomes. */
  | 'step'
  /** `step` returns different outcomes for the same call and state. */
  | 'repeatable'
  /** `step` mutates its state or input. */
  | 'pure'
  /** `equal` is not reflexive or symmetric, or it equates states that behave differently. */
  | 'equal'
  /** Equal states have different hashes. */
  | 'hash'
  /** A call declared by `isReadOnly` changes the state. */
  | 'read-only'
  /** Two calls declared by `commutes` do not commute. */
  | 'commutes'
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

const DEFAULT_EXPLORED_STATES = 200;
/** The number of problems reported per law. Further ones would be repetitive. */
const PROBLEMS_PER_LAW_MAX = 1;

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
  { states = DEFAULT_EXPLORED_STATES }: CheckModelOptions = {},
): readonly ModelProblem[] {
  return new ModelLawChecker(model, calls.map(normalizeCall), states).run();
}

function normalizeCall(call: {
  readonly f: string;
  readonly input?: Json;
  readonly process?: number;
}): Call {
  return { f: call.f, input: call.input ?? null, process: call.process };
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

  run(): readonly ModelProblem[] {
    const { functions, initial } = this.#model;
    for (const f of functions) {
      if (this.#calls.some((call) => call.f === f)) continue;
      this.#report('functions', `no sample call uses the function ${f}: add one to test it`);
    }
    for (const { f } of this.#calls) {
      if (!functions.includes(f))
        this.#report('functions', `${f} is not listed in the model's functions`);
    }
    if ((this.#model.equal === undefined) !== (this.#model.hash === undefined)) {
      this.#report('hash', 'equal and hash must be defined together');
    }
    this.#states.set(serializeValue(initial), initial);
    // Map iteration also visits the entries that are added during the loop.
    for (const state of this.#states.values()) {
      this.#checkStringResults(state);
      for (const call of this.#calls) this.#checkCall(state, call);
    }
    this.#checkEqualAndHash();
    this.#checkCommutativity();
    return this.#problems;
  }

  /** Checks the laws that concern a single call in a single state. */
  #checkCall(state: State, call: Call): void {
    const before = serializeValue(state);
    const input = canonicalJson(call.input);
    const outcomes = this.#computeCallOutcomes(state, call);
    if (outcomes === undefined) return;
    const where = `${formatCall(call)} in state ${before}`;
    if (serializeValue(state) !== before) {
      this.#report('pure', `${where} mutates the state to ${serializeValue(state)}`);
      return;
    }
    if (canonicalJson(call.input) !== input) {
      this.#report('pure', `${where} mutates its input`);
      return;
    }
    const again = this.#computeCallOutcomes(state, call);
    if (again !== undefined && formatOutcomes(again) !== formatOutcomes(outcomes)) {
      this.#report(
        'repeatable',
        `${where} first returns ${formatOutcomes(outcomes)}, and then ${formatOutcomes(again)}`,
      );
    }
    for (const { state: next } of outcomes) {
      const text = serializeValue(next);
      if (this.#model.isReadOnly?.(call) === true && text !== before) {
        this.#report(
          'read-only',
          `${where} changes the state to ${text}, although isReadOnly returns true`,
        );
      }
      if (this.#states.size < this.#statesMax && !this.#states.has(text)) {
        this.#states.set(text, next);
      }
    }
  }

  #computeCallOutcomes(state: State, call: Call): readonly Outcome<State>[] | undefined {
    const where = `${formatCall(call)} in state ${serializeValue(state)}`;
    try {
      const outcomes = this.#model.step(state, call);
      const wrong = validateOutcomes(outcomes, this.#model.isNondeterministic !== true);
      if (wrong === undefined) return outcomes;
      this.#report('step', `${where} ${wrong}`);
    } catch (cause) {
      this.#report('step', `${where} throws ${String(cause)}`);
    }
    return undefined;
  }

  #checkStringResults(state: State): void {
    const model = this.#model;
    const described: unknown = model.describe === undefined ? '' : model.describe(state);
    if (typeof described !== 'string') {
      this.#report('texts', `describe returns ${serializeValue(described)}, expected a string`);
    }
    for (const call of this.#calls) {
      const key: unknown = model.keyOf === undefined ? '' : model.keyOf(call);
      if (typeof key === 'string') continue;
      this.#report(
        'texts',
        `keyOf returns ${serializeValue(key)} for ${formatCall(call)}, expected a string`,
      );
    }
  }

  /** Checks `equal` and `hash` on all pairs of reached states. */
  #checkEqualAndHash(): void {
    const model = this.#model;
    if (model.equal === undefined || model.hash === undefined) return;
    const states = [...this.#states];
    for (const [text, state] of states) {
      if (!model.equal(state, state)) {
        this.#report('equal', `state ${text} is not equal to itself`);
      }
      for (const [otherText, other] of states) {
        const isEqual = model.equal(state, other);
        if (isEqual !== model.equal(other, state)) {
          this.#report('equal', `equal is not symmetric for ${text} and ${otherText}`);
        }
        if (!isEqual) continue;
        const hashes = [model.hash(state), model.hash(other)];
        if (hashes[0] !== hashes[1]) {
          this.#report(
            'hash',
            `${text} and ${otherText} are equal, but hash gives ${hashes.join(' and ')}`,
          );
        }
        if (text < otherText) this.#checkEqualStatesAgree([text, state], [otherText, other]);
      }
    }
  }

  /** Checks that two equal states return the same results. */
  #checkEqualStatesAgree(
    [text, state]: readonly [string, State],
    [otherText, other]: readonly [string, State],
  ) {
    for (const call of this.#calls) {
      const [a, b] = [
        this.#computeCallOutcomes(state, call),
        this.#computeCallOutcomes(other, call),
      ];
      if (a === undefined || b === undefined) continue;
      if (formatOutputs(a) === formatOutputs(b)) continue;
      this.#report(
        'equal',
        `${text} and ${otherText} are equal, but ${formatCall(call)} returns ${formatOutputs(a)} in ` +
          `the first and ${formatOutputs(b)} in the second`,
      );
    }
  }

  #checkCommutativity(): void {
    const model = this.#model;
    if (model.commutes === undefined) return;
    for (const a of this.#calls) {
      for (const b of this.#calls) {
        if (!model.commutes(a, b)) continue;
        if (!model.commutes(b, a)) {
          this.#report(
            'commutes',
            `commutes is not symmetric for ${formatCall(a)} and ${formatCall(b)}`,
          );
        }
        for (const [text, state] of this.#states) {
          const [one, other] = [
            this.#outcomesOfCallPair(state, a, b, false),
            this.#outcomesOfCallPair(state, b, a, true),
          ];
          if (one === other) continue;
          this.#report(
            'commutes',
            `${formatCall(a)} and ${formatCall(b)} do not commute in state ${text}`,
          );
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

  #report(law: ModelLaw, message: string): void {
    const known = this.#problems.filter((problem) => problem.law === law);
    if (known.length < PROBLEMS_PER_LAW_MAX) this.#problems.push({ law, message });
  }
}

function formatCall({ f, input }: Call): string {
  return input === null ? f : `${f} ${canonicalJson(input)}`;
}

function formatOutput({ output, applied = true }: Outcome<unknown>): string {
  // Predicates can only be compared by their results on sample values.
  const text =
    typeof output === 'function'
      ? SAMPLE_OUTPUTS.map((probe) => (output(probe) ? 'y' : 'n')).join('')
      : output === undefined
        ? 'anything'
        : canonicalJson(output);
  return applied ? text : `${text} (not applied)`;
}

const SAMPLE_OUTPUTS: readonly Json[] = [null, true, false, 0, 1, 2, -1, '', 'a', [], {}];

function formatOutputs(outcomes: readonly Outcome<unknown>[]): string {
  return [...new Set(outcomes.map(formatOutput))].toSorted().join(' or ');
}

function formatOutcomes(outcomes: readonly Outcome<unknown>[]): string {
  const results = outcomes.map(
    (outcome) => `${formatOutput(outcome)} and ${serializeValue(outcome.state)}`,
  );
  return results.toSorted().join(' or ') || 'nothing';
}
