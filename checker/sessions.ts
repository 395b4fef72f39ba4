import { ANONYMOUS_PROCESS_NAME, processNameOf } from './history/process-names.ts';
import type { Columns } from './history/table.ts';

/** The session of operations for which the history names no client. */
export const NO_SESSION = -1;

/** The interval of the last completed operation of a session. */
interface LastSessionOperation {
  readonly session: number;
  start: number;
  end: number;
}

interface ClientSessions {
  readonly name: string;
  readonly tails: LastSessionOperation[];
}

/**
 * Assigns operations to sessions. A session is a sequence of operations of one client, each of which
 * starts after the previous one has ended. Process numbers are not enough: a reader gives a client a
 * new number after an `info`, and when an operation starts at the time at which the previous one ends.
 * Operations of one client that really overlap belong to different sessions.
 */
export class SessionAssigner {
  readonly #columns: Columns;
  readonly #byName = new Map<string, LastSessionOperation[]>();
  readonly #byProcess = new Map<number, ClientSessions>();
  /** The name of the client of each session, such as `process 3` or `alice`. */
  readonly names: string[] = [];

  constructor(columns: Columns) {
    this.#columns = columns;
  }

  /**
   * The session of the next operation. Call it in the order of invocations.
   *
   * @param end - Infinity if the operation did not complete; it then precedes no other operation
   */
  assignNextSession(process: number, start: number, end: number): number {
    const { name, tails } = this.#getClientSessions(process);
    if (name === ANONYMOUS_PROCESS_NAME) return NO_SESSION;
    // In a log of events, the reader has checked that each client runs one operation at a time.
    const mayOverlap = this.#columns.furtherProcesses !== undefined;
    let tail = tails.find((its) => !mayOverlap || followsInSession(its, start, end));
    if (tail === undefined) {
      tail = { session: this.names.push(name) - 1, start: -Infinity, end: -Infinity };
      tails.push(tail);
    }
    if (end !== Infinity) [tail.start, tail.end] = [start, end];
    return tail.session;
  }

  #getClientSessions(process: number): ClientSessions {
    const known = this.#byProcess.get(process);
    if (known !== undefined) return known;
    const name = clientNameOf(this.#columns, process);
    const tails = this.#byName.get(name) ?? [];
    this.#byName.set(name, tails);
    this.#byProcess.set(process, { name, tails });
    return { name, tails };
  }
}

/** The same operations with one process for each session, for models in which a process owns something. */
export function withProcessPerSession(columns: Columns): Columns {
  if (columns.furtherProcesses === undefined && columns.processNames === undefined) return columns;
  const sessions = new SessionAssigner(columns);
  const firsts: number[] = [];
  const { invokeTime, returnTime } = columns;
  const process = columns.process.map((own, row) => {
    const session = sessions.assignNextSession(
      own,
      invokeTime[row] as number,
      returnTime[row] as number,
    );
    return session === NO_SESSION ? own : (firsts[session] ??= own);
  });
  return { ...columns, process };
}

/**
 * Whether an operation of a client comes after another one of the same client. It may start at the time at
 * which the other one ends. Two operations without duration at the same time have no known order.
 */
export function followsInSession(
  earlier: Pick<LastSessionOperation, 'start' | 'end'>,
  start: number,
  end: number,
): boolean {
  return earlier.end <= start && earlier.start < end;
}

/** The name of the client behind a process; ANONYMOUS_PROCESS_NAME if the history names none. */
function clientNameOf(columns: Columns, process: number): string {
  const further = columns.furtherProcesses;
  if (further?.of[process - further.from] === process) return ANONYMOUS_PROCESS_NAME;
  return processNameOf(columns, process) ?? `process ${process}`;
}
