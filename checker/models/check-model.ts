import type { Json } from '../history/history.ts';
import { canonicalJson } from '../history/json.ts';
import { wrongOutcomes, type Call, type Outcome, type OwnModel } from './own-model.ts';
import { valueText } from './value-text.ts';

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

const STATES = 200;
/** The number of problems reported per law. Further ones would be repetitive. */
const PROBLEMS_MAX = 1;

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
  { states = STATES }: CheckModelOptions = {},
): readonly ModelProblem[] {
  return new Trial(model, calls.map(callOf), states).run();
}

function callOf(call: {
  readonly f: string;
  readonly input?: Json;
  readonly process?: number;
}): Call {
  return { f: call.f, input: call.input ?? null, process: call.process };
}

class Trial<State> {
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
      this.#tell('functions', `no sample call uses the function ${f}: add one to test it`);
    }
    for (const { f } of this.#calls) {
      if (!functions.includes(f))
        this.#tell('functions', `${f} is not listed in the model's functions`);
    }
    if ((this.#model.equal === undefined) !== (this.#model.hash === undefined)) {
      this.#tell('hash', 'equal and hash must be defined together');
    }
    this.#states.set(valueText(initial), initial);
    // Map iteration also visits the entries that are added during the loop.
    for (const state of this.#states.values()) {
      this.#texts(state);
      for (const call of this.#calls) this.#try(state, call);
    }
    this.#compareStates();
    this.#tryOrders();
    return this.#problems;
  }

  /** Checks the laws that concern a single call in a single state. */
  #try(state: State, call: Call): void {
    const before = valueText(state);
    const input = canonicalJson(call.input);
    const outcomes = this.#outcomes(state, call);
    if (outcomes === undefined) return;
    const where = `${textOf(call)} in state ${before}`;
    if (valueText(state) !== before) {
      this.#tell('pure', `${where} mutates the state to ${valueText(state)}`);
      return;
    }
    if (canonicalJson(call.input) !== input) {
      this.#tell('pure', `${where} mutates its input`);
      return;
    }
    const again = this.#outcomes(state, call);
    if (again !== undefined && resultOf(again) !== resultOf(outcomes)) {
      this.#tell(
        'repeatable',
        `${where} first returns ${resultOf(outcomes)}, and then ${resultOf(again)}`,
      );
    }
    for (const { state: next } of outcomes) {
      const text = valueText(next);
      if (this.#model.isReadOnly?.(call) === true && text !== before) {
        this.#tell(
          'read-only',
          `${where} changes the state to ${text}, although isReadOnly returns true`,
        );
      }
      if (this.#states.size < this.#statesMax && !this.#states.has(text)) {
        this.#states.set(text, next);
      }
    }
  }

  #outcomes(state: State, call: Call): readonly Outcome<State>[] | undefined {
    const where = `${textOf(call)} in state ${valueText(state)}`;
    try {
      const told = this.#model.step(state, call);
      const wrong = wrongOutcomes(told, this.#model.isNondeterministic !== true);
      if (wrong === undefined) return told;
      this.#tell('step', `${where} ${wrong}`);
    } catch (cause) {
      this.#tell('step', `${where} throws ${String(cause)}`);
    }
    return undefined;
  }

  #texts(state: State): void {
    const model = this.#model;
    const described: unknown = model.describe === undefined ? '' : model.describe(state);
    if (typeof described !== 'string') {
      this.#tell('texts', `describe returns ${valueText(described)}, expected a string`);
    }
    for (const call of this.#calls) {
      const key: unknown = model.keyOf === undefined ? '' : model.keyOf(call);
      if (typeof key === 'string') continue;
      this.#tell('texts', `keyOf returns ${valueText(key)} for ${textOf(call)}, expected a string`);
    }
  }

  /** Checks `equal` and `hash` on all pairs of reached states. */
  #compareStates(): void {
    const model = this.#model;
    if (model.equal === undefined || model.hash === undefined) return;
    const states = [...this.#states];
    for (const [text, state] of states) {
      if (!model.equal(state, state)) {
        this.#tell('equal', `state ${text} is not equal to itself`);
      }
      for (const [otherText, other] of states) {
        const isEqual = model.equal(state, other);
        if (isEqual !== model.equal(other, state)) {
          this.#tell('equal', `equal is not symmetric for ${text} and ${otherText}`);
        }
        if (!isEqual) continue;
        const hashes = [model.hash(state), model.hash(other)];
        if (hashes[0] !== hashes[1]) {
          this.#tell(
            'hash',
            `${text} and ${otherText} are equal, but hash gives ${hashes.join(' and ')}`,
          );
        }
        if (text < otherText) this.#tellApart([text, state], [otherText, other]);
      }
    }
  }

  /** Checks that two equal states return the same results. */
  #tellApart(
    [text, state]: readonly [string, State],
    [otherText, other]: readonly [string, State],
  ) {
    for (const call of this.#calls) {
      const [a, b] = [this.#outcomes(state, call), this.#outcomes(other, call)];
      if (a === undefined || b === undefined) continue;
      if (answersOf(a) === answersOf(b)) continue;
      this.#tell(
        'equal',
        `${text} and ${otherText} are equal, but ${textOf(call)} returns ${answersOf(a)} in ` +
          `the first and ${answersOf(b)} in the second`,
      );
    }
  }

  #tryOrders(): void {
    const model = this.#model;
    if (model.commutes === undefined) return;
    for (const a of this.#calls) {
      for (const b of this.#calls) {
        if (!model.commutes(a, b)) continue;
        if (!model.commutes(b, a)) {
          this.#tell('commutes', `commutes is not symmetric for ${textOf(a)} and ${textOf(b)}`);
        }
        for (const [text, state] of this.#states) {
          const [one, other] = [this.#after(state, a, b, false), this.#after(state, b, a, true)];
          if (one === other) continue;
          this.#tell('commutes', `${textOf(a)} and ${textOf(b)} do not commute in state ${text}`);
        }
      }
    }
  }

  /** Serializes all possible results and final states of two calls, independent of their order. */
  #after(state: State, first: Call, second: Call, isSwapped: boolean): string {
    const all = (this.#outcomes(state, first) ?? []).flatMap((one) =>
      (this.#outcomes(one.state, second) ?? []).map((two) => {
        const answers = [answerOf(one), answerOf(two)];
        return `${(isSwapped ? answers.toReversed() : answers).join()} ${valueText(two.state)}`;
      }),
    );
    return [...new Set(all)].toSorted().join(' or ');
  }

  #tell(law: ModelLaw, message: string): void {
    const known = this.#problems.filter((problem) => problem.law === law);
    if (known.length < PROBLEMS_MAX) this.#problems.push({ law, message });
  }
}

function textOf({ f, input }: Call): string {
  return input === null ? f : `${f} ${canonicalJson(input)}`;
}

function answerOf({ output, applied = true }: Outcome<unknown>): string {
  // Predicates can only be compared by their results on sample values.
  const said =
    typeof output === 'function'
      ? PROBES.map((probe) => (output(probe) ? 'y' : 'n')).join('')
      : output === undefined
        ? 'anything'
        : canonicalJson(output);
  return applied ? said : `${said} (not applied)`;
}

const PROBES: readonly Json[] = [null, true, false, 0, 1, 2, -1, '', 'a', [], {}];

function answersOf(outcomes: readonly Outcome<unknown>[]): string {
  return [...new Set(outcomes.map(answerOf))].toSorted().join(' or ');
}

function resultOf(outcomes: readonly Outcome<unknown>[]): string {
  const results = outcomes.map((outcome) => `${answerOf(outcome)} and ${valueText(outcome.state)}`);
  return results.toSorted().join(' or ') || 'nothing';
}
