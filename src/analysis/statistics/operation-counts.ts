import { formatPercent } from '../../lib/text.ts';
import { escapeToOneLine } from '../../lib/one-line.ts';
import { SECOND } from '../../lib/duration.ts';

/** A group of errors with the same outcome and the same message, ignoring numbers. */
export interface ErrorGroupTally {
  readonly outcome: 'failed' | 'unanswered';
  readonly kind: string;
  readonly count: number;
  /** The longest time that a client waited for one of these operations. */
  readonly maxNs: number;
  /** The failed operations that took `SLOW_ERROR_THRESHOLD_NS` or longer; absent if there are none. */
  readonly slowCount?: number;
}

/** An error that takes this long hides a stall from the latencies of the successful operations. */
export const SLOW_ERROR_THRESHOLD_NS: number = SECOND;

/** The outcomes of a set of operations: `started = succeeded + failed + unanswered`. */
export interface OperationCounts {
  /** In an open loop an operation starts when it is due, even if no client is free to send it. */
  readonly started: number;
  readonly succeeded: number;
  /** The operations that ended in an error response or a connection error before the timeout. */
  readonly failed: number;
  /** The operations that timed out, or were scheduled and never sent. */
  readonly unanswered: number;
  /** The errors by kind, most frequent first. */
  readonly errorKinds: readonly ErrorGroupTally[];
}

/** The share of the operations that did not succeed, from 0 to 1. */
export function errorRateOf({ started, succeeded }: OperationCounts): number {
  return started === 0 ? 0 : (started - succeeded) / started;
}

/** Formats counts as `400 started, 390 succeeded, 8 failed, 2 unanswered (error rate 2.5 %)`. */
export function describeCounts(counts: OperationCounts): string {
  const { started, succeeded, failed, unanswered } = counts;
  const rate = formatPercent(errorRateOf(counts));
  return `${started} started, ${succeeded} succeeded, ${failed} failed, ${unanswered} unanswered (error rate ${rate})`;
}

const LISTED_ERROR_KINDS_MAX = 3;
const SOCKET_ERRORS: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'a node refused the connection',
  ECONNRESET: 'a node reset the connection',
};

/**
 * Describes the errors of one kind, and rewords those of sockets.
 *
 * @param hasRestart - whether a fault of the run restarted a node, which explains such errors
 */
export function describeErrorCount(
  { count, kind }: OperationCounts['errorKinds'][number],
  hasRestart = false,
): string {
  const [, code = ''] = /^(?:connect|read|write) (E[A-Z]+)\b/.exec(kind) ?? [];
  const sentence = SOCKET_ERRORS[code];
  if (sentence === undefined) return `${count} × ${kind}`;
  return `${count} × ${sentence} (${code})${hasRestart ? ', as expected when a fault stops it' : ''}`;
}

/** The counts and the most frequent kinds of error in one line; undefined without errors. */
export function formatErrorSummary(counts: OperationCounts | null | undefined): string | undefined {
  if (!counts || counts.errorKinds.length === 0) return undefined;
  const kinds = counts.errorKinds.map((one) => describeErrorCount(one));
  const more = kinds.length > LISTED_ERROR_KINDS_MAX ? ['…'] : [];
  return `${describeCounts(counts)}: ${[...kinds.slice(0, LISTED_ERROR_KINDS_MAX), ...more].join('; ')}`;
}

/** The error kind of open-loop operations that were scheduled while every client was busy. */
export const NEVER_SENT_ERROR_KIND = 'never sent: all connections were busy';

/** A client's timer starts earlier and may fire early, so a timeout can appear slightly shorter. */
const TIMEOUT_DETECTION_RATIO = 0.95;
/** Further kinds are counted as `other`, because a store may make every error message unique. */
const ERROR_KINDS_MAX = 20;
const ERROR_KIND_LENGTH_MAX = 120;
/** Matches every number. Captures an HTTP status, and a leading SQLSTATE or MySQL error code. */
const NUMBER_OR_STATUS_REGEX = /(^(?:\d{4}|[\dA-Z]{5})(?= )|(?<![\w.:-])[1-5]\d\d(?![\w.]))|\d+/g;

export function sumCounts(all: readonly OperationCounts[]): OperationCounts {
  const sum = new OperationCounter(Infinity);
  for (const counts of all) sum.add(counts);
  return sum.counts();
}

/** Counts operations by outcome, and errors by kind, in constant memory. */
export class OperationCounter {
  readonly #timeoutNs: number;
  readonly #kinds = new Map<string, ErrorGroupTally>();
  #succeeded = 0;

  constructor(timeoutNs: number) {
    this.#timeoutNs = timeoutNs;
  }

  recordSuccess(): void {
    this.#succeeded += 1;
  }

  /**
   * Counts an operation as unanswered if its timeout passed, otherwise as failed. The completion type
   * cannot decide this: a read that times out is `fail`, and a write that gets a 500 is `info`.
   *
   * @param waitedNs - since the operation was sent
   */
  recordError(message: string, waitedNs: number): void {
    const isTimeout = this.#hasTimedOut(waitedNs);
    const kind = isTimeout ? 'timeout' : escapeToOneLine(message.slice(0, ERROR_KIND_LENGTH_MAX));
    const outcome = isTimeout ? 'unanswered' : 'failed';
    const slowCount = !isTimeout && waitedNs >= SLOW_ERROR_THRESHOLD_NS ? 1 : 0;
    this.addErrorKind({ outcome, kind, count: 1, maxNs: Math.round(waitedNs), slowCount });
  }

  /** Whether `recordError` lists this error as `timeout`. A client may have a shorter timer of its own. */
  isListedAsTimeout(message: string, waitedNs: number): boolean {
    return message === 'timeout' || this.#hasTimedOut(waitedNs);
  }

  #hasTimedOut(waitedNs: number): boolean {
    return waitedNs >= TIMEOUT_DETECTION_RATIO * this.#timeoutNs;
  }

  addErrorKind(errors: ErrorGroupTally): void {
    const { outcome, count, maxNs } = errors;
    const pattern = errors.kind.replace(
      NUMBER_OR_STATUS_REGEX,
      (_, status?: string) => status ?? '#',
    );
    // Unanswered operations are exempt from the limit: Gong itself names their few kinds.
    const fits =
      outcome === 'unanswered' ||
      this.#kinds.size < ERROR_KINDS_MAX ||
      this.#kinds.has(`${outcome} ${pattern}`);
    const group = fits ? pattern : 'other';
    const known = this.#kinds.get(`${outcome} ${group}`);
    const slowCount = (known?.slowCount ?? 0) + (errors.slowCount ?? 0);
    this.#kinds.set(`${outcome} ${group}`, {
      outcome,
      // The kind keeps its numbers as long as all its messages are identical.
      kind: fits && (known?.kind ?? errors.kind) === errors.kind ? errors.kind : group,
      count: (known?.count ?? 0) + count,
      maxNs: Math.max(known?.maxNs ?? 0, maxNs),
      ...(slowCount > 0 && { slowCount }),
    });
  }

  add({ succeeded, errorKinds }: Pick<OperationCounts, 'succeeded' | 'errorKinds'>): void {
    this.#succeeded += succeeded;
    for (const errors of errorKinds) this.addErrorKind(errors);
  }

  counts(): OperationCounts {
    const errorKinds = [...this.#kinds.values()].toSorted((a, b) => b.count - a.count);
    const total = (outcome: ErrorGroupTally['outcome']): number =>
      errorKinds.reduce((sum, one) => sum + (one.outcome === outcome ? one.count : 0), 0);
    const [succeeded, failed, unanswered] = [this.#succeeded, total('failed'), total('unanswered')];
    return { started: succeeded + failed + unanswered, succeeded, failed, unanswered, errorKinds };
  }
}

export const OPERATION_COUNT_COLUMNS = ['started', 'succeeded', 'failed', 'unanswered'] as const;
