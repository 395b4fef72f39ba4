import type { Outcome, OwnModel } from './own-model-contract.ts';

const OUTCOME_MEMBERS = ['state', 'output', 'applied'];

/**
 * Returns a model that throws at mistakes which would give a wrong verdict: a misspelled member of an
 * outcome, an output of `undefined`, and a change of the state in place. `modelOf` tolerates the
 * first two, because released models may have them.
 */
export function toStrictModel<State>(own: OwnModel<State>): OwnModel<State> {
  const hasJsonStates = own.equal === undefined;
  const step: typeof own.step = (state, call) => {
    const outcomes = own.step(state, call);
    // `modelOf` reports a result of another form.
    if (!Array.isArray(outcomes)) return outcomes;
    const isOutputUnknown = own.seesOutput === true && call.output === undefined;
    for (const outcome of outcomes as readonly (Outcome<State> | null)[]) {
      if (typeof outcome !== 'object' || outcome === null) continue;
      const unknown = Object.keys(outcome).find((name) => !OUTCOME_MEMBERS.includes(name));
      if (unknown !== undefined)
        throw mistake(
          `an outcome has the unknown member ${unknown}, expected ${OUTCOME_MEMBERS.join(', ')}`,
        );
      if (!isOutputUnknown && 'output' in outcome && outcome.output === undefined)
        throw mistake(
          'the output is undefined, which would accept any result: return null for no value, or omit output',
        );
      if (hasJsonStates) freezeDeeply(outcome.state);
    }
    return outcomes;
  };
  return Object.create(own, { step: { value: step } }) as OwnModel<State>;
}

/** The error has no stack frames, because none of them would be in the model. */
function mistake(message: string): Error {
  return Object.assign(new Error(message), { stack: message });
}

function freezeDeeply(value: unknown): void {
  if (typeof value !== 'object' || value === null || Object.isFrozen(value)) return;
  if (ArrayBuffer.isView(value)) return;
  for (const member of Object.values(Object.freeze(value))) freezeDeeply(member);
}
