/** Derives from sample operations what the functions of a workload file do. */
import type { Call, Model, Operation, Outcome, OwnModel } from '../checker/index.ts';
import { getOrCreate } from '../src/lib/get-or-create.ts';
import { makeRandom } from '../src/lib/prng.ts';

/** Short walks reach the states of a new key, and a long one those of an old key. */
const WALK_LENGTHS = [...Array<number>(30).fill(20), 400];

export interface ModelTraits {
  readonly mutations: ReadonlySet<string>;
  /** A function that changes the initial state. */
  readonly firstWrite: string | undefined;
  /** Whether the result of some function depends on the state. */
  readonly observesState: boolean;
  /** See `Workload.resultFunctions`. */
  readonly resultFunctions?: readonly string[];
}

export function readBuiltInTraits(model: Model, samples: readonly Operation[]): ModelTraits {
  // A generated id changes the state only if it is known.
  const isMutation = (one: Operation): boolean =>
    !model.isReadOnly(one) || model.structure === 'ids';
  const mutations = new Set(samples.filter(isMutation).map(({ f }) => f));
  const observers = (model.words ?? []).filter(
    ({ f, input, output, isObservation }) =>
      isObservation === true || f === 'acquire' || JSON.stringify(input) !== JSON.stringify(output),
  );
  return {
    mutations,
    firstWrite: [...mutations].find((f) => ['write', 'put', 'add', 'incr', 'append'].includes(f)),
    observesState: samples.some(({ f }) => observers.some((word) => word.f === f)),
  };
}

/** Applies random sequences of the calls to a model whose laws hold. */
export function exploreCustomModel(own: OwnModel<unknown>, calls: readonly Call[]): ModelTraits {
  const random = makeRandom('walks');
  const [mutations, resultFunctions] = [new Set<string>(), new Set<string>()];
  const responses = new Map<Call, Set<string>>();
  const isSame = (a: unknown, b: unknown): boolean =>
    own.equal?.(a, b) ?? JSON.stringify(a) === JSON.stringify(b);
  let firstWrite: string | undefined;
  // A model that sees the output is a predicate for it.
  let hasPredicate = own.seesOutput === true;
  for (const length of WALK_LENGTHS) {
    let state = own.initial;
    for (let step = 0; step < length; step++) {
      const call = random.pick(calls);
      const outcomes = own.step(state, call);
      getOrCreate(responses, call, () => new Set()).add(JSON.stringify(outcomes.map(toResponse)));
      hasPredicate ||= outcomes.some(({ output }) => typeof output === 'function');
      if (outcomes.some(({ output = null }) => output !== null)) resultFunctions.add(call.f);
      const next = outcomes.length === 0 ? state : random.pick(outcomes).state;
      if (isSame(state, next)) continue;
      mutations.add(call.f);
      if (state === own.initial) firstWrite ??= call.f;
      state = next;
    }
  }
  const observesState = hasPredicate || responses.values().some(({ size }) => size > 1);
  return { mutations, firstWrite, observesState, resultFunctions: [...resultFunctions] };
}

function toResponse({ output, applied = true }: Outcome<unknown>): object {
  return { output, applied };
}
