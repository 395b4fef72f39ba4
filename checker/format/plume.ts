// The text format of the checkers Plume and PolySI: one `r(KEY,VALUE,SESSION,TRANSACTION)` or `w(…)`
// per line. Every key starts with the value 0, and the transaction -1 holds all aborted operations.
import type { Json } from '../history/history.ts';
import { EntryError, formatValue, type ParsedFileRecord, type Position } from './entries.ts';
import type { EntryInterpreter, ParsedEventCallback } from './interpreter.ts';
import type { HistoryValueShape } from './shape.ts';
import { FieldLedger } from './fields/ledger.ts';

const FIELD = String.raw`\s*(-?\d+)\s*`;
const LINE_PATTERN = new RegExp(String.raw`^\s*([rw])\(${FIELD},${FIELD},${FIELD},${FIELD}\)\s*$`);
const INITIAL_VALUE = 0;
const ABORTED_TRANSACTION = -1;

/** An integer that a number cannot hold exactly is a string. */
type Integer = number | string;
type PlumeLine = readonly [
  verb: 'r' | 'w',
  key: Integer,
  value: Integer,
  session: Integer,
  transaction: Integer,
];

/** Parses one line. Returns undefined if it is blank. @throws EntryError */
export function parsePlumeLine(line: string): PlumeLine | undefined {
  const match = LINE_PATTERN.exec(line);
  if (match === null) {
    if (line.trim() === '') return undefined;
    const expected = 'r(KEY,VALUE,SESSION,TRANSACTION) or w(…) with four integers';
    throw new EntryError(`${formatValue(line)} is not an operation, expected ${expected}`, 0);
  }
  const field = (group: number): Integer => parseInteger(match[group] as string);
  return [match[1] === 'r' ? 'r' : 'w', field(2), field(3), field(4), field(5)];
}

function parseInteger(text: string): Integer {
  // The sum turns -0 into 0.
  const number = Number(text) + 0;
  return Number.isSafeInteger(number) ? number : String(BigInt(text));
}

interface Transaction {
  readonly type: 'ok' | 'fail';
  readonly process: number;
  /** The position of the first operation. */
  readonly location: Position;
  readonly steps: Json[];
  /** Whether the transaction only states that keys start with 0, as many of these files do. */
  readonly isSetup: boolean;
}

/**
 * Groups the lines into transactions, whose lines may interleave. The transactions of a session ran
 * in the order of their first lines. The file has no order between sessions.
 */
export class PlumeInterpreter implements EntryInterpreter {
  readonly shape: HistoryValueShape = {
    isIndependent: false,
    isTransactional: true,
    hasCompletionsOnly: true,
  };
  readonly hasTimes = false;
  readonly ledger: FieldLedger = new FieldLedger();
  readonly processNames: Map<number, string> = new Map();
  readonly #processes = new Map<Integer, number>();
  readonly #transactions: Transaction[] = [];
  /** The committed transactions, by session and number. */
  readonly #committed = new Map<Integer, Map<Integer, Transaction>>();
  #hasInitialReads = false;

  get remarks(): readonly string[] {
    return this.#hasInitialReads
      ? ['0 is the initial value of every key, and is shown as nil']
      : [];
  }

  take({ value: parsed, line, column }: ParsedFileRecord): string | undefined {
    const [verb, key, value, session, number] = parsed as PlumeLine;
    const isInitial = value === INITIAL_VALUE;
    const isSetup = verb === 'w' && isInitial;
    const start = (type: Transaction['type']): Transaction => {
      const process = this.#processOf(session);
      const transaction = { type, process, location: { line, column }, steps: [], isSetup };
      this.#transactions.push(transaction);
      return transaction;
    };
    if (number === ABORTED_TRANSACTION) {
      // Only aborted writes matter, and a read of 0 never needs one.
      if (verb === 'w' && !isInitial) start('fail').steps.push([verb, key, value]);
      return undefined;
    }
    const ofSession = this.#committed.get(session) ?? new Map<Integer, Transaction>();
    const known = ofSession.get(number);
    const isLateSetup = known === undefined && isSetup && ofSession.size > 0;
    if (isLateSetup || (known !== undefined && known.isSetup !== isSetup)) {
      return (
        `transaction ${number} writes 0, which is the initial value of every key; only the first ` +
        'transaction of a session may write 0, and only if it has no other operation'
      );
    }
    const transaction = known ?? start('ok');
    if (known === undefined) this.#committed.set(session, ofSession.set(number, transaction));
    this.#hasInitialReads ||= verb === 'r' && isInitial;
    transaction.steps.push([verb, key, isInitial ? null : value]);
    return undefined;
  }

  end(emit: ParsedEventCallback): void {
    for (const { type, process, location, steps, isSetup } of this.#transactions) {
      if (isSetup) continue;
      const event = { process, f: 'txn', value: steps, time: undefined };
      emit({ ...event, type: 'invoke' }, location);
      emit({ ...event, type }, location);
    }
  }

  #processOf(session: Integer): number {
    const process = this.#processes.get(session) ?? this.#processes.size;
    this.#processes.set(session, process);
    this.processNames.set(process, String(session));
    return process;
  }
}
