// Models for histories with *marks*: synthetic operations whose inputs count from 0.
import type { Json, Operation } from '../history/history.ts';
import { type Model, REJECTED } from './model.ts';

export const MARK_FUNCTION = '\0mark';

type MarkedState = readonly [marks: number, current: Json, saved: Json];

/**
 * Each operation takes effect before the mark that `deadlineOf` names, or never. A completed one that
 * is placed after its mark has no effect.
 */
export function withDeadlines(model: Model, deadlineOf: (operation: Operation) => number): Model {
  return addMarks(model, deadlineOf, ([marks, current]) => [marks + 1, current, null]);
}

/** Each even mark saves the state, and the next mark restores it. */
export function withRollbacks(model: Model): Model {
  return addMarks(
    model,
    () => Infinity,
    ([marks, current, saved]) =>
      marks % 2 === 0 ? [marks + 1, current, current] : [marks + 1, saved, null],
  );
}

function addMarks(
  model: Model,
  deadlineOf: (operation: Operation) => number,
  passMark: (state: MarkedState) => MarkedState,
): Model {
  const isMark = ({ f }: Operation): boolean => f === MARK_FUNCTION;
  const currentOf = (state: Json): Json => (state as MarkedState)[1];
  return {
    name: `marked ${model.name}`,
    functions: [...model.functions, MARK_FUNCTION],
    initial: [0, model.initial, null],
    malformed: (one) => (isMark(one) ? undefined : model.malformed(one)),
    step(state, one, meter) {
      const [marks, current, saved] = state as MarkedState;
      if (isMark(one)) return one.input === marks ? passMark(state as MarkedState) : REJECTED;
      if (marks > deadlineOf(one)) return one.outcome === 'ok' ? state : REJECTED;
      const next = model.step(current, one, meter);
      if (next === REJECTED) return REJECTED;
      return next === current ? state : [marks, next, saved];
    },
    isReadOnly: (one) => !isMark(one) && model.isReadOnly(one),
    effectKey: (one) =>
      isMark(one) ? `mark ${one.id}` : `${deadlineOf(one)} ${model.effectKey(one)}`,
    describe: (one) => (isMark(one) ? 'mark' : model.describe(one)),
    describeState: (state) => model.describeState(currentOf(state)),
    explainRejection: (state, one) =>
      isMark(one) ? 'the mark is out of order' : model.explainRejection(currentOf(state), one),
    ...(model.isMutated && { isMutated: (state) => model.isMutated?.(currentOf(state)) === true }),
    ...(model.folding && {
      folding(operations) {
        const fold = model.folding?.(operations.filter((one) => !isMark(one)));
        return fold && ((state) => (state as MarkedState).with(1, fold(currentOf(state))));
      },
    }),
  };
}
