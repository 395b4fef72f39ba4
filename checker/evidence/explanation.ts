import { kubernetes } from '../models/kubernetes/index.ts';
import type { Model } from '../models/model.ts';
import { formatTruncatedValue } from '../models/register.ts';
import { Table } from '../history/table.ts';
import type { Counterexample, Stuck, StaleRead } from '../verdict.ts';
import { describeStateAtCut, formatKeySuffix, Phrases, type Source } from './phrases.ts';
import { explainRevisionViolation } from './explanations/revision.ts';
import { explainDataStructureViolation } from './explanations/structure.ts';
import { explainRegisterViolation } from './explanations/value.ts';
import { FullKeyHistory } from './full-key-history.ts';
import type { ExplanationContext } from './explanations/context.ts';

const LISTED_OPERATIONS_MAX = 6;

/**
 * Explains in one sentence why the history of an object is not linearizable. The operations of the
 * counterexample imply every clause, and the clauses together allow no legal order. Universal
 * claims ("no write of 4 had been invoked") are checked against the whole history. Without a
 * counterexample, the explanation states where the history stops being linearizable.
 *
 * @param table - the whole history of the object. Defaults to the counterexample's operations.
 */
export function sentenceOf(
  counterexample: Counterexample | undefined,
  stuck: Stuck,
  model: Model,
  table?: Table,
): string {
  const phrases = new Phrases(table?.columns);
  if (model === kubernetes && table !== undefined) {
    const explanation = explainRevisionViolation(table, counterexample, phrases);
    if (explanation !== undefined) return explanation;
  }
  if (counterexample === undefined) return explainFirstViolation(stuck, model, phrases);
  const { operations } = counterexample;
  const all = operations.map((each) => each.operation);
  const strong = operations.filter(({ isWeak }) => !isWeak);
  const context: ExplanationContext = {
    model,
    strong: strong.filter(({ isOwn }) => !isOwn).map((each) => each.operation),
    all,
    synthetic: strong.filter(({ isOwn }) => isOwn).map((each) => each.operation),
    before: counterexample.before,
    history: new FullKeyHistory(table ?? Table.of(all), model),
    phrases,
  };
  return (
    explainRegisterViolation(context) ??
    explainDataStructureViolation(context) ??
    explainByRejection(stuck, context) ??
    explainByListingOperations(context, counterexample.start !== undefined)
  );
}

/**
 * Explains a stale read: `read of key k17 by process 4 at 31.207 s on n2 returned 3, but 5 had been
 * acknowledged at 31.180 s by process 2 on n3 (27.0 ms earlier)`.
 *
 * @param source - the history of the read, which supplies process names and the time format
 */
export function staleSentence(stale: StaleRead, source?: Source): string {
  const { read, value, overwrittenBy, newerValue } = stale;
  const phrases = new Phrases(source);
  const returned = value === null ? 'found no value' : `returned ${formatTruncatedValue(value)}`;
  const newerText = newerValue === null ? 'a deletion' : formatTruncatedValue(newerValue);
  return (
    `${phrases.named(read)} ${returned}, but ${newerText} had been acknowledged ` +
    `${phrases.completedBy(overwrittenBy)}${phrases.earlier(overwrittenBy, read)}`
  );
}

/** A long list of operations explains nothing, and neither does a short one under a custom model. */
function explainByRejection(
  { operation, isExact, rejection }: Stuck,
  { model, strong, phrases }: ExplanationContext,
): string | undefined {
  const isCustom = model.words === undefined;
  if (!isExact || rejection === undefined || (!isCustom && strong.length <= LISTED_OPERATIONS_MAX))
    return undefined;
  return `${phrases.named(operation)} cannot be linearized; after one legal order of the earlier operations, ${phrases.ofModel(rejection, model)}`;
}

/** The fallback if no specific explanation applies. */
function explainByListingOperations(context: ExplanationContext, hasStart: boolean): string {
  const { model, strong, all, synthetic, before, phrases } = context;
  const key = all[0] === undefined ? '' : formatKeySuffix(all[0]);
  const strongIds = new Set([...strong, ...synthetic].map(({ id }) => id));
  const weak = all.filter(({ id }) => !strongIds.has(id)).length;
  const listed = strong.slice(0, LISTED_OPERATIONS_MAX).map((each) => {
    // An operation that establishes the initial state belongs to no process.
    const by = each.id < 0 ? '' : ` by ${phrases.process(each.process)}`;
    return `${model.describe({ ...each, key: undefined })}${by} (${phrases.span(each)})`;
  });
  const more = strong.length - listed.length;
  const rest = more > 0 ? `, and ${more} more` : '';
  const uncertain = hasStart ? '; the earlier operations reach no state that allows this' : '';
  const from =
    before === undefined ? uncertain : `; ${describeStateAtCut(before.state, model, phrases)}`;

  const others =
    weak === 0
      ? ''
      : `; this holds regardless of whether and when ${weak} other ` +
        `operation${weak === 1 ? '' : 's'} took effect`;
  const what = strong.length === 1 ? 'this operation' : `these ${strong.length} operations`;
  return `${what}${key} cannot be linearized: ${listed.join(', ')}${rest}${from}${others}`;
}

function explainFirstViolation(stuck: Stuck, model: Model, phrases: Phrases): string {
  const { operation } = stuck;
  const operationText = `${phrases.named(operation)} ${phrases.result(operation)}`;
  if (!stuck.isExact) {
    return `${operationText}: the history up to this completion is not linearizable, but the first violation may be earlier`;
  }
  const note = stuck.note === undefined ? '' : `: ${stuck.note}`;
  const claim = `${operationText}${note}; this operation cannot be linearized, although the history before its completion is linearizable`;
  // The budget may have run out before a legal order of the prefix was found.
  if (stuck.placed === 0 && stuck.rejection === undefined) return claim;
  return `${claim} (one legal order ends in state ${phrases.ofModel(model.describeState(stuck.state), model)})`;
}
