import type {
  HistoryEvent,
  IsolationLevel,
  IsolationResult,
  Json,
} from '../../../../checker/index.ts';
import { AnomalyCounter } from './evidence.ts';
import { type IsolationRequirement, resultFromAnomalies } from './verdict.ts';

type BalanceMicroOp = readonly [word: string, account: string, balance: Json];

/** The weakest levels that forbid each anomaly, the worst anomaly first. */
const LEVELS_BROKEN_BY_ANOMALY = {
  'unwritten-balance': ['read-uncommitted'],
  G1a: ['read-committed'],
  'wrong-total': ['snapshot-isolation', 'repeatable-read'],
  'lost-update': ['snapshot-isolation', 'repeatable-read'],
} as const satisfies Record<string, readonly IsolationLevel[]>;

const BALANCES_ONLY_CAVEAT =
  'only balances were checked; they can refute an isolation level, but proving one requires the list-append workload';

/** The uses of one balance value in one account. Several transactions may write the same value. */
interface BalanceWritersAndReaders {
  /** The number of transactions that wrote this balance and have not aborted. */
  writers: number;
  aborted?: HistoryEvent;
  reader?: HistoryEvent;
  /** The committed transfers that read this balance and overwrote it. */
  readonly replacers: HistoryEvent[];
}

/**
 * Checks the `bank` workload against levels below strict serializability. Balances repeat, so a
 * read often does not identify the transfer that it observed. These rules need no such dependency:
 *
 * - At every level, each balance that is read was written by some transaction.
 * - From read committed up, at least one of its writers did not abort.
 * - From snapshot isolation and repeatable read up, a read of all accounts finds the opening total
 *   or no accounts. (A transfer writes both accounts that it reads, so write skew cannot occur.)
 *   Also, a balance is overwritten no more often than written, and an account is opened only once.
 *
 * The condition of a committed transaction counts as a read. `StaleReadFinder` and `addLostWrites`
 * decide whether a read may find an old state, such as no accounts.
 */
export class BankIsolationChecker {
  readonly #counts = { completed: 0, crashed: 0, failed: 0 };
  readonly #pending = new Map<HistoryEvent['process'], HistoryEvent>();
  /** The opening total of each bank. */
  readonly #totals = new Map<string | undefined, number>();
  /** Keyed by `describeBalance`. */
  readonly #written = new Map<string, BalanceWritersAndReaders>();
  /** The committed transactions that found an account absent, keyed by `describeAccount`. */
  readonly #openers = new Map<string, HistoryEvent[]>();
  readonly #found = new AnomalyCounter(LEVELS_BROKEN_BY_ANOMALY);

  addEvent(event: HistoryEvent): void {
    if (event.process === 'nemesis') return;
    if (event.type === 'invoke') return this.#recordInvocation(event);
    const invoke = this.#pending.get(event.process);
    this.#pending.delete(event.process);
    if (invoke === undefined || event.type === 'info') return;
    this.#counts.crashed--;
    const isAborted = event.type === 'fail' || event.applied === false;
    this.#counts[isAborted ? 'failed' : 'completed']++;
    if (isAborted) return this.#recordAbort(invoke);
    this.#checkBalanceReads({ ...invoke, value: event.value });
    for (const part of selectBalanceSteps(invoke, 'if')) {
      if (part[2] !== null) this.#recordObservedBalance(invoke, part)?.replacers.push(invoke);
      else {
        const account = describeAccount(invoke, part);
        if (this.#openers.get(account)?.push(invoke) === undefined)
          this.#openers.set(account, [invoke]);
      }
    }
  }

  /** Returns the result. Call this once, after the last event. */
  finish(requirement: IsolationRequirement): IsolationResult {
    for (const [balance, { writers, reader, aborted, replacers }] of this.#written) {
      if (writers > 0 && replacers.length > writers) {
        const explanation = `${replacers.length} transfers each read ${balance} and overwrote it, but only ${writers} wrote that balance`;
        this.#found.record('lost-update', explanation, replacers);
      }
      if (writers > 0 || reader === undefined || aborted === undefined) continue;
      const explanation = `T1 read ${balance}, which only aborted transactions wrote, such as T2`;
      this.#found.record('G1a', explanation, [reader, aborted]);
    }
    for (const [account, openers] of this.#openers) {
      if (openers.length < 2) continue;
      const explanation = `${openers.length} transactions each found ${account} absent and opened it`;
      this.#found.record('lost-update', explanation, openers);
    }
    const anomalies = this.#found.list();
    const result = resultFromAnomalies({ ...this.#counts, anomalies }, requirement);
    return { ...result, caveat: BALANCES_ONLY_CAVEAT, valid: result.valid !== false };
  }

  #recordInvocation(invoke: HistoryEvent): void {
    this.#pending.set(invoke.process, invoke);
    this.#counts.crashed++;
    const writes = selectBalanceSteps(invoke, 'write');
    const isOpening = selectBalanceSteps(invoke, 'if').some(([, , balance]) => balance === null);
    if (isOpening) this.#totals.set(invoke.key, sumBalances(writes));
    for (const part of writes) {
      const balance = describeBalance(invoke, part);
      const written = this.#written.get(balance) ?? { writers: 0, replacers: [] };
      written.writers++;
      this.#written.set(balance, written);
    }
  }

  #recordAbort(invoke: HistoryEvent): void {
    for (const part of selectBalanceSteps(invoke, 'write')) {
      const written = this.#written.get(describeBalance(invoke, part));
      if (written !== undefined && --written.writers === 0) written.aborted = invoke;
    }
  }

  #checkBalanceReads(reader: HistoryEvent): void {
    const reads = selectBalanceSteps(reader, 'read');
    const open = reads.filter(([, , balance]) => balance !== null);
    if (open.length === 0) return;
    for (const part of open) this.#recordObservedBalance(reader, part);
    const total = this.#totals.get(reader.key);
    if (total === undefined || (sumBalances(open) === total && open.length === reads.length))
      return;
    const explanation =
      `T1 found ${sumBalances(open)} in ${open.length} accounts of bank ${reader.key}, ` +
      `which was opened with ${total} in ${reads.length} accounts`;
    this.#found.record('wrong-total', explanation, [reader]);
  }

  /** Records that a committed transaction found a balance. */
  #recordObservedBalance(
    reader: HistoryEvent,
    part: BalanceMicroOp,
  ): BalanceWritersAndReaders | undefined {
    const balance = describeBalance(reader, part);
    const written = this.#written.get(balance);
    if (written === undefined) {
      const explanation = `T1 read ${balance}, which no transaction had written`;
      this.#found.record('unwritten-balance', explanation, [reader]);
    } else written.reader ??= reader;
    return written;
  }
}

function selectBalanceSteps({ value }: HistoryEvent, stepType?: string): readonly BalanceMicroOp[] {
  const parts = Array.isArray(value) ? (value as readonly BalanceMicroOp[]) : [];
  return parts.filter((part) => stepType === undefined || part[0] === stepType);
}

function sumBalances(parts: readonly BalanceMicroOp[]): number {
  return parts.reduce((sum, [, , balance]) => sum + Number(balance), 0);
}

function describeAccount({ key }: HistoryEvent, [, account]: BalanceMicroOp): string {
  return `account ${account} of bank ${key}`;
}

function describeBalance(event: HistoryEvent, part: BalanceMicroOp): string {
  return `${JSON.stringify(part[2])} in ${describeAccount(event, part)}`;
}
