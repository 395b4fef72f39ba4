import type { Json, Operation } from '../../history/history.ts';
import { canonicalJson } from '../../history/json.ts';
import { REJECTED } from '../../models/model.ts';
import type { RecentHistory } from './recent-history.ts';

export interface ReorderOptions {
  /** The index of the first step to reorder. The earlier steps stay as they are. */
  readonly from: number;
  readonly workMax: number;
  /** An operation of the order that is to have no effect. */
  readonly lost?: Operation;
  /** False to disregard the results of the other reads. */
  readonly hasReads?: boolean;
  /** Lists the forms of the culprit to try in a state. Equal forms must be the same object. */
  readonly listForms: (state: Json) => readonly Operation[];
  readonly formsMax: number;
}

/**
 * Searches the orders of the recent operations, and returns the forms of the culprit with which one is
 * legal. The search starts from one legal order of the earlier operations, so it can miss a form but
 * never invents one. It tries the known order first, and then varies it from the end.
 */
export function findLegalForms(
  recent: RecentHistory,
  { from, workMax, lost, hasReads = true, listForms, formsMax }: ReorderOptions,
): { readonly forms: readonly Operation[]; readonly isCutShort: boolean } {
  const { culprit, model } = recent;
  if (recent.culpritIndex < 0) return { forms: [], isCutShort: true };
  const steps = recent.steps.slice(Math.min(from, recent.culpritIndex));
  const pending = recent.unplaced.filter((one) => !recent.isRead(one));
  const operations = [...steps.map(({ operation }) => operation), ...pending].filter(
    (one) => one.id !== culprit.id && (hasReads || !recent.isRead(one)),
  );
  const isRead = operations.map((one) => model.isReadOnly(one));
  const isPlaced = operations.map(() => false);
  const tried: Operation[] = [];
  const forms = new Set<Operation>();
  const visited = new Set<string>();
  const workEnd = recent.work + workMax;
  let isCutShort = false;

  function place(i: number, state: Json, placed: bigint, form: Operation | undefined): boolean {
    const operation = operations[i] as Operation;
    const next = operation === lost ? state : recent.step(state, operation);
    if (next === REJECTED) return false;
    isPlaced[i] = true;
    visit(next, placed | (1n << BigInt(i)), form);
    isPlaced[i] = false;
    return true;
  }

  function visit(state: Json, placed: bigint, form: Operation | undefined): void {
    // No operation can precede one that had completed before its invocation.
    let due = culprit.return;
    for (const [i, one] of operations.entries()) if (!isPlaced[i]) due = Math.min(due, one.return);
    if (form !== undefined && due === culprit.return) forms.add(form);
    const isOver = (): boolean =>
      (form !== undefined && forms.has(form)) ||
      (isCutShort ||= forms.size >= formsMax || recent.isSpent(workEnd));
    if (isOver()) return;
    const key = `${placed.toString(32)} ${form ? tried.indexOf(form) : ''} ${canonicalJson(state)}`;
    if (visited.has(key)) return;
    visited.add(key);
    const ready = [...operations.keys()].filter(
      (i) => !isPlaced[i] && (operations[i] as Operation).invoke < due,
    );
    // A read changes nothing, so it loses no order by coming as early as possible.
    if (ready.some((i) => isRead[i] && place(i, state, placed, form))) return;
    for (const one of form === undefined && culprit.invoke < due ? listForms(state) : []) {
      const next = forms.has(one) || isOver() ? REJECTED : recent.step(state, one);
      if (!tried.includes(one)) tried.push(one);
      if (next !== REJECTED) visit(next, placed, one);
    }
    for (const i of ready) if (!isRead[i] && !isOver()) place(i, state, placed, form);
  }

  visit(steps[0] === undefined ? recent.state : steps[0].before, 0n, undefined);
  return { forms: [...forms], isCutShort };
}
