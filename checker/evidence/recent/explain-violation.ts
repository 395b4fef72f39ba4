import { withGrace } from '../../engines/run.ts';
import type { Json, Operation } from '../../history/history.ts';
import { sameJson } from '../../history/json.ts';
import type { Table } from '../../history/table.ts';
import { REJECTED, type Model } from '../../models/model.ts';
import type { Budget, Explanation, ShownState, StateTrace, Stuck } from '../../verdict.ts';
import { Phrases } from '../phrases.ts';
import { findClue, type LocatedClue } from './clues.ts';
import type { OrderTail } from './order-tail.ts';
import { findPossibleResults } from './possible-results.ts';
import { areOverlapping, RecentHistory } from './recent-history.ts';
import { showModelText, showState } from './state-text.ts';

const LISTED_CHANGES_MAX = 6;
/** A trace has this many operations, and more if the explanation starts earlier. */
const TRACED_OPS_MIN = 20;
const OTHER_EFFECT_MESSAGE = 'other operations need the operation to have another result';

export interface ExplainedViolation {
  readonly explanation?: Explanation;
  readonly trace?: StateTrace;
}

/**
 * Explains a violation from the end of the longest legal order. A counterexample is a proof, but often
 * lacks the cause, because it needs only the state that the racing operations left.
 *
 * @returns nothing if the budget runs out, or if the model fails. No verdict depends on the result.
 */
export function explainViolation(
  table: Table,
  model: Model,
  budget: Budget,
  stuck: Stuck,
  tail: OrderTail | undefined,
): ExplainedViolation {
  const limits = withGrace(budget);
  if (tail === undefined || !stuck.isExact || budget.now() >= limits.deadlineNs) return {};
  const explain = (): ExplainedViolation => {
    const recent = new RecentHistory(table, model, limits, stuck, tail);
    return explainRecentHistory(recent, new Phrases(table.columns));
  };
  try {
    return (model.runOptional === undefined ? explain() : model.runOptional(explain)) ?? {};
  } catch (error) {
    // User code, such as `describe` or `hash`, may throw anything.
    if (model.words === undefined) return {};
    throw error;
  }
}

function explainRecentHistory(recent: RecentHistory, phrases: Phrases): ExplainedViolation {
  const { model, steps } = recent;
  const show = (state: Json, previous?: Json): ShownState =>
    showState(state, model, phrases, previous);
  const located = findClue(recent, (state) => show(state).text);
  // The state before must not contain an effect of the impossible operation itself.
  const own = steps[recent.culpritIndex]?.isChange === true ? recent.culpritIndex : Infinity;
  const from = Math.min(located?.from ?? findLastChanges(recent), own);
  const trace = traceStates(recent, Math.min(from, steps.length - TRACED_OPS_MIN), phrases);
  return {
    explanation: {
      before: show(findStateBefore(recent, from)).text,
      ...listChanges(recent, from, located, show),
      rejection: trace.next[0]?.rejection ?? null,
      ...findPossibleResults(recent),
      clue: located?.clue ?? null,
    },
    trace,
  };
}

function findStateBefore({ steps, state }: RecentHistory, index: number): Json {
  const step = steps[index];
  return step === undefined ? state : step.before;
}

/** Returns the index of the first step among the changes that no earlier read has confirmed. */
function findLastChanges({ steps, culprit }: RecentHistory): number {
  const changes = steps.filter(({ isChange, recorded }) => isChange && recorded.id >= 0);
  const last = changes.findLast(({ recorded }) => recorded.return < culprit.invoke) ?? changes[0];
  if (last === undefined) return steps.length;
  const first =
    changes.find((one) => one === last || areOverlapping(one.recorded, last.recorded)) ?? last;
  const read = steps.findLastIndex((one, i) => !one.isChange && i < steps.indexOf(first));
  const listed = changes.filter((one) => steps.indexOf(one) > read).slice(-LISTED_CHANGES_MAX);
  return steps.indexOf(listed[0] ?? first);
}

/** Keeps the operations of the clue, then the last changes of the order, and then the pending ones. */
function listChanges(
  recent: RecentHistory,
  from: number,
  located: LocatedClue | undefined,
  show: (state: Json, previous?: Json) => ShownState,
): Pick<Explanation, 'changes' | 'omittedChanges'> {
  const clue = located?.clue;
  const named = clue?.type === 'lost' ? [clue.operation, ...clue.overlapping] : clue?.operations;
  const isNamed = (one: Operation): boolean => named?.includes(one) === true && !recent.isRead(one);
  const states = [recent.state, findStateBefore(recent, from)];
  const placed = recent.steps
    .slice(from)
    .filter(
      ({ isChange, operation, recorded }) =>
        isChange || (operation !== recorded && isNamed(recorded)),
    )
    .map((step) => ({ operation: step.recorded, step }));
  const pending = recent.unplaced
    .filter(
      (one) => isNamed(one) || states.some((state) => recent.change(state, one) !== undefined),
    )
    .map((operation) => ({ operation, step: undefined }));
  const kept = [...placed.toReversed(), ...pending.toReversed()]
    .toSorted((a, b) => Number(isNamed(b.operation)) - Number(isNamed(a.operation)))
    .slice(0, LISTED_CHANGES_MAX);
  const listed = [...placed, ...pending].filter((one) => kept.includes(one));
  const others = listed.flatMap(({ operation }) =>
    operation.id === recent.culprit.id ? [] : operation,
  );
  const all = [...others, recent.culprit];
  const indexes = listed.map((one) => placed.findIndex(({ step }) => step === one.step));
  return {
    changes: listed.map(({ operation, step }, i) => ({
      operation,
      omittedBefore: Math.max(0, (indexes[i] ?? 0) - Math.max(-1, ...indexes.slice(0, i)) - 1),
      after: step?.operation === operation ? show(step.after, step.before) : null,
      overlaps: all.filter((one) => areOverlapping(one, operation)).map(({ id }) => id),
    })),
    omittedChanges: placed.length + pending.length - listed.length,
  };
}

function traceStates(recent: RecentHistory, index: number, phrases: Phrases): StateTrace {
  const { model, culprit, unplaced } = recent;
  const from = Math.max(0, index);
  const showAfter = (after: Json, before: Json): ShownState | null =>
    sameJson(after, before) ? null : showState(after, model, phrases, before);
  return {
    start: showState(findStateBefore(recent, from), model, phrases),
    order: recent.steps.slice(from).map(({ operation, recorded, before, after }) => ({
      operation: recorded,
      after: showAfter(after, before),
      ...(operation !== recorded && { isResultIgnored: true as const }),
    })),
    next: [culprit, ...unplaced].map((operation) => {
      const state = findStateBefore(recent, operation === culprit ? recent.culpritIndex : Infinity);
      const after = recent.step(state, operation);
      if (after !== REJECTED && operation === culprit)
        return { operation, rejection: OTHER_EFFECT_MESSAGE, after: null };
      if (after !== REJECTED) return { operation, rejection: null, after: showAfter(after, state) };
      const reason = recent.attempt(
        () => model.explainRejection(state, operation),
        'the model fails on the operation in this state',
      );
      return { operation, rejection: showModelText(reason, model, phrases), after: null };
    }),
  };
}
