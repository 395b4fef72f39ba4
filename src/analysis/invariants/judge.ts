/** Evaluates the invariants of a workload file on each key of a history. */
import { createHook } from 'node:async_hooks';
import { canonicalJson } from '../../../checker/internal.ts';
import { evaluateInvariant, type InvariantViolation } from '../../../workloads/invariants.ts';
import type { Invariant, InvariantContext } from '../../contracts/custom-workload.ts';
import { formatDuration, MILLISECOND } from '../../lib/duration.ts';
import { usageError } from '../../lib/failure-message.ts';
import { withErrorLocation } from '../../lib/modules/error-location.ts';
import { errorMessage, plural } from '../../lib/text.ts';
import type { EventualAnomaly, HistoryFindings } from '../../results/eventual.ts';
import { type BrokenInvariant, explainBrokenInvariant, formatFinalRead } from './explain.ts';
import type { KeyedHistory, PlacedOperation } from './read.ts';
import { getOrCreate } from '../../lib/get-or-create.ts';
import type { UserError } from '../../lib/user-error.ts';

const NAMED_KEYS_MAX = 5;
const DEFERRING_RESOURCES = ['PROMISE', 'Microtask', 'Timeout', 'Immediate'];

/** The part of a workload file that decides its invariants. */
export interface InvariantRules {
  readonly file: string;
  readonly invariants: ReadonlyMap<string, Invariant>;
  readonly finalRead: string | undefined;
  /** How long the final reads of a key may violate the invariants; undefined if they never may. */
  readonly withinNs: number | undefined;
  /** The part of that time which passes before the first read. By default, all of it. */
  readonly waitNs?: number | undefined;
}

export interface InvariantHooks {
  /** Runs one call of the user's code under a watchdog. */
  readonly guard: <T>(line: number, call: () => T) => T;
  /** Throws when the budget has ended. */
  readonly checkBudget: () => void;
}

interface KeyUnderTest {
  readonly key: string;
  readonly operations: readonly PlacedOperation[];
  /** The final reads with distinct results. Without `finalRead`, one element that is undefined. */
  readonly finals: readonly (PlacedOperation | undefined)[];
  /** The final reads that may precede work that is allowed to be late. */
  readonly early: ReadonlySet<PlacedOperation | undefined>;
}

/**
 * @param hasViolation - whether the model of the workload has already refuted the history
 * @throws UserError (`usage`, GONG-E781) if an invariant throws anything but a failed assertion, and
 *   no violation is proven
 */
export function judgeInvariants(
  rules: InvariantRules,
  history: KeyedHistory,
  hooks: InvariantHooks,
  hasViolation = false,
): HistoryFindings {
  const broken = new Map<string, BrokenInvariant[]>();
  let error: UserError | undefined;
  const open = { unread: [] as string[], early: [] as string[] };
  let judged = 0;
  for (const [key, all] of history.byKey) {
    hooks.checkBudget();
    const tested = splitKey(key, all, history, rules);
    const outcomes = new Set(tested.operations.map(({ operation }) => operation.outcome));
    if (outcomes.size === 0) continue;
    if (tested.finals.length === 0) {
      if (outcomes.has('ok') || outcomes.has('info')) open.unread.push(key);
      continue;
    }
    if (outcomes.has('ok')) judged++;
    for (const name of rules.invariants.keys()) {
      const found = listViolations(name, tested, rules, hooks, (thrown) => (error ??= thrown));
      const first = found.find(({ final }) => !tested.early.has(final));
      if (first !== undefined) getOrCreate(broken, name, () => []).push(first);
      else if (found.length > 0) open.early.push(key);
    }
  }
  const anomalies = [...rules.invariants.keys()].flatMap((name): readonly EventualAnomaly[] => {
    const [first, ...further] = broken.get(name) ?? [];
    return first === undefined ? [] : [explainBrokenInvariant(first, further, rules.file)];
  });
  if (error !== undefined && anomalies.length === 0 && !hasViolation) throw error;
  const undecided = error
    ? `${error.message}: ${error.why}`
    : explainMissingProof(open, judged, rules);
  const name = anomalies[0]?.name;
  return {
    words: {
      property: 'within its invariants',
      kept: 'INVARIANTS HOLD',
      broken: `INVARIANT BROKEN  ${name}`,
    },
    subject: `${plural(rules.invariants.size, 'invariant')} on ${plural(judged, 'key')}`,
    diagnosis: 'broken-invariant',
    anomalies,
    ...(undecided !== undefined && { undecided }),
  };
}

function splitKey(
  key: string,
  all: readonly PlacedOperation[],
  { rounds }: KeyedHistory,
  { finalRead, withinNs }: InvariantRules,
): KeyUnderTest {
  if (finalRead === undefined)
    return { key, operations: all, finals: [undefined], early: new Set() };
  const [finalReads] = rounds;
  const others = all.filter(({ operation }) => operation.f !== finalRead);
  // Without the mark of a run, a read is final if it follows all other operations of its key.
  const quietMs =
    finalReads?.startMs ??
    others.reduce(
      (ms, { operation: { start, end } }) => Math.max(ms, end < Infinity ? end : start),
      0,
    );
  const isFinal = ({ line, operation }: PlacedOperation): boolean =>
    operation.f === finalRead && (finalReads ? line > finalReads.line : operation.start > quietMs);
  const served = all.filter((one) => isFinal(one) && one.operation.outcome === 'ok');
  const early = new Set<PlacedOperation>();
  // Each round has its own deadline, and no later round excuses it.
  const decisive = (
    finalReads ? rounds : [{ line: 0, endLine: Infinity, startMs: quietMs }]
  ).flatMap((round) => {
    const own = served.filter(({ line }) => line > round.line && line < round.endLine);
    if (withinNs === undefined) return own;
    const last = keepLast(own, ({ node, process }) => node ?? process);
    for (const one of last)
      if (one.operation.start < round.startMs + withinNs / MILLISECOND) early.add(one);
    return last;
  });
  return {
    key,
    operations: all.filter((one) => !isFinal(one)),
    finals: keepLast(decisive, (one) => `${early.has(one)} ${canonicalJson(one.operation.output)}`),
    early,
  };
}

function keepLast<T>(all: readonly T[], identify: (one: T) => unknown): readonly T[] {
  return [...new Map(all.map((one) => [identify(one), one])).values()];
}

function listViolations(
  name: string,
  { key, operations, finals }: KeyUnderTest,
  { file, invariants, finalRead }: InvariantRules,
  { guard }: InvariantHooks,
  onError: (error: UserError) => void,
): readonly BrokenInvariant[] {
  const invariant = invariants.get(name) ?? (() => {});
  return finals.flatMap((final) => {
    const evaluate = (
      some: readonly PlacedOperation[],
      result = final?.operation.output,
    ): InvariantViolation | undefined => {
      const context: InvariantContext = {
        key,
        operations: some.map(({ operation }) => operation),
        final: result,
      };
      return guard(operations[0]?.line ?? 1, () => evaluateSynchronously(invariant, context));
    };
    try {
      const violation = evaluate(operations);
      return violation === undefined ? [] : { name, key, operations, final, violation, evaluate };
    } catch (cause) {
      const text = cause instanceof Error ? `${cause.name}: ${cause.message}` : errorMessage(cause);
      const input = final === undefined ? '' : `, after the ${formatFinalRead(final)}`;
      onError(
        usageError({
          code: 'GONG-E781',
          what: `${file}: the invariant "${name}" threw an error on the key ${key}`,
          why: withErrorLocation(text, cause, file) + input,
          fix: `correct the function, or assert the form of the results, because the store may be at fault; only a failed assertion or the result false counts as a violation${finalRead === undefined ? ', and final needs a finalRead' : ''}`,
          cause,
        }),
      );
      return [];
    }
  });
}

/** SAFETY: an assertion in an async callback or a timer would fail after the verdict. */
function evaluateSynchronously(
  invariant: Invariant,
  context: InvariantContext,
): InvariantViolation | undefined {
  let isDeferred = false;
  const promises: Promise<unknown>[] = [];
  const hook = createHook({
    init(_id, type, _trigger, resource) {
      isDeferred ||= DEFERRING_RESOURCES.includes(type);
      if (resource instanceof Promise) promises.push(resource);
    },
  }).enable();
  try {
    const violation = evaluateInvariant(invariant, context);
    if (violation !== undefined || !isDeferred) return violation;
    throw new TypeError('an invariant must use no promise, async callback or timer');
  } finally {
    hook.disable();
    for (const promise of promises) promise.catch(() => {});
  }
}

function explainMissingProof(
  { unread, early }: Readonly<Record<'unread' | 'early', readonly string[]>>,
  judged: number,
  { finalRead, withinNs = 0 }: InvariantRules,
): string | undefined {
  if (unread.length > 0) return `no final ${finalRead} succeeded for ${nameKeys(unread)}`;
  if (early.length > 0)
    return `an invariant did not yet hold for ${nameKeys([...new Set(early)])}, and no ${finalRead} succeeded after the ${formatDuration(withinNs)} that the workload allows`;
  return judged === 0 ? 'no invariant ran on a key with a successful operation' : undefined;
}

function nameKeys(keys: readonly string[]): string {
  const more = keys.length > NAMED_KEYS_MAX ? ', …' : '';
  return `${plural(keys.length, 'key')} (${keys.slice(0, NAMED_KEYS_MAX).join(', ')}${more})`;
}
