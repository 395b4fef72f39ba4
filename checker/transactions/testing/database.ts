import type { Level } from '../levels.ts';
import { drawing } from './draw-history.ts';
import type { SmallStep, SmallTransaction } from './small-history.ts';

interface Element {
  readonly value: number;
  readonly by: Running;
  /** The commit time of the element, or Infinity while it is uncommitted. */
  commit: number;
}

interface Running {
  readonly process: number;
  readonly invoke: number;
  /** The time of the transaction's snapshot, at levels that use snapshots. */
  readonly snapshot: number;
  readonly steps: SmallStep[];
  /** The number of operations that remain. */
  left: number;
}

interface Load {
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
  { seed, transactions, processes = 6, keys = 3, tail = Infinity, hasDelays = false }: Load,
): readonly SmallTransaction[] {
  const below = drawing(seed);
  const lists = new Map<string, Element[]>(
    Array.from({ length: keys }, (_, key) => [`k${key}`, []]),
  );
  const running = new Map<number, Running>();
  const done: SmallTransaction[] = [];
  /** The latest time that each session has observed. */
  const seen = new Map<number, number>();
  const isUncommitted = level === 'read-uncommitted';
  const hasSnapshots = !isUncommitted && level !== 'read-committed';
  const isSerializable = /serializable|repeatable/.test(level);
  let values = 0;
  let crashes = 0;

  const begin = (process: number, now: number): Running => {
    const oldest = /^str(?:ict|ong-snapshot)/.test(level)
      ? now
      : level.startsWith('strong-session')
        ? (seen.get(process) ?? 0)
        : 0;
    const snapshot = Math.max(oldest, now - below(3) * below(40));
    return { process, invoke: now, snapshot, steps: [], left: 1 + below(4) };
  };
  const isVisible = ({ by, commit }: Element, its: Running): boolean =>
    isUncommitted || by === its || (commit < Infinity && (!hasSnapshots || commit <= its.snapshot));
  /** Executes the next operation. Returns false if the transaction must abort. */
  const step = (its: Running): boolean => {
    const key = `k${below(keys)}`;
    const list = lists.get(key) ?? [];
    its.left--;
    if (below(2) === 0) {
      const visible = list.filter((element) => isVisible(element, its));
      its.steps.push(['r', key, visible.slice(-tail).map(({ value }) => value)]);
      return true;
    }
    const isLocked = list.some(({ by, commit }) => by !== its && commit === Infinity);
    const isOutdated = hasSnapshots && list.some((element) => !isVisible(element, its));
    if (isLocked || isOutdated) return false;
    list.push({ value: ++values, by: its, commit: Infinity });
    its.steps.push(['append', key, values]);
    return true;
  };
  /** Validation: the reads must still be current at commit, unless the transaction is read-only. */
  const isValid = (its: Running): boolean =>
    !isSerializable ||
    its.steps.every(([f]) => f === 'r') ||
    its.steps.every(([f, key]) =>
      f === 'r' ? (lists.get(key) ?? []).every((element) => isVisible(element, its)) : true,
    );
  const end = (its: Running, now: number, isCommitted: boolean): void => {
    for (const [, key] of its.steps) {
      const list = lists.get(key) ?? [];
      for (const element of list) if (element.by === its && isCommitted) element.commit = now;
      if (!isCommitted)
        lists.set(
          key,
          list.filter(({ by }) => by !== its),
        );
    }
    const hasWritten = its.steps.some(([f]) => f === 'append');
    if (isCommitted) seen.set(its.process, hasWritten ? now : its.snapshot);
    // The checker treats an observed crashed transaction as committed, so it must have committed.
    const isCrashed = below(30) === 0 && (isCommitted || !isUncommitted);
    const outcome = isCrashed ? 'info' : isCommitted ? 'ok' : 'fail';
    // After a crash, the client continues with a new process id.
    const { process, steps, invoke } = its;
    const name = process + processes * (names.get(process) ?? 0);
    if (isCrashed) names.set(process, ++crashes);
    const complete = hasDelays ? now + below(10 * processes) + 0.5 : now;
    answered.set(process, complete);
    done.push({ process: name, steps, outcome, invoke, complete });
  };
  const answered = new Map<number, number>();
  const names = new Map<number, number>();
  for (let now = 1; done.length < transactions; now++) {
    const process = below(processes);
    if (now < (answered.get(process) ?? 0)) continue;
    const its = running.get(process);
    if (its === undefined) running.set(process, begin(process, now));
    else if (its.left > 0 && step(its)) continue;
    else {
      running.delete(process);
      end(its, now, its.left === 0 && its.steps.length > 0 && isValid(its) && below(15) > 0);
    }
  }
  for (const { process, steps, invoke } of running.values()) {
    const name = process + processes * (names.get(process) ?? 0);
    done.push({ process: name, steps, outcome: 'info', invoke, complete: Infinity });
  }
  return done;
}
