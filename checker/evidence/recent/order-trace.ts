import type { LegalOrder } from '../../engines/decision.ts';
import type { Slice } from '../../engines/run.ts';
import type { Model } from '../../models/model.ts';
import type { Progress, StateTrace } from '../../verdict.ts';
import { Phrases } from '../phrases.ts';
import { replayOrderTail } from './order-tail.ts';
import { showState } from './state-text.ts';

const TRACED_OPS_MAX = 200;

/**
 * Shows the states at the end of a witness, or of the longest legal order of an undecided search.
 *
 * @param stop - the operation that the search did not get past
 * @returns undefined if a custom model fails to describe a state
 */
export function* traceLegalOrder(
  order: LegalOrder,
  model: Model,
  stop: Progress['stoppedAt'],
): Generator<Slice, StateTrace | undefined> {
  const { steps, state } = yield* replayOrderTail(order, model, TRACED_OPS_MAX);
  const phrases = new Phrases(order.table.columns);
  const show = (): StateTrace => ({
    start: showState(steps[0] === undefined ? state : steps[0].before, model, phrases),
    order: steps.map(({ operation, before, after }) => ({
      operation,
      after: after === before ? null : showState(after, model, phrases, before),
    })),
    next:
      stop?.rejection === undefined
        ? []
        : [{ operation: stop.operation, rejection: stop.rejection, after: null }],
  });
  try {
    return model.runOptional === undefined ? show() : model.runOptional(show);
  } catch (error) {
    // User code, such as `describe`, may throw anything.
    if (model.words === undefined) return undefined;
    throw error;
  }
}
