import type { Json, KeyVerdict, Model } from '../../../checker/index.ts';

/** The states in the evidence of a violation, as reports show them. */
export interface ShownStates {
  readonly state: Json;
  readonly states: readonly Json[];
  /** The state before the counterexample, if that starts in the middle of the history. */
  readonly before: string | undefined;
}

export function showStates(
  { stuck, counterexample }: KeyVerdict & { readonly valid: false },
  model: Model,
): ShownStates {
  const show = (state: Json): Json => model.reportState?.(state) ?? state;
  const before = counterexample?.before && model.describeState(counterexample.before.state);
  return { state: show(stuck.state), states: stuck.states.map(show), before };
}
