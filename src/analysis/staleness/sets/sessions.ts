// The session guarantees of one set. A read shows which adds it reflects, so no search is needed.
import { followsInSession, lowerBound } from '../../../../checker/internal.ts';
import { buildGuaranteeRecord, type Guarantee } from '../guarantees.ts';
import { assignSessionIds } from '../session-order.ts';
import type { IndexedSet } from './elements.ts';

/** The reads that could have violated a guarantee, and the ids of those that did. */
interface GuaranteeTally {
  tested: number;
  readonly broken: number[];
}

/** The elements that a session has added and has read, each in order of first occurrence. */
interface Session {
  readonly added: Set<number>;
  readonly seen: Set<number>;
  /** The rows that will complete but have not. */
  pending: readonly number[];
}

/** The first `length` elements of a log, which a read must contain. */
interface Requirement {
  readonly log: ReadonlySet<number>;
  readonly length: number;
}

/** What the session of an operation had done when the operation began. */
interface SessionPast {
  readonly added: Requirement;
  readonly seen: Requirement;
}

export function checkSetSessions(set: IndexedSet): Readonly<Record<Guarantee, GuaranteeTally>> {
  const pasts = recordSessionPasts(set);
  const tallies = buildGuaranteeRecord((): GuaranteeTally => ({ tested: 0, broken: [] }));
  for (const { row, operation } of set.reads) {
    const own = set.shown[row] ?? new Int32Array();
    const prefixes = new Map<Requirement['log'], number>();
    const isMet = ({ log, length }: Requirement): boolean => {
      const prefix = prefixes.get(log) ?? countLeading(log, own);
      prefixes.set(log, prefix);
      return prefix >= length;
    };
    const tally = (guarantee: Guarantee, all: readonly Requirement[]): void => {
      if (all.some(({ length }) => length > 0)) tallies[guarantee].tested++;
      if (!all.every(isMet)) tallies[guarantee].broken.push(operation.id);
    };
    const past = pasts[row] as SessionPast;
    const ofAdds = Array.from(own, (index) => pasts[set.elements[index]?.onlyAddRow ?? -1]).filter(
      (each) => each !== undefined,
    );
    tally('readYourWrites', [past.added]);
    tally('monotonicReads', [past.seen]);
    tally(
      'monotonicWrites',
      ofAdds.map(({ added }) => added),
    );
    tally(
      'writesFollowReads',
      ofAdds.map(({ seen }) => seen),
    );
  }
  return tallies;
}

/** Counts the leading elements of a log that a sorted list contains. */
function countLeading(log: ReadonlySet<number>, sorted: Int32Array): number {
  let count = 0;
  for (const index of log) {
    if (sorted[lowerBound(sorted, (other) => other < index)] !== index) break;
    count++;
  }
  return count;
}

/** Returns the past of each row. */
function recordSessionPasts({ table, shown }: IndexedSet): readonly SessionPast[] {
  const { f, functions, invokeTime, returnTime, furtherProcesses } = table.columns;
  const sessionIds = assignSessionIds(table);
  const sessions: Session[] = [];
  const pasts: SessionPast[] = [];
  const complete = (session: Session, row: number): void => {
    const log = functions[f[row] as number] === 'add' ? session.added : session.seen;
    for (const index of shown[row] ?? []) log.add(index);
    session.pending = session.pending.filter((other) => other !== row);
  };
  for (const event of table.events) {
    const row = event >>> 1;
    const id = sessionIds[row] as number;
    const session = (sessions[id] ??= { added: new Set(), seen: new Set(), pending: [] });
    if ((event & 1) === 1) {
      complete(session, row);
      continue;
    }
    // In a table of operations, an operation may start at the time at which the previous one ends.
    for (const earlier of furtherProcesses === undefined ? [] : session.pending) {
      const interval = { start: invokeTime[earlier] as number, end: returnTime[earlier] as number };
      if (followsInSession(interval, invokeTime[row] as number, returnTime[row] as number))
        complete(session, earlier);
    }
    const { added, seen } = session;
    pasts[row] = {
      added: { log: added, length: added.size },
      seen: { log: seen, length: seen.size },
    };
    if (table.isCompleted(row)) session.pending = [...session.pending, row];
  }
  return pasts;
}
