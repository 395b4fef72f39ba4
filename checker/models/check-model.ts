import type { Json } from '../history/history.ts';
import { canonicalJson } from '../history/json.ts';
import { wrongOutcomes, type Call, type Outcome, type OwnModel } from './own-model.ts';
import { valueText } from './value-text.ts';

/** What a model promises, and did not keep. */
export type ModelLaw =
  /** It throws, or returns no outcomes. */
  | 'step'
  /** The same call in the same state has other outcomes the second time. */
  | 'repeatable'
  /** `step` changes the state or the input that it was given. */
  | 'pure'
  /** `equal` is none, or says so of states that can be told apart. */
  | 'equal'
  /** States that are equal have other hashes. */
  | 'hash'
  /** A call that `isReadOnly` changes the state. */
  | 'read-only'
  /** The order of two calls matters, though `commutes` says that it does not. */
  | 'commutes'
  /** `functions` names what `step` does not know, or the other way round. */
  | 'functions'
  /** `describe` or `keyOf` return no text. */
  | 'texts';

export interface ModelProblem {
  readonly law: ModelLaw;
  /** What was done in which state, what came of it, and what was expected: one line. */
  readonly message: string;
}

export interface CheckModelOptions {
  /** How many states are looked at, from the initial one on. Default 200. */
  readonly states?: number;
}

const STATES = 200;
/** Of each law: more would say the same. */
const PROBLEMS_MAX = 1;

/**
 * Tries a model of one's own: walks from state to state by calls like those that a history holds, and holds
 * it to what engines rely on. What it finds would have led to wrong verdicts, silently.
 *
 * @param calls - some that occur, of every function: `{ f: 'deposit', input: 5 }`
 * @returns nothing where nothing is wrong, as far as these calls lead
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
  /** By what they hold, not by what the model calls equal. */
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
      this.#tell(
        'functions',
        `nobody calls ${f}, which the model knows: add such a call to try it`,
      );
    }
    for (const { f } of this.#calls) {
      if (!functions.includes(f)) this.#tell('functions', `${f} is not among the functions`);
    }
    if ((this.#model.equal === undefined) !== (this.#model.hash === undefined)) {
      this.#tell('hash', 'equal and hash go together, and one of them is missing');
    }
    this.#states.set(valueText(initial), initial);
    // A map goes on over what is added meanwhile.
    for (const state of this.#states.values()) {
      this.#texts(state);
      for (const call of this.#calls) this.#try(state, call);
    }
    this.#compareStates();
    this.#tryOrders();
    return this.#problems;
  }

  /** One call in one state, with all that can be said of it alone. */
  #try(state: State, call: Call): void {
    const before = valueText(state);
    const input = canonicalJson(call.input);
    const outcomes = this.#outcomes(state, call);
    if (outcomes === undefined) return;
    const where = `${textOf(call)} in state ${before}`;
    if (valueText(state) !== before) {
      this.#tell('pure', `${where} changes that state in place, to ${valueText(state)}`);
      return;
    }
    if (canonicalJson(call.input) !== input) {
      this.#tell('pure', `${where} changes its input`);
      return;
    }
    const again = this.#outcomes(state, call);
    if (again !== undefined && resultOf(again) !== resultOf(outcomes)) {
      this.#tell('repeatable', `${where} gives ${resultOf(outcomes)}, and then ${resultOf(again)}`);
    }
    for (const { state: next } of outcomes) {
      const text = valueText(next);
      if (this.#model.isReadOnly?.(call) === true && text !== before) {
        this.#tell('read-only', `${where} leads to ${text}, though isReadOnly says that it reads`);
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
      this.#tell('texts', `describe returns ${valueText(described)}, expected a text`);
    }
    for (const call of this.#calls) {
      const key: unknown = model.keyOf === undefined ? '' : model.keyOf(call);
      if (typeof key === 'string') continue;
      this.#tell('texts', `keyOf returns ${valueText(key)} for ${textOf(call)}, expected a text`);
    }
  }

  /** Whether states that are called equal are, and have one hash. */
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
          this.#tell('equal', `of ${text} and ${otherText} only one is equal to the other`);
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

  /** States that are equal answer alike. */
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
        `${text} and ${otherText} are called equal, but ${textOf(call)} answers ` +
          `${answersOf(a)} in the one and ${answersOf(b)} in the other`,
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
          this.#tell(
            'commutes',
            `it is said of ${textOf(a)} and ${textOf(b)}, not the other way round`,
          );
        }
        for (const [text, state] of this.#states) {
          const [one, other] = [this.#after(state, a, b, false), this.#after(state, b, a, true)];
          if (one === other) continue;
          this.#tell(
            'commutes',
            `in state ${text} ${textOf(a)}, then ${textOf(b)} is not the same as the other way round`,
          );
        }
      }
    }
  }

  /** All that may come of two calls: their answers, in a fixed order, and the state. */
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
  // Functions are compared by what they say of a few values, which is all that can be done.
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
