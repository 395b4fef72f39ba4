import type { EngineName, InstantForm, Json, UnknownReason } from '../../checker/index.ts';
import type { NodeExit } from './cluster-log.ts';
import type { RunIsolation } from './run-isolation.ts';

/** A stretch of the history during which a fault was in force. */
export interface FaultWindow {
  /** `partition`, `kill`, …. */
  readonly kind: string;
  /** `leader-minority`, …; null where the history does not say. */
  readonly shape: string | null;
  readonly victims: readonly string[];
  /** Nanoseconds since the run began. */
  readonly startTime: number;
  /** Null: it was still in force when the history ended. */
  readonly healTime: number | null;
  /** Positions in the order of events. */
  readonly start: number;
  readonly heal: number | null;
  /** Only where the file has no times: the lines of the two events, which replace the times. */
  readonly lines?: { readonly start: number; readonly heal: number | null };
}

/** An operation as it was recorded. Times are nanoseconds since the run began; null where the file has none. */
export interface ReportedOperation {
  /** Index of its invocation in the history. */
  readonly id: number;
  /** Of the file, where its invocation stands, from 1; 0 for what came before the history (`--initial`). */
  readonly line: number;
  readonly process: number;
  /** What the file calls the process, where that is not its number. */
  readonly processName?: string;
  readonly f: string;
  readonly key: string | null;
  /** For people: `read of k17 → 3`. */
  readonly description: string;
  readonly input: Json;
  readonly output: Json;
  readonly outcome: 'ok' | 'info';
  readonly applied: boolean;
  readonly invokeTime: number | null;
  /** Null where it never completed. */
  readonly returnTime: number | null;
  /** Only where the file has no times: of the file, where its completion stands, if it has one. */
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
export interface ServedVersion {
  readonly node: string;
  readonly version: string;
}

export interface ReportedStaleRead {
  readonly read: ReportedOperation;
  readonly value: Json;
  readonly overwrittenBy: ReportedOperation;
  readonly newerValue: Json;
  /** Null where the file has no times, or `overwrittenBy` is the initial state. */
  readonly staleByNs: number | null;
  /** What happened, from the evidence alone. */
  readonly sentence: string;
  /** In a run with two versions: those that served its operations. */
  readonly versions?: readonly ServedVersion[];
  /** Faults in force while the read was under way. */
  readonly duringFaults: readonly FaultWindow[];
}

/** One operation of a counterexample. */
export interface ReportedPart extends ReportedOperation {
  /**
   * The proof does not need the result of this operation: it holds whether the operation takes effect
   * at any time after its invocation, or never. `outcome` is still the recorded one.
   */
  readonly isWeak: boolean;
  /** Position of its completion in the history; of Gong's own the last before which it completed. Null: weak. */
  readonly returnIndex: number | null;
  /** Only of a weak operation: the position of its recorded completion; null if it has none. */
  readonly recordedReturnIndex?: number | null;
  /** An operation of Gong's own, which sums up what had happened before: it stands in no history. */
  readonly isOwn: boolean;
}

/** Few operations that no order allows, whatever happened to all others. */
export interface ReportedCounterexample {
  /** It becomes linearizable as soon as any one of its completed operations is weakened. */
  readonly isMinimal: boolean;
  /** The state that all that happened before it had left, where it begins in the middle; for people. */
  readonly before: string | null;
  /** By invocation. */
  readonly operations: readonly ReportedPart[];
}

export interface ReportedFailure {
  readonly key: string | null;
  /** What refuted it. */
  readonly engine: EngineName;
  /** What happened, from the evidence alone. */
  readonly sentence: string;
  readonly couldNotPlace: ReportedOperation;
  /** Null when the budget left no time to look for one. */
  readonly counterexample: ReportedCounterexample | null;
  /** The most stale ones, most stale first, at most `STALE_READS_MAX`. */
  readonly staleReads: readonly ReportedStaleRead[];
  readonly staleReadsTotal: number;
  readonly stuck: {
    /** True: `couldNotPlace` is the first completion at which the history is not linearizable. */
    readonly isExact: boolean;
    readonly placed: number;
    /** The end of the longest order found, at most 20 operations. */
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
  /** In a run with two versions: those that served its operations. */
  readonly versions?: readonly ServedVersion[];
  /** Faults in force while `couldNotPlace` was under way. */
  readonly duringFaults: readonly FaultWindow[];
  /** Digits of seconds that tell its instants apart, or a unit in which they are whole; 3 when absent. */
  readonly instantForm?: InstantForm;
}

/**
 * `witness`: an order was found, but the verifier does not accept it, so it proves nothing. `clocks`: it is not
 * linearizable unless clocks were apart, as they may have been.
 */
export type UndecidedReason = UnknownReason | 'witness' | 'clocks';

/** What the judge decided. JSON throughout; `verdict.json` is this. */
export interface JudgeVerdict {
  /** `true` of an empty history as well: it proves nothing, which `completed` tells. */
  readonly valid: boolean | 'unknown';
  readonly model: string;
  /** Those that completed, and those that crashed. */
  readonly operations: number;
  readonly completed: number;
  readonly crashed: number;
  /** Certainly did not happen, and do not count as operations. */
  readonly failed: number;
  readonly keys: {
    readonly total: number;
    readonly valid: number;
    readonly invalid: number;
    readonly unknown: number;
  };
  /**
   * Nodes that ended by themselves after they were ready, in order: no violation, and the run failed all the
   * same. Absent from older directories, and where a history alone was judged.
   */
  readonly nodeCrashes?: readonly NodeExit[];
  /**
   * Present where the run is judged at an isolation level. Then `valid` says whether it kept that
   * level, the history counts as one key, and anomalies stand here and not in `failures`.
   */
  readonly transactions?: RunIsolation;
  readonly schema: 1;
  /** Valid keys whose witness was replayed by the separate verifier: all of them, or none was to be. */
  readonly witnessesVerified: number;
  /** How many keys each engine decided, or tried last. */
  readonly engines: Readonly<Partial<Record<EngineName, number>>>;
  readonly torn: boolean;
  /**
   * Present where ids of operations do not count the events of the file, as it has them: drains of queues were taken
   * apart, or events put in the order of their times. Lines are those of the file.
   */
  readonly isRearranged?: boolean;
  /**
   * By their operation that could not be placed; at most `FAILURES_MAX` of `keys.invalid`: the first
   * ones, and that of the key of `stale.worst` always.
   */
  readonly failures: readonly ReportedFailure[];
  /** Reads that are stale by proof, of all keys that failed. */
  readonly stale: { readonly total: number; readonly worst: ReportedStaleRead | null };
  readonly unknown: readonly {
    readonly key: string | null;
    readonly reason: UndecidedReason;
    readonly operations: number;
    /** The last that tried; null when none did. */
    readonly engine: EngineName | null;
    /** Completions, in order, up to which the key was proven linearizable. */
    readonly completionsProven: number;
    /** Completions in all. */
    readonly completions: number;
  }[];
  /** From the first key to the last. */
  readonly elapsedNs: number;
  /** What reading took before; 0 for what was read while it was written. */
  readonly readNs: number;
  /** Of all keys together: several may be decided at once. Evidence: of keys that failed. */
  readonly decideNs: number;
  readonly evidenceNs: number;
  readonly verifyNs: number;
}

/** As people read them: the key of the worst stale read first, the others by position. */
export function failuresInOrder({
  failures,
  stale,
}: Pick<JudgeVerdict, 'failures' | 'stale'>): readonly ReportedFailure[] {
  return [
    ...failures.filter((failure) => isOf(failure, stale.worst)),
    ...failures.filter((failure) => !isOf(failure, stale.worst)),
  ];
}

function isOf(failure: ReportedFailure, stale: ReportedStaleRead | null): boolean {
  return stale !== null && failure.key === stale.read.key;
}

/** The stale read that reports present for a key: the worst of the history, else the most stale. */
export function worstStaleRead(
  { failures, stale: { worst } }: JudgeVerdict,
  key: string | null,
): ReportedStaleRead | undefined {
  if (worst !== null && worst.read.key === key) return worst;
  return failures.find((failure) => failure.key === key)?.staleReads[0];
}

/** The operation that tells most of a failed key: what, on which node, under which fault. */
export interface Culprit {
  readonly key: string | null;
  readonly operation: ReportedOperation;
  /** The node that served it, or was asked; null where the history names none. */
  readonly node: string | null;
  readonly faults: readonly FaultWindow[];
  /** What happened, from the evidence alone. */
  readonly sentence: string;
}

/**
 * One for each key that failed, as people read them: the key of the worst stale read first, with that
 * read; then the others, with the operation that no order can hold.
 */
export function culprits(verdict: JudgeVerdict): readonly Culprit[] {
  const { worst } = verdict.stale;
  return failuresInOrder(verdict).map((failure) => {
    const stale = isOf(failure, worst) ? worst : null;
    const operation = stale?.read ?? failure.couldNotPlace;
    const { sentence, duringFaults: faults } = stale ?? failure;
    const node = operation.servedBy ?? operation.node;
    return { key: failure.key, operation, node, faults, sentence };
  });
}
