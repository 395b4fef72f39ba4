import type { Level } from '../levels.ts';
import { seededIntGenerator } from './draw-history.ts';
import type { SmallMicroOp, SmallTransaction } from './small-history.ts';

interface AppendedElement {
  readonly value: number;
  readonly by: ActiveTransaction;
  /** The commit time of the element, or Infinity while it is uncommitted. */
  commit: number;
}

interface ActiveTransaction {
  readonly process: number;
  readonly invoke: number;
  /** The time of the transaction's snapshot, at levels that use snapshots. */
  readonly snapshot: number;
  readonly steps: SmallMicroOp[];
  /** The number of operations that remain. */
  left: number;
}

interface DatabaseSimulationOptions {
  readonly seed: number;
  readonly transactions: number;
  readonly processes?: number;
  readonly keys?: number;
  /** Reads return only this many final elements. 1 suffices for registers and is cheapest. */
  readonly tail?: number;
  /** If true, responses are delayed, so that completion order differs from commit order. */
  readonly hasDelays?: boolean;
}

/**
 * Simulates a database that provides a level and little more. An append locks its key, and a
 * transaction that finds a key locked aborts.
 */
export function simulateDatabase(
  level: Level,
  workload: DatabaseSimulationOptions,
): readonly SmallTransaction[] {
  const { seed, transactions, processes = 6, keys = 3, tail = Infinity, hasDelays } = workload;
  const below = seededIntGenerator(seed);
  const lists = new Map<string, AppendedElement[]>(
    Array.from({ length: keys }, (_, key) => [`k${key}`, []]),
  );
  const running = new Map<number, ActiveTransaction>();
  const done: SmallTransaction[] = [];
  /** The latest time that each session has observed. */
  const seen = new Map<number, number>();
  const isUncommitted = level === 'read-uncommitted';
  const hasSnapshots = !isUncommitted && level !== 'read-committed';
  const isSerializable = /serializable|repeatable/.test(level);
  let values = 0;
  let crashes = 0;

  const begin = (process: number, now: number): ActiveTransaction => {
    const oldest = /^str(?:ict|ong-snapshot)/.test(level)
      ? now
      : level.startsWith('strong-session')
        ? (seen.get(process) ?? 0)
        : 0;
    const snapshot = Math.max(oldest, now - below(3) * below(40));
    return { process, invoke: now, snapshot, steps: [], left: 1 + below(4) };
  };
  const isVisible = ({ by, commit }: AppendedElement, txn: ActiveTransaction): boolean =>
    isUncommitted || by === txn || (commit < Infinity && (!hasSnapshots || commit <= txn.snapshot));
  /** Executes the next operation. Returns false if the transaction must abort. */
  const step = (txn: ActiveTransaction): boolean => {
    const key = `k${below(keys)}`;
    const list = lists.get(key) ?? [];
    txn.left--;
    if (below(2) === 0) {
      const visible = list.filter((element) => isVisible(element, txn));
      txn.steps.push(['r', key, visible.slice(-tail).map(({ value }) => value)]);
      return true;
    }
    const isLocked = list.some(({ by, commit }) => by !== txn && commit === Infinity);
    const isOutdated = hasSnapshots && list.some((element) => !isVisible(element, txn));
    if (isLocked || isOutdated) return false;
    list.push({ value: ++values, by: txn, commit: Infinity });
    txn.steps.push(['append', key, values]);
    return true;
  };
  /** Validation: the reads must still be current at commit, unless the transaction is read-only. */
  const isValid = (txn: ActiveTransaction): boolean =>
    !isSerializable ||
    txn.steps.every(([f]) => f === 'r') ||
    txn.steps.every(([f, key]) =>
      f === 'r' ? (lists.get(key) ?? []).every((element) => isVisible(element, txn)) : true,
    );
  const end = (txn: ActiveTransaction, now: number, isCommitted: boolean): void => {
    for (const [, key] of txn.steps) {
      const list = lists.get(key) ?? [];
      for (const element of list) if (element.by === txn && isCommitted) element.commit = now;
      if (!isCommitted)
        lists.set(
          key,
          list.filter(({ by }) => by !== txn),
        );
    }
    const hasWritten = txn.steps.some(([f]) => f === 'append');
    if (isCommitted) seen.set(txn.process, hasWritten ? now : txn.snapshot);
    // The checker treats an observed crashed transaction as committed, so it must have committed.
    const isCrashed = below(30) === 0 && (isCommitted || !isUncommitted);
    const outcome = isCrashed ? 'info' : isCommitted ? 'ok' : 'fail';
    // After a crash, the client continues with a new process id.
    const { process, steps, invoke } = txn;
    const name = process + processes * (names.get(process) ?? 0);
    if (isCrashed) names.set(process, ++crashes);
    const complete = hasDelays === true ? now + below(10 * processes) + 0.5 : now;
    answered.set(process, complete);
    done.push({ process: name, steps, outcome, invoke, complete });
  };
  const answered = new Map<number, number>();
  const names = new Map<number, number>();
  for (let now = 1; done.length < transactions; now++) {
    const process = below(processes);
    if (now < (answered.get(process) ?? 0)) continue;
    const txn = running.get(process);
    if (txn === undefined) running.set(process, begin(process, now));
    else if (txn.left > 0 && step(txn)) continue;
    else {
      running.delete(process);
      end(txn, now, txn.left === 0 && txn.steps.length > 0 && isValid(txn) && below(15) > 0);
    }
  }
  for (const { process, steps, invoke } of running.values()) {
    const name = process + processes * (names.get(process) ?? 0);
    done.push({ process: name, steps, outcome: 'info', invoke, complete: Infinity });
  }
  return done;
}
