import type { Counterexample, Json, KeyVerdict, Model } from '../../../checker/index.ts';
import { canonicalJson, groupBy } from '../../../checker/internal.ts';

const START_STATES_MAX = 4;

interface ShownStartState {
  readonly state: Json;
  readonly description: string;
  /** The ids of the counterexample's operations that have taken effect in every case of the state. */
  readonly applied: readonly number[];
}

/** The states in the evidence of a violation, as reports show them. */
export interface ShownStates {
  readonly state: Json;
  readonly states: readonly Json[];
  /** The state before the counterexample, if that starts in the middle of the history. */
  readonly before: string | undefined;
  readonly start:
    | { readonly states: readonly ShownStartState[]; readonly statesTotal: number }
    | undefined;
}

export function showStates(
  { stuck, counterexample }: KeyVerdict & { readonly valid: false },
  model: Model,
): ShownStates {
  const show = (state: Json): Json => model.reportState?.(state) ?? state;
  const before = counterexample?.before && model.describeState(counterexample.before.state);
  const start = counterexample && showStart(counterexample, model);
  return { state: show(stuck.state), states: stuck.states.map(show), before, start };
}

function showStart({ start, operations }: Counterexample, model: Model): ShownStates['start'] {
  if (start === undefined) return undefined;
  const earlier = operations
    .map(({ recorded }) => recorded.id)
    .filter((id) => id <= start.position);
  const byState = groupBy(start.cases, ({ state }) => canonicalJson(state));
  const all = [...byState.values()].map((cases) => ({
    state: cases[0]?.state ?? null,
    applied: earlier.filter((id) =>
      cases.every(({ pending, optional }) => !pending.includes(id) && !optional.includes(id)),
    ),
  }));
  const states = all
    .toSorted((a, b) => a.applied.length - b.applied.length)
    .slice(0, START_STATES_MAX)
    .map(({ state, applied }) => ({
      state: model.reportState?.(state) ?? state,
      description: model.describeState(state),
      applied,
    }));
  return { states, statesTotal: all.length };
}
