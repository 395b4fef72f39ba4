import type { Operation } from '../history/history.ts';
import { kubernetes } from '../models/kubernetes/index.ts';
import type { Model } from '../models/model.ts';
import { show } from '../models/register.ts';
import { Table } from '../history/table.ts';
import type { Counterexample, Stuck } from '../verdict.ts';
import { ofTheKey, Phrases, type Source } from './phrases.ts';
import { revisionSentence } from './sentences/revision.ts';
import type { StaleRead } from './stale-read.ts';
import { structureSentence } from './sentences/structure.ts';
import { valueSentence } from './sentences/value.ts';
import { WholeHistory } from './whole-history.ts';

/** How many operations the most general sentence lists. */
const NAMED_MAX = 6;

/**
 * A counterexample, prepared for explaining it. Strong operations count as recorded; the outcome of
 * weak ones counts as unknown. All lists are in the order of invocations.
 */
export interface Scene {
  readonly model: Model;
  /** Operations whose outcomes count, without those that the checker added. */
  readonly strong: readonly Operation[];
  /** All operations, also those of unknown outcome and those that the checker added. */
  readonly all: readonly Operation[];
  /** Operations that the checker added and whose outcomes count. */
  readonly own: readonly Operation[];
  /** The state before the first operation, if this begins in the middle of the history. */
  readonly before: Counterexample['before'];
  readonly whole: WholeHistory;
  readonly say: Phrases;
}

/**
 * Explains in one sentence why the history of an object is illegal, using its minimal
 * counterexample. The operations of the counterexample imply every part of the sentence, and the
 * parts together allow no order. Statements about all operations ("nobody had …") are checked
 * against the whole history. Without a counterexample, the sentence says where the history stops
 * being linearizable.
 *
 * @param table - the whole history of the object; without it nothing is known beyond the
 *   counterexample
 */
export function sentenceOf(
  counterexample: Counterexample | undefined,
  stuck: Stuck,
  model: Model,
  table?: Table,
): string {
  const say = new Phrases(table?.columns);
  if (model === kubernetes && table !== undefined) {
    const sentence = revisionSentence(table, counterexample, say);
    if (sentence !== undefined) return sentence;
  }
  if (counterexample === undefined) return stuckSentence(stuck, model, say);
  const { operations } = counterexample;
  const known = table ?? Table.of(operations.map((each) => each.operation));
  const scene: Scene = {
    model,
    strong: operations
      .filter(({ isWeak, isOwn }) => !isWeak && !isOwn)
      .map((each) => each.operation),
    all: operations.map((each) => each.operation),
    own: operations.filter(({ isOwn, isWeak }) => isOwn && !isWeak).map((each) => each.operation),
    before: counterexample.before,
    whole: new WholeHistory(known, model),
    say,
  };
  return valueSentence(scene) ?? structureSentence(scene) ?? generalSentence(scene);
}

/**
 * Explains a stale read: `read of key k17 by process 4 at 31.207 s on n2 returned 3, but 5 had been
 * acknowledged at 31.180 s by process 2 on n3 (27.0 ms earlier)`.
 *
 * @param source - the history that the read is from; it has the names of processes and says whether
 *   there are times
 */
export function staleSentence(stale: StaleRead, source?: Source): string {
  const { read, value, overwrittenBy, newerValue } = stale;
  const say = new Phrases(source);
  const returned = value === null ? 'found it absent' : `returned ${show(value)}`;
  const newer = newerValue === null ? 'its deletion' : show(newerValue);
  return (
    `${say.named(read)} ${returned}, but ${newer} had been acknowledged ` +
    `${say.completedBy(overwrittenBy)}${say.earlier(overwrittenBy, read)}`
  );
}

/** The most general sentence: these operations have no legal order. */
function generalSentence({ model, strong, all, own, before, say }: Scene): string {
  const key = all[0] === undefined ? '' : ofTheKey(all[0]);
  const isTold = new Set([...strong, ...own].map(({ id }) => id));
  const weak = all.filter(({ id }) => !isTold.has(id)).length;
  const told = strong.slice(0, NAMED_MAX).map((each) => {
    // An operation that sets the initial state belongs to no process.
    const by = each.id < 0 ? '' : ` by ${say.process(each.process)}`;
    return `${model.describe({ ...each, key: undefined })}${by} (${say.span(each)})`;
  });
  const more = strong.length - told.length;
  const rest = more > 0 ? `, and ${more} more` : '';
  const from =
    before === undefined
      ? ''
      : `; all that happened before had left ${say.ofModel(model.describeState(before.state), model)}`;

  const others =
    weak === 0
      ? ''
      : `; whether and when ${weak === 1 ? 'one other' : `${weak} others`} took effect makes no difference`;
  const what =
    strong.length === 1
      ? `this operation${key} fits nowhere`
      : `no order of these ${strong.length} operations${key} is legal`;
  return `${what}: ${told.join(', ')}${rest}${from}${others}`;
}

function stuckSentence(stuck: Stuck, model: Model, say: Phrases): string {
  const { operation } = stuck;
  const what = `${say.named(operation)} ${say.result(operation)}`;
  if (!stuck.isExact) {
    return `${what}: the history is not linearizable by then, and no order was found that gets beyond it`;
  }
  const note = stuck.note === undefined ? '' : `: ${stuck.note}`;
  const claim = `${what}${note}; no order of the operations allows that, while all that completed before it is linearizable`;
  // The budget may have ended before such an order was found.
  if (stuck.placed === 0 && stuck.rejection === undefined) return claim;
  return `${claim} (one such order ends with ${say.ofModel(model.describeState(stuck.state), model)})`;
}
