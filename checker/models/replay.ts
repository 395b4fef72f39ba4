import { REJECTED, type Model, type Replay } from './model.ts';
import { ModelFault, MUTATION_MESSAGE } from './own-model-contract.ts';

/** Returns the model's own `Replay`, or one that is based on `step`. */
export function createReplay(model: Model): Replay {
  const own = model.replay?.();
  if (own !== undefined) return own;
  let state = model.initial;
  if (model.isMutated?.(state) === true) throw new ModelFault(MUTATION_MESSAGE, undefined);
  return {
    apply(operation) {
      const next = model.step(state, operation);
      if (next === REJECTED) return false;
      state = next;
      return true;
    },
    state: () => state,
  };
}
