import type { Json, Operation } from '../../history/history.ts';
import { asArrayOrEmpty, canonicalJson } from '../../history/json.ts';
import type { Model, Response } from '../../models/model.ts';
import { formatTruncatedValue } from '../../models/register.ts';
import type { Explanation } from '../../verdict.ts';
import type { RecentHistory } from './recent-history.ts';
import { findLegalForms } from './reorder.ts';

const RESULTS_MAX = 6;
const WORK_MAX = 1_500;

/** Lists results with which the culprit would have a legal order. */
export function findPossibleResults(
  recent: RecentHistory,
): Pick<Explanation, 'possibleResults' | 'hasMoreResults'> {
  const { culprit, model } = recent;
  const known = new Map<string, Operation>();
  let hasUnlisted = false;
  const listForms = (state: Json): readonly Operation[] => {
    const responses = recent.attempt(
      () => model.listResponses?.(state, culprit) ?? guessResponses(model, state, culprit),
      [undefined],
    );
    hasUnlisted ||= responses.length > RESULTS_MAX + 1 || responses.includes(undefined);
    return responses.slice(0, RESULTS_MAX + 1).flatMap((response) => {
      if (response === undefined) return [];
      const text = canonicalJson([response.output, response.applied]);
      const form = known.get(text) ?? { ...culprit, ...response };
      known.set(text, form);
      return model.malformed(form) === undefined ? form : [];
    });
  };
  const limits = { workMax: WORK_MAX, formsMax: RESULTS_MAX + 1 };
  const { forms, isCutShort } = findLegalForms(recent, {
    from: recent.findLastOverwritten() + 1,
    listForms,
    ...limits,
  });
  const texts = forms.slice(0, RESULTS_MAX).map(({ output, applied }) => {
    if (applied === culprit.applied) return formatTruncatedValue(output);
    return applied ? 'applied' : 'not applied';
  });
  return {
    possibleResults: [...new Set(texts)].toSorted(
      (a, b) => a.length - b.length || (a < b ? -1 : 1),
    ),
    hasMoreResults: isCutShort || hasUnlisted || forms.length > RESULTS_MAX,
  };
}

/** A built-in model only tests a response, so it gets those that the state suggests. */
function guessResponses(model: Model, state: Json, operation: Operation): readonly Response[] {
  const { f, input, output, applied } = operation;
  if (model.words === undefined) return [];
  if (f === 'cas') return [{ output, applied: !applied }];
  const elements = asArrayOrEmpty(state);
  const guesses: Readonly<Record<string, () => readonly Json[]>> = {
    read: () => [state],
    get: () => [state],
    incr: () => [Number(state) + Number(input)],
    pop: () => [elements.at(-1) ?? null],
    dequeue: () =>
      model.structure === 'bag' && elements.length > 0 ? elements : [elements[0] ?? null],
  };
  return (guesses[f]?.() ?? []).map((guess) => ({ output: guess, applied }));
}
