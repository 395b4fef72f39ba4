import {
  decideKey,
  verifyInSlices,
  verifyWitness,
  withGrace,
  within,
  type Budget,
  type EngineName,
  type KeyVerdict,
  type Model,
  type StateTrace,
  type Step,
  type Table,
} from '../../../checker/linearizability.ts';
import {
  findSmallWitness,
  requireRepeatableSteps,
  traceLegalOrder,
} from '../../../checker/internal.ts';
import { SECOND } from '../../lib/duration.ts';
import type { StopReason } from './analysis-budget.ts';
import type { ShownStates } from './shown-states.ts';
import type { KeyPartition } from './key-partition.ts';

export interface KeyCheckOptions {
  /** Forces a checking engine. By default the best engine is chosen for each key. */
  readonly engine?: EngineName | undefined;
  /** Whether an independent verifier replays the witness of a valid key. Default true. */
  readonly isVerified?: boolean | undefined;
  /** The time for minimizing a counterexample. Defaults to the remaining budget. */
  readonly explainNs?: number | undefined;
  /** If present, these keys get an `order` if they are valid, and so do all undecided keys. */
  readonly tracedKeys?: readonly (string | undefined)[] | undefined;
}

/** The time for minimizing a counterexample during a run. It suffices for most violations. */
export const EXPLANATION_BUDGET_NS: number = 5 * SECOND;

/** The verdict on one key with the verifier's result. Can be posted to another thread. */
export interface VerifiedKeyVerdict {
  readonly verdict: KeyVerdict;
  /** True when the key is valid and the verifier has replayed its witness. */
  readonly isVerified: boolean;
  /** Why the witness failed to replay. Undefined if it replayed or was not verified. */
  readonly wrong: string | undefined;
  /** Nanoseconds spent on the decision, on evidence for a violation, and on replaying the witness. */
  readonly decideNs: number;
  readonly evidenceNs: number;
  readonly verifyNs: number;
  /** True if the deadline passed before the decision and its evidence were complete. */
  readonly isCutShort: boolean;
  /** Set by a worker: the states of a custom model have a meaning only in the thread that made them. */
  readonly shownStates?: ShownStates;
  readonly order?: TracedOrder | undefined;
}

/** The end of a key's witness, or of its longest legal order, for a timeline. */
interface TracedOrder {
  readonly trace: StateTrace;
  /** The number of operations in the whole order. */
  readonly length: number;
}

/** The time for tracing one key. The verdict is already final. */
const TRACE_NS_MAX = 2 * SECOND;

/** Checks one key and replays its witness, yielding between slices of work. */
export function* checkAndVerifyKey(
  table: Table,
  model: Model,
  budget: Budget,
  { engine, isVerified = true, explainNs = Infinity, tracedKeys }: KeyCheckOptions,
): Generator<Step, VerifiedKeyVerdict> {
  const begin = budget.now();
  let { deadlineNs } = budget;
  const limits: Budget = {
    now: budget.now,
    memoryBytesMax: budget.memoryBytesMax,
    get deadlineNs() {
      return Math.min(deadlineNs, budget.deadlineNs);
    },
  };
  let listRows: (() => Int32Array) | undefined;
  const decision = decideKey(table, model, limits, {
    engine,
    isReplayedByCaller: isVerified,
    onOrder: tracedKeys && (({ rows }) => (listRows = rows)),
  });
  let refuted: number | undefined;
  let step = decision.next();
  while (step.done !== true) {
    if (step.value === 'refuted') {
      refuted = budget.now();
      deadlineNs = Math.min(deadlineNs, refuted + explainNs);
    }
    yield step.value;
    step = decision.next();
  }
  let verdict = step.value;
  const finishedNs = budget.now();
  const decided = refuted ?? finishedNs;
  const isReplayed = verdict.valid === true && isVerified;
  let replayed: { readonly result: string | undefined } | undefined;
  if (verdict.valid === true && isVerified) {
    replayed = yield* within(withGrace(budget), verifyInSlices(table, model, verdict.witness));
    requireRepeatableSteps(model, replayed?.result);
    if (replayed === undefined) {
      // A linearization that has not been verified does not count as proof.
      const { key, operations, engine: decidedBy } = verdict;
      const progress = { completionsProven: 0, completions: table.completed };
      verdict = { valid: 'unknown', reason: 'time', key, operations, engine: decidedBy, progress };
    }
  }
  const verifyNs = isReplayed ? budget.now() - finishedNs : 0;
  const isTraced = verdict.valid === 'unknown' || tracedKeys?.includes(table.key) === true;
  const rows = isTraced && replayed?.result === undefined ? listRows?.() : undefined;
  return {
    verdict,
    ...(rows && { order: yield* traceOrder(table, model, budget, verdict, rows) }),
    isVerified: replayed !== undefined && replayed.result === undefined,
    wrong: replayed?.result,
    decideNs: decided - begin,
    evidenceNs: finishedNs - decided,
    verifyNs,
    isCutShort: finishedNs >= budget.deadlineNs,
  };
}

function* traceOrder(
  table: Table,
  model: Model,
  { now, memoryBytesMax }: Budget,
  verdict: KeyVerdict,
  rows: Int32Array,
): Generator<Step, TracedOrder | undefined> {
  const stop = verdict.valid === 'unknown' ? verdict.progress.stoppedAt : undefined;
  const budget = { now, memoryBytesMax, deadlineNs: now() + TRACE_NS_MAX };
  const traced = yield* within(budget, traceLegalOrder({ table, rows }, model, stop));
  return traced?.result && { trace: traced.result, length: rows.length };
}

/** No caller reads a witness after its replay, and those of many keys are costly to keep. */
const DISCARDED_WITNESS = new Int32Array(0);

/**
 * Checks a small key with a short search, and replays its witness. Returns undefined if the search
 * finds none; the key then needs `checkAndVerifyKey`.
 */
export function checkSmallKey(
  table: Table,
  model: Model,
  budget: Budget,
  { isVerified = true }: KeyCheckOptions,
): VerifiedKeyVerdict | undefined {
  const { now } = budget;
  const begin = now();
  const witness = findSmallWitness(table, model, budget);
  if (witness === undefined) return undefined;
  const decided = now();
  const wrong = isVerified ? verifyWitness(table, model, witness) : undefined;
  requireRepeatableSteps(model, wrong);
  return {
    verdict: {
      key: table.key,
      operations: table.size,
      valid: true,
      engine: 'wgl',
      witness: DISCARDED_WITNESS,
    },
    isVerified: isVerified && wrong === undefined,
    wrong,
    decideNs: decided - begin,
    evidenceNs: 0,
    verifyNs: isVerified ? now() - decided : 0,
    isCutShort: false,
  };
}

/** Returns the result `unknown` for a key that was never searched. */
export function makeUnsearchedResult(
  part: Pick<KeyPartition, 'key' | 'operations' | 'completions'>,
  reason: StopReason,
): VerifiedKeyVerdict {
  const { key, operations } = part;
  const progress = { completionsProven: 0, completions: part.completions() };
  const verdict = {
    valid: 'unknown',
    key,
    operations,
    engine: undefined,
    reason,
    progress,
  } as const;
  const times = { decideNs: 0, evidenceNs: 0, verifyNs: 0 };
  return { verdict, isVerified: false, wrong: undefined, ...times, isCutShort: false };
}

/** Whether more time could change the verdict or improve its evidence. */
export function needsMoreTime({ verdict, isCutShort }: VerifiedKeyVerdict): boolean {
  if (verdict.valid === 'unknown') return verdict.reason === 'time';
  return !verdict.valid && isCutShort && !verdict.stuck.isExact;
}

/**
 * Combines two attempts at one key. A later attempt that ran out of time or memory never replaces
 * an earlier verdict, so no violation is lost.
 */
export function mergeKeyResults(
  before: VerifiedKeyVerdict | undefined,
  after: VerifiedKeyVerdict,
): VerifiedKeyVerdict {
  if (before === undefined) return after;
  const took = {
    decideNs: before.decideNs + after.decideNs,
    evidenceNs: before.evidenceNs + after.evidenceNs,
    verifyNs: before.verifyNs + after.verifyNs,
  };
  return { ...pickBetterAttempt(before, after), ...took };
}

function pickBetterAttempt(
  before: VerifiedKeyVerdict,
  after: VerifiedKeyVerdict,
): VerifiedKeyVerdict {
  if (after.verdict.valid !== 'unknown') return after;
  if (before.verdict.valid !== 'unknown' || after.verdict.reason === 'interrupted') return before;
  const proven = before.verdict.progress.completionsProven;
  return proven > after.verdict.progress.completionsProven ? before : after;
}
