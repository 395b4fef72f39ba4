// A brute-force oracle, written from the definitions, for one key of a small history. It shares no
// code with the implementation.
import type { Json } from '../../../../checker/index.ts';
import type { Guarantee } from '../guarantees.ts';
import { appendSuffix, type Call } from './random-history.ts';

/** The operations on one key that may have had an effect or a result, and its possible initial values. */
export interface RegisterCallHistory {
  readonly calls: readonly Call[];
  readonly initialValues: readonly Json[];
}

/** @param initial - undefined if the initial value is unknown */
export function buildRegisterCallHistory(
  all: readonly Call[],
  initial: Json | undefined,
): RegisterCallHistory {
  const calls = all.filter(
    ({ f, outcome }) => outcome !== 'fail' && (f !== 'read' || outcome === 'ok'),
  );
  const named = calls.flatMap(({ value, expected }) => [value, expected]);
  const initialValues = initial === undefined ? [...new Set(['other', ...named])] : [initial];
  return { calls, initialValues };
}

function precedesInRealTime(a: Call, b: Call): boolean {
  return a.outcome !== 'info' && a.complete < b.invoke;
}

function isEarlierInSession(a: Call, b: Call): boolean {
  if (a.session !== b.session) return false;
  if (a.interval === undefined || b.interval === undefined || b.f !== 'read')
    return precedesInRealTime(a, b);
  const isTied =
    a.invoke < b.invoke && a.interval[1] <= b.interval[0] && a.interval[0] < b.interval[1];
  return precedesInRealTime(a, b) || isTied;
}

function isMutation({ f, outcome }: Call): boolean {
  return f !== 'read' && outcome !== 'mismatch';
}

function canReadReturnValue({ value }: Call, held: Json): boolean {
  return value === held || (value === '' && held === null);
}

/** The values after a call that is not a read, oldest first; undefined if it is illegal. */
function applyCallToLog(call: Call, log: readonly Json[]): readonly Json[] | undefined {
  const current = log.at(-1) ?? null;
  if (call.outcome === 'mismatch') return current === call.expected ? undefined : log;
  if (call.f === 'cas' && current !== call.expected) return undefined;
  return [...log, call.f === 'append' ? appendSuffix(current, call.value) : call.value];
}

/** Yields every legal sequence that has all completed calls and any of the crashed ones. */
function* enumerateLegalOrders(
  left: readonly Call[],
  log: readonly Json[],
  rules: { readonly precedes: typeof precedesInRealTime; readonly apply: typeof applyCallToLog },
  sequence: readonly Call[] = [],
): Generator<{ readonly sequence: readonly Call[]; readonly log: readonly Json[] }> {
  if (left.every(({ outcome }) => outcome === 'info')) yield { sequence, log };
  for (const call of left) {
    if (left.some((other) => rules.precedes(other, call))) continue;
    const next = rules.apply(call, log);
    if (next === undefined) continue;
    const rest = left.filter((other) => other !== call);
    yield* enumerateLegalOrders(rest, next, rules, [...sequence, call]);
  }
}

/** Whether an order that respects `order` lets each read return one of the k newest versions. */
function isKAtomic(
  { calls, initialValues }: RegisterCallHistory,
  k: number,
  order = precedesInRealTime,
): boolean {
  const applyAny: typeof applyCallToLog = (call, log) => {
    if (call.f !== 'read') return applyCallToLog(call, log);
    return log.slice(-k).some((held) => canReadReturnValue(call, held)) ? log : undefined;
  };
  return initialValues.some(
    (initial) =>
      !enumerateLegalOrders(calls, [initial], { precedes: order, apply: applyAny }).next().done,
  );
}

/** The smallest k for which the register is k-atomic (Aiyer, Alvisi, Bazzi 2005), or Infinity. */
export function smallestAtomicityK(register: RegisterCallHistory): number {
  for (let k = 1; k <= register.calls.length + 1; k++) if (isKAtomic(register, k)) return k;
  return Infinity;
}

/** The smallest Δ for which the register is Δ-atomic (Golab, Li, Shah 2011), or Infinity. */
export function smallestAtomicityDelta(
  register: RegisterCallHistory,
  times: readonly number[],
): number {
  if (isKAtomic(register, 1)) return 0;
  const gap = (a: Call, b: Call): number => (times[b.invoke] ?? 0) - (times[a.complete] ?? 0);
  const gaps = register.calls.flatMap((a) => register.calls.map((b) => Math.max(1, gap(a, b))));
  const isEnough = (delta: number): boolean =>
    isKAtomic(
      register,
      1,
      (a, b) => precedesInRealTime(a, b) && (b.f !== 'read' || gap(a, b) > delta),
    );
  return [...new Set(gaps)].sort((a, b) => a - b).find(isEnough) ?? Infinity;
}

/**
 * An explanation of a history: the version that each call wrote and observed. Version 0 is initial.
 */
interface VersionAssignment {
  readonly wrote: ReadonlyMap<Call, number>;
  readonly found: ReadonlyMap<Call, number>;
}

/** Terry et al. 1994, for two completed calls `a` and `b` of one session, where `a` precedes `b`. */
const GUARANTEE_PREDICATES: Readonly<
  Record<Guarantee, (a: Call, b: Call, run: VersionAssignment) => boolean>
> = {
  readYourWrites: (a, b, { wrote, found }) =>
    b.f !== 'read' || (wrote.get(a) ?? 0) <= (found.get(b) ?? Infinity),
  monotonicReads: (a, b, { found }) =>
    a.f !== 'read' || b.f !== 'read' || (found.get(a) ?? 0) <= (found.get(b) ?? Infinity),
  monotonicWrites: (a, b, run) => isAppliedBefore(run.wrote.get(a), run.wrote.get(b), run),
  writesFollowReads: (a, b, run) => isAppliedBefore(run.found.get(a), run.wrote.get(b), run),
};

/** Whether `older` precedes `newer` and no compare-and-set after `newer` observes `older` again. */
function isAppliedBefore(
  older: number | undefined,
  newer: number | undefined,
  { wrote, found }: VersionAssignment,
): boolean {
  if (older === undefined || newer === undefined) return true;
  const returns = [...wrote].some(([call, own]) => own > newer && found.get(call) === older);
  return older < newer && !returns;
}

/**
 * The guarantees that at least one version order satisfies; undefined if there is no version order.
 *
 * @param isRelaxed - lets a compare-and-set find any earlier version, and ignores what nobody can
 *   have found. A violation that remains does not depend on how the store lost writes
 */
export function satisfiableGuarantees(
  register: RegisterCallHistory,
  isRelaxed: boolean,
): ReadonlySet<Guarantee> | undefined {
  const completed = register.calls.filter(({ outcome }) => outcome === 'ok');
  const names = Object.keys(GUARANTEE_PREDICATES) as readonly Guarantee[];
  let satisfied: Set<Guarantee> | undefined;
  for (const run of enumerateExecutions(register, isRelaxed)) {
    satisfied ??= new Set();
    for (const name of names) {
      const holdsFor = (a: Call, b: Call): boolean =>
        !isEarlierInSession(a, b) || GUARANTEE_PREDICATES[name](a, b, run);
      if (completed.every((a) => completed.every((b) => holdsFor(a, b)))) satisfied.add(name);
    }
    if (satisfied.size === names.length) break;
  }
  return satisfied;
}

function* enumerateExecutions(
  { calls, initialValues }: RegisterCallHistory,
  isRelaxed: boolean,
): Generator<VersionAssignment> {
  const writes = calls.filter((call) => (isRelaxed ? isMutation(call) : call.f !== 'read'));
  const applyBlindly: typeof applyCallToLog = (call, log) =>
    applyCallToLog(call.f === 'cas' ? { ...call, f: 'write' } : call, log);
  const rules = { precedes: precedesInRealTime, apply: isRelaxed ? applyBlindly : applyCallToLog };
  const matches = (call: Call, held: Json): boolean =>
    call.f === 'read' ? canReadReturnValue(call, held) : call.expected === held;
  for (const initial of initialValues) {
    const isExplicable = (call: Call): boolean =>
      matches(call, initial) ||
      writes.some(
        (write) => write !== call && !precedesInRealTime(call, write) && matches(call, write.value),
      );
    for (const { sequence, log } of enumerateLegalOrders(writes, [initial], rules)) {
      const mutations = sequence.filter(isMutation);
      const wrote = new Map(mutations.map((call, index) => [call, index + 1]));
      const canFind = (call: Call, version: number): boolean => {
        if (!matches(call, log[version] ?? null)) return false;
        const own = wrote.get(call);
        if (own !== undefined) return isRelaxed ? version < own : version === own - 1;
        // The version, and everything before it, took effect before the read completed.
        const end = sequence.findIndex((other) => wrote.get(other) === version) + 1;
        return !sequence.slice(0, end).some((other) => precedesInRealTime(call, other));
      };
      const choices = calls
        .filter((call) => call.f === 'read' || (call.f === 'cas' && wrote.has(call)))
        .filter((call) => !isRelaxed || isExplicable(call))
        .map((call) => ({ call, versions: [...log.keys()].filter((at) => canFind(call, at)) }));
      for (const found of enumerateVersionChoices(choices)) yield { wrote, found };
    }
  }
}

function* enumerateVersionChoices([first, ...rest]: readonly {
  readonly call: Call;
  readonly versions: readonly number[];
}[]): Generator<ReadonlyMap<Call, number>> {
  if (first === undefined) yield new Map();
  else {
    for (const others of enumerateVersionChoices(rest)) {
      for (const version of first.versions) yield new Map(others).set(first.call, version);
    }
  }
}
