import type { Json, Operation } from '../history/history.ts';
import { perturbEtcdResponse } from './etcd-log.ts';
import { tryPickRandom } from './generate.ts';
import { perturbNamespaceResponse } from './namespace.ts';

/** The functions that may respond with `applied: false`. */
const CONDITIONAL_FUNCTIONS = ['cas', 'delete', 'renew'];
/** The functions that have a result of their own. */
const STATE_READING_FUNCTIONS = [
  'read',
  'get',
  'incr',
  'dequeue',
  'pop',
  'acquire',
  'renew',
  'txn',
  'generate',
  'echo',
  'list',
];
/** For each reading function: the functions whose arguments it may return. */
const WRITERS_BY_READER: Readonly<Record<string, readonly string[]>> = {
  read: ['write'],
  get: ['put'],
  dequeue: ['enqueue'],
  pop: ['push'],
};
/** The locks whose acquires return a fencing token. */
const FENCING_LOCK_MODELS = ['fenced-lock', 'lease-lock'];
/** The opposite of each function of a lock without tokens. */
const OPPOSITE_LOCK_FUNCTION: Readonly<Record<string, string>> = {
  acquire: 'release',
  release: 'acquire',
};

/**
 * Corrupts random operations: substitutes another, older or slightly wrong result, swaps two
 * operations, flips `applied`, or deletes an operation. The history stays well formed, because no
 * interval changes.
 */
export function corruptHistory(
  operations: readonly Operation[],
  model: string,
  changes: number,
  random: () => number,
): readonly Operation[] {
  const damaged = [...operations];
  for (let i = 0; i < changes; i++) corruptOneOperation(damaged, model, random);
  return damaged;
}

function corruptOneOperation(operations: Operation[], model: string, random: () => number): void {
  const completed = [...operations.keys()].filter((at) => operations[at]?.outcome === 'ok');
  const isObserving = (at: number): boolean =>
    STATE_READING_FUNCTIONS.includes(operations[at]?.f ?? '');
  const at = tryPickRandom(random, random() < 0.75 ? completed.filter(isObserving) : completed);
  const chosen = at === undefined ? undefined : operations[at];
  if (at === undefined || chosen === undefined) return;
  const perturb = findResponsePerturbation(model, chosen.f);
  if (perturb !== undefined) {
    operations[at] = { ...chosen, output: perturb(chosen.output, random) };
    return;
  }
  const kind = random();
  const opposite = FENCING_LOCK_MODELS.includes(model)
    ? undefined
    : OPPOSITE_LOCK_FUNCTION[chosen.f];
  // An unapplied operation has no result to corrupt, so its `applied` flag is flipped instead.
  const isFlipped = CONDITIONAL_FUNCTIONS.includes(chosen.f) || !chosen.applied;
  if (kind < 0.1) {
    swapOperations(operations, at, tryPickRandom(random, completed) ?? at);
  } else if (kind < 0.15) {
    if (operations.length > 3) operations.splice(at, 1);
  } else if (isFlipped) {
    operations[at] = flipAppliedFlag(chosen);
  } else if (opposite !== undefined) {
    operations[at] = { ...chosen, f: opposite };
  } else if (chosen.f === 'txn') {
    operations[at] = { ...chosen, output: corruptTransactionRead(chosen, operations, random) };
  } else if (STATE_READING_FUNCTIONS.includes(chosen.f)) {
    const other =
      kind < 0.6
        ? tryPickRandom(random, plausibleResults(chosen, operations, kind < 0.3))
        : undefined;
    const result = other === undefined ? perturbValue(chosen.output, random) : other;
    operations[at] = { ...chosen, output: result };
  }
}

/** Returns the function that corrupts the response, if it has a model-specific structure. */
function findResponsePerturbation(model: string, f: string): typeof perturbValue | undefined {
  if (model === 'kubernetes') return perturbNamespaceResponse;
  if (model === 'etcd') return perturbEtcdResponse;
  return model.endsWith('bank') && f === 'read' ? corruptBalances : undefined;
}

/**
 * Returns values that other operations returned or wrote.
 *
 * @param isOld - whether to consider only operations invoked before `chosen`
 */
function plausibleResults(
  chosen: Operation,
  operations: readonly Operation[],
  isOld: boolean,
): readonly Json[] {
  return operations
    .filter((each) => each.outcome === 'ok' && each.applied && (!isOld || each.id < chosen.id))
    .flatMap((each): readonly Json[] => {
      if (each.f === chosen.f) return [each.output];
      return (WRITERS_BY_READER[chosen.f] ?? []).includes(each.f) ? [each.input] : [];
    });
}

function flipAppliedFlag(chosen: Operation): Operation {
  const applied = !chosen.applied;
  if (chosen.f === 'txn') return { ...chosen, applied, output: chosen.input };
  return chosen.f === 'acquire' ? { ...chosen, applied, output: 4 } : { ...chosen, applied };
}

/** Swaps the calls and results of two operations, and keeps their processes and times. */
function swapOperations(operations: Operation[], a: number, b: number): void {
  const first = operations[a];
  const second = operations[b];
  if (first === undefined || second === undefined) return;
  const what = ({ f, input, output, applied }: Operation) => ({ f, input, output, applied });
  operations[a] = { ...first, ...what(second) };
  operations[b] = { ...second, ...what(first) };
}

/** Corrupts a bank read: moves money to another account, loses money, or drops an account. */
function corruptBalances(output: Json, random: () => number): Json {
  if (typeof output === 'number') return output + 1;
  const balances = Object.entries(output as Readonly<Record<string, number>>);
  const at = Math.floor(random() * balances.length);
  const kind = random();
  if (kind < 0.1) return Object.fromEntries(balances.toSpliced(at, 1));
  const other = kind < 0.7 ? (at + 1) % balances.length : -1;
  return Object.fromEntries(
    balances.map(([name, balance], i) => [
      name,
      balance - (i === at ? 1 : 0) + (i === other ? 1 : 0),
    ]),
  );
}

/** Returns a slightly different value. */
function perturbValue(value: Json, random: () => number): Json {
  const below = (bound: number): number => Math.floor(random() * bound);
  if (value === null) return null;
  if (typeof value === 'number') return Math.max(0, value + (random() < 0.5 ? -1 : 1));
  if (typeof value === 'string') {
    const tokens = value.split(' ');
    return random() < 0.3
      ? `${value}${below(3)} `
      : tokens.toSpliced(below(tokens.length), 1).join(' ');
  }
  if (!Array.isArray(value)) return null;
  const elements = [...(value as readonly Json[])];
  const at = below(elements.length);
  const [taken] = elements.splice(at, 1);
  switch (below(4)) {
    case 0:
      return elements;
    case 1:
      return [...elements, taken ?? 1];
    case 2:
      return [...elements, taken ?? 1, taken ?? 1];
    default:
      return [...(value as readonly Json[]), 1 + below(9)];
  }
}

type MicroOps = readonly (readonly [string, string, Json])[];

/** Returns a transaction's output with one read result replaced by another recorded value. */
function corruptTransactionRead(
  chosen: Operation,
  operations: readonly Operation[],
  random: () => number,
): Json {
  const micros = chosen.output as MicroOps;
  const reads = [...micros.keys()].filter((index) => micros[index]?.[0] === 'read');
  const at = tryPickRandom(random, reads);
  const values = operations
    .filter(({ outcome, applied }) => outcome === 'ok' && applied)
    .flatMap(({ output }) => (output as MicroOps).map(([, , value]) => value));
  const other = tryPickRandom(random, values) ?? null;
  return micros.map(([f, key, value], index) => [f, key, index === at ? other : value]);
}
