import type { EngineName, InstantForm, Json, UnknownReason } from '../../checker/index.ts';
import type { ExplanationOf, StateTrace } from '../../checker/index.ts';
import type { EventualResult, HistoryFindings } from './eventual.ts';
import type { TimestampedNodeExit } from './node-exit.ts';
import type { RunIsolationResult } from './run-isolation.ts';

/** The interval of the history during which a fault was active. */
export interface FaultWindow {
  /** The kind of fault, such as `partition` or `kill`. */
  readonly kind: string;
  /** The fault's shape, such as `leader-minority`; null if the history does not record it. */
  readonly shape: string | null;
  readonly victims: readonly string[];
  /** The start of the fault, in nanoseconds since the run began. */
  readonly startTime: number;
  /** Null if the fault was still active when the history ended. */
  readonly healTime: number | null;
  /** The indexes of the start and heal events in the history. */
  readonly start: number;
  readonly heal: number | null;
  /** The lines of the start and heal events, if the file has no timestamps. */
  readonly lines?: { readonly start: number; readonly heal: number | null };
}

/**
 * An operation as recorded. Times are nanoseconds since the run began, or null if the file has
 * none.
 */
export interface ReportedOperation {
  /** The index of the invocation in the history. */
  readonly id: number;
  /** The 1-based line of the invocation; 0 for an operation that represents `--initial`. */
  readonly line: number;
  readonly process: number;
  /** The name of the process in the file, if it differs from the number. */
  readonly processName?: string;
  readonly f: string;
  readonly key: string | null;
  /** A readable description, such as `read of k17 → 3`. */
  readonly description: string;
  /** The description without the key, such as `read → 3`. Absent in older results. */
  readonly label?: string;
  readonly input: Json;
  readonly output: Json;
  readonly outcome: 'ok' | 'info';
  readonly applied: boolean;
  readonly invokeTime: number | null;
  /** Null if the operation never completed. */
  readonly returnTime: number | null;
  /** The line of the completion, if there is one and the file has no timestamps. */
  readonly returnLine?: number;
  readonly node: string | null;
  readonly servedBy: string | null;
  /**
   * Only in `stuck`: the operation completed after `couldNotPlace`, so the order there disregards its
   * result.
   */
  readonly isResultIgnored?: true;
}

/** The version that a node ran, as `--from` and `--to` name it. */
export interface NodeSoftwareVersion {
  readonly node: string;
  readonly version: string;
}

export interface ReportedStaleRead {
  readonly read: ReportedOperation;
  readonly value: Json;
  readonly overwrittenBy: ReportedOperation;
  readonly newerValue: Json;
  /** Null if the file has no timestamps or `overwrittenBy` is the initial state. */
  readonly staleByNs: number | null;
  /** The explanation of the stale read, derived only from the evidence. */
  readonly sentence: string;
  /** In a run with two versions, the versions that served the operations. */
  readonly versions?: readonly NodeSoftwareVersion[];
  /** The faults that were active during the read. */
  readonly duringFaults: readonly FaultWindow[];
}

export interface CounterexampleOperation extends ReportedOperation {
  /**
   * The proof does not need the result of this operation: it holds whether the operation takes effect
   * at any time after its invocation, or never. `outcome` is still the recorded one.
   */
  readonly isWeak: boolean;
  /**
   * The position of the completion (for a synthetic operation, an upper bound); null if `isWeak`.
   */
  readonly returnIndex: number | null;
  /** For a weak operation, the position of its recorded completion; null if it has none. */
  readonly recordedReturnIndex?: number | null;
  /** True for a synthetic operation that summarizes earlier history and is not in the file. */
  readonly isOwn: boolean;
}

/** A state that the legal orders of the history before a counterexample can have reached. */
export interface ReportedStartState {
  readonly state: Json;
  readonly description: string;
  /** The lines of the counterexample's operations that have already taken effect in this state. */
  readonly appliedLines: readonly number[];
}

export interface ReportedStart {
  /** The first few of `statesTotal` states. */
  readonly states: readonly ReportedStartState[];
  readonly statesTotal: number;
  /** The number of weak operations that could change a state, but are too many to list. */
  readonly unlisted: number;
}

/** A small set of operations that is not linearizable, regardless of all other operations. */
export interface ReportedCounterexample {
  /**
   * True if making the outcome of any one completed operation unknown would make the set
   * linearizable.
   */
  readonly isMinimal: boolean;
  /**
   * A description of the preceding state, if the counterexample starts in the middle of the
   * history.
   */
  readonly before: string | null;
  /**
   * Present if the counterexample starts in the middle of the history without a synthetic operation.
   * Its operations then prove nothing from the model's initial state.
   */
  readonly start?: ReportedStart;
  /** The operations in invocation order. */
  readonly operations: readonly CounterexampleOperation[];
}

/** The checker's `WriteShortage`, with each operation as the line of its invocation. */
export interface ReportedWriteShortage {
  readonly value: Json;
  readonly observations: readonly {
    readonly separatorLine: number | null;
    readonly observerLine: number;
  }[];
  readonly writeLines: readonly number[];
}

/**
 * The explanation of a failed key, stored as `verdict.failures[].explanation`. The result that no
 * order allows is that of `couldNotPlace`. All states are text, so a report needs no model.
 */
export type ReportedExplanation = ExplanationOf<ReportedOperation>;

/** An operation in `verdict.failures[].trace`. */
interface TracedOperation extends Pick<
  ReportedOperation,
  'id' | 'line' | 'process' | 'processName'
> {
  readonly label: string;
  /** The position of the completion; null if the outcome is unknown. */
  readonly returnIndex: number | null;
}

/** The states for a timeline, stored as `verdict.failures[].trace`. */
export type ReportedTrace = StateTrace<TracedOperation>;

/** The end of the witness of a valid key, or of the longest legal order of an undecided one. */
export interface KeyOrder {
  readonly key: string | null;
  readonly valid: true | 'unknown';
  /** The number of operations in the whole order. */
  readonly length: number;
  readonly trace: ReportedTrace;
  /** The operations of `trace`, with their times and nodes. */
  readonly operations: readonly ReportedOperation[];
}

export interface NonLinearizableKeyReport {
  readonly key: string | null;
  /** The engine that found the violation. */
  readonly engine: EngineName;
  /** The explanation of the violation, derived only from the evidence. */
  readonly sentence: string;
  readonly couldNotPlace: ReportedOperation;
  /** Both are absent in older results, and if the budget ran out before a legal order was found. */
  readonly explanation?: ReportedExplanation;
  readonly trace?: ReportedTrace;
  /** Null if the budget left no time to compute a counterexample. */
  readonly counterexample: ReportedCounterexample | null;
  /** The evidence is from the history in which the windows of a documented loss are weakened. */
  readonly isBeyondLoss?: true;
  /** A declared loss explains this key, but not the whole history. */
  readonly isWithinLoss?: true;
  /** A proof by counting. Present only if there is no small counterexample. */
  readonly writeShortage?: ReportedWriteShortage;
  /** The stalest reads in descending order, at most `LISTED_STALE_READS_MAX`. */
  readonly staleReads: readonly ReportedStaleRead[];
  readonly staleReadsTotal: number;
  readonly stuck: {
    /** True if `couldNotPlace` is the first completion at which the history is not linearizable. */
    readonly isExact: boolean;
    readonly placed: number;
    /** The last operations (at most 20) of the longest partial linearization found. */
    readonly lastPlaced: readonly ReportedOperation[];
    readonly state: Json;
    readonly states: readonly Json[];
    readonly rejection: string | null;
    readonly note: string | null;
    readonly concurrent: readonly {
      readonly operation: ReportedOperation;
      readonly isPlaced: boolean;
      readonly rejection: string | null;
    }[];
  };
  /** In a run with two versions, the versions that served the operations. */
  readonly versions?: readonly NodeSoftwareVersion[];
  /** The faults that were active during `couldNotPlace`. */
  readonly duringFaults: readonly FaultWindow[];
  /** The decimals of a second, or the unit, needed to distinguish the timestamps. Default 3. */
  readonly instantForm?: InstantForm;
}

/**
 * Why a key is undecided. `witness`: the verifier rejected the linearization that was found.
 * `clocks`: the key is linearizable only if the allowed clock error occurred. `final-reads`: see
 * `EventualResult.undecided`. `counter`: its refutation relied on a declaration that proved wrong.
 */
export type UndecidedReason = UnknownReason | 'witness' | 'clocks' | 'final-reads' | 'counter';

/** The verdict on a history, and the content of `verdict.json`. */
export interface JudgeVerdict {
  /** Also true for an empty history, which proves nothing; check `completed`. */
  readonly valid: boolean | 'unknown';
  readonly model: string;
  /** The number of completed and indeterminate (`crashed`) operations. */
  readonly operations: number;
  readonly completed: number;
  readonly crashed: number;
  /** The number of operations that certainly did not happen. `operations` excludes them. */
  readonly failed: number;
  readonly keys: {
    readonly total: number;
    readonly valid: number;
    readonly invalid: number;
    readonly unknown: number;
  };
  /**
   * The nodes that crashed after becoming ready, in order. A crash fails the run but is not a
   * violation. Absent in older runs and if only a history was checked.
   */
  readonly nodeCrashes?: readonly TimestampedNodeExit[];
  /**
   * Set if the run is checked for isolation. `valid` then says whether the level holds, the history
   * counts as one key, and anomalies are listed here instead of in `failures`.
   */
  readonly transactions?: RunIsolationResult;
  /** Set for an eventual model. The history then counts as one key, and `failures` is empty. */
  readonly eventual?: EventualResult;
  /** Like `eventual`, for any other check of a whole history. */
  readonly findings?: HistoryFindings;
  readonly schema: 1;
  /** The number of valid keys whose witness was verified: all, or none if verification was off. */
  readonly witnessesVerified: number;
  /** The number of keys that each engine decided, or was the last to attempt. */
  readonly engines: Readonly<Partial<Record<EngineName, number>>>;
  readonly torn: boolean;
  /**
   * Set if operation ids differ from event positions in the file, because drains were expanded or
   * events were sorted by time. Line numbers still refer to the file.
   */
  readonly isRearranged?: boolean;
  /**
   * At most `REPORTED_FAILURES_MAX` invalid keys, ordered by the position of their violation: the earliest
   * ones, and always the key of `stale.worst`. Those with `isBeyondLoss` precede them.
   */
  readonly failures: readonly NonLinearizableKeyReport[];
  /** The provably stale reads of all invalid keys. */
  readonly stale: { readonly total: number; readonly worst: ReportedStaleRead | null };
  readonly unknown: readonly {
    readonly key: string | null;
    readonly reason: UndecidedReason;
    readonly operations: number;
    /** The last engine that attempted the key; null if none did. */
    readonly engine: EngineName | null;
    /** The number of leading completions up to which the key was proven linearizable. */
    readonly completionsProven: number;
    /** The total number of completions. */
    readonly completions: number;
    /** Absent if no search has begun. */
    readonly stoppedAt?: ReportedStop;
  }[];
  /** Present if the model's declared counter decided a key, or was found to be wrong. */
  readonly counter?: {
    /** The number of invalid keys whose proof relies on the declaration. */
    readonly keysRelying: number;
    /** A step that breaks the declaration. No verdict then relies on it. */
    readonly problem: string | null;
  };
  /** The wall-clock time for checking all keys. */
  readonly elapsedNs: number;
  /** The time spent reading the history beforehand; 0 for live checking. */
  readonly readNs: number;
  /**
   * The time for deciding, for evidence of invalid keys, and for verifying, summed over all
   * threads.
   */
  readonly decideNs: number;
  readonly evidenceNs: number;
  readonly verifyNs: number;
}

/** Where the search of an undecided key stopped. */
export interface ReportedStop {
  /** The operation that completes next, which no order got past. */
  readonly operation: ReportedOperation;
  /** Why the model rejects it after the longest order; null if it does not, or time ran out. */
  readonly rejection: string | null;
}

/**
 * Returns the failures in display order: the key of the worst stale read, or else the key that
 * explains most, and then the rest by position.
 */
export function failuresInOrder({
  failures,
  stale,
}: Pick<JudgeVerdict, 'failures' | 'stale'>): readonly NonLinearizableKeyReport[] {
  if (failures.some((one) => one.isBeyondLoss ?? one.isWithinLoss)) return failures;
  const first =
    failures.find((failure) => isStaleReadOnFailedKey(failure, stale.worst)) ??
    failures.toSorted((a, b) => rateExplanation(b) - rateExplanation(a))[0];
  return first === undefined ? [] : [first, ...failures.filter((failure) => failure !== first)];
}

/**
 * Rates how much a failed key explains, as an integer from 0 to 300. A clue counts most, above all
 * one that names overlapping operations, and then a short list of changes.
 */
export function rateExplanation({ explanation }: NonLinearizableKeyReport): number {
  if (explanation === undefined) return 0;
  const { clue, changes, omittedChanges } = explanation;
  const count = changes.length + omittedChanges;
  const brevity = Math.ceil(100 / (count === 0 ? 3 : Math.max(1, count - 1)));
  if (clue === null) return brevity;
  return brevity + (clue.type === 'conflict' || clue.overlapping.length > 0 ? 200 : 100);
}

function isStaleReadOnFailedKey(
  failure: NonLinearizableKeyReport,
  stale: ReportedStaleRead | null,
): boolean {
  return stale !== null && failure.key === stale.read.key && failure.isBeyondLoss !== true;
}

/** The operation that best illustrates an invalid key, with its node and the active faults. */
export interface ViolatingOperation {
  readonly key: string | null;
  readonly operation: ReportedOperation;
  /** The node that served or else received the operation; null if the history names none. */
  readonly node: string | null;
  readonly faults: readonly FaultWindow[];
  /** The explanation of the violation, derived only from the evidence. */
  readonly sentence: string;
}

/**
 * Returns one culprit per invalid key in display order: the worst stale read for its key, and the
 * non-linearizable operation for each other key.
 */
export function findViolatingOperations(verdict: JudgeVerdict): readonly ViolatingOperation[] {
  const { worst } = verdict.stale;
  return failuresInOrder(verdict).map((failure) => {
    const stale = isStaleReadOnFailedKey(failure, worst) ? worst : null;
    const operation = stale?.read ?? failure.couldNotPlace;
    const { sentence, duringFaults: faults } = stale ?? failure;
    const node = operation.servedBy ?? operation.node;
    const prefix = failure.isWithinLoss === true ? 'explained by the declared loss: ' : '';
    return { key: failure.key, operation, node, faults, sentence: prefix + sentence };
  });
}
