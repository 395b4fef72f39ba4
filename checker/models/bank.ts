import { toSequentialSetupSteps, type Beginnings } from '../initial-state/setup.ts';
import type { Json, Operation } from '../history/history.ts';
import {
  canonicalJson,
  asObjectOrEmpty,
  isArray,
  asArrayOrEmpty,
  sameJson,
} from '../history/json.ts';
import { describeCells, readCell, writeCell } from './cells.ts';
import { REJECTED, type Model } from './model.ts';
import {
  buildModelValidation,
  rejectUnappliedOperation,
  formatKeySuffix,
  truncateText,
  formatTruncatedValue,
} from './register.ts';
import { describeCall } from './describe.ts';
import { exampleOperation } from './example-operation.ts';

const EXAMPLE_TRANSFER = { from: 'a', to: 'b', amount: 5 };

interface Transfer {
  readonly from: string;
  readonly to: string;
  readonly amount: number;
}

/** The initial state of a bank is given as its balances or as their total. */
const begins: Beginnings = {
  at: (state) =>
    parseBankRead(state) === undefined
      ? 'expected the balance of each account, such as {"a":40,"b":60}, or their sum'
      : toSequentialSetupSteps([{ f: 'read', input: null, output: state }]),
  // The model already allows any initial balances.
  any: () => [[]],
  likely: () => [],
};

/**
 * Bank accounts: `transfer` {from, to, amount}; `read` → all balances, as an object or a list of
 * [account, balance], or only their total. The set of accounts is fixed, and a transfer that would
 * overdraw an account does not take effect. The account names 0 and "0" are equal.
 *
 * The first full read in a linearization determines the initial balances. Until then the state is
 * {total, moved}, where `moved` lists [account, [net change, lowest change so far]]. Afterwards it
 * is {holds}, a list of [account, balance].
 */
export const bank: Model = bankModel('bank', 0);

/** Like `bank`, but balances may be negative. */
export const overdraftBank: Model = bankModel('overdraft-bank', -Infinity);

/** @param least - the minimum balance */
function bankModel(name: string, least: number): Model {
  const step = (state: Json, operation: Operation): Json | typeof REJECTED => {
    if (operation.f === 'read') {
      return operation.outcome === 'info' ? state : stateAfterRead(state, operation.output, least);
    }
    const transfer = parseTransfer(operation.input);
    return transfer === undefined ? REJECTED : stateAfterTransfer(state, transfer, least);
  };
  return {
    ...buildModelValidation(name, { transfer: validateTransfer, read: validateRead }),
    about: `bank accounts with transfers${least === 0 ? '' : ' and overdrafts'}`,
    words: [
      exampleOperation('transfer', EXAMPLE_TRANSFER, EXAMPLE_TRANSFER, ''),
      exampleOperation(
        'read',
        null,
        { a: 40, b: 60 },
        'returns all balances, also as [["a", 40], ["b", 60]], or only their sum',
      ),
    ],
    structure: 'bank',
    initial: { total: null, moved: [] },
    begins,
    step,
    // A completed read is not read-only, because the first one fixes the balances.
    isReadOnly: ({ f, outcome }) => f === 'read' && outcome === 'info',
    effectKey({ f, input, output, outcome }) {
      if (f === 'transfer') return `transfer ${canonicalJson({ ...parseTransfer(input) })}`;
      return outcome === 'info' ? 'read' : `read ${canonicalJson(parseBankRead(output) ?? null)}`;
    },
    commutes(a, b) {
      if (a.f !== b.f) return false;
      const [one, other] = [parseTransfer(a.input), parseTransfer(b.input)];
      // Reads always commute. Transfers commute unless one funds the other's source account.
      return one?.to === undefined || (one.to !== other?.from && other?.to !== one.from);
    },
    describe: describeOperation,
    describeState(state) {
      const { holds, total: sum = null } = asObjectOrEmpty(state);
      if (holds !== undefined) return describeCells(holds);
      return sum === null ? 'unknown balances' : `a total of ${formatTruncatedValue(sum)}`;
    },
    explainRejection: (state, operation) => explainRejection(state, operation, least),
  };
}

/** Formats an operation, as in `transfer of k1 5 from a to b`. */
function describeOperation(operation: Operation): string {
  if (operation.f === 'read')
    return describeCall(operation, formatTruncatedValue(operation.output));
  const transfer = parseTransfer(operation.input);
  if (transfer === undefined) return describeCall(operation);
  const { from, to, amount } = transfer;
  const unknown = operation.outcome === 'info' ? ' (outcome unknown)' : '';
  return `transfer${formatKeySuffix(operation)} ${amount} from ${truncateText(from)} to ${truncateText(to)}${unknown}`;
}

function validateTransfer(operation: Operation): string | undefined {
  if (parseTransfer(operation.input) !== undefined) return rejectUnappliedOperation(operation);
  return `transfer has value ${formatTruncatedValue(operation.input)}, expected {from, to, amount} with a non-negative integer amount`;
}

function validateRead(operation: Operation): string | undefined {
  const { output, outcome } = operation;
  return outcome === 'info' || parseBankRead(output) !== undefined
    ? rejectUnappliedOperation(operation)
    : `read returned ${formatTruncatedValue(output)}, expected the integer balance of each account, or their sum`;
}

function parseTransfer(input: Json): Transfer | undefined {
  const { from, to, amount } = asObjectOrEmpty(input);
  if (from === undefined || to === undefined || from === null || to === null) return undefined;
  if (typeof amount !== 'number' || !Number.isSafeInteger(amount) || amount < 0) return undefined;
  return { from: accountNameToString(from), to: accountNameToString(to), amount };
}

function accountNameToString(name: Json): string {
  return typeof name === 'string' ? name : canonicalJson(name);
}

/** Parses a read result as balances sorted by account; undefined if it has another form. */
function parseBalances(observed: Json): readonly Json[] | undefined {
  if (observed === null || typeof observed !== 'object') return undefined;
  const pairs: readonly Json[] = isArray(observed) ? observed : Object.entries(observed);
  let cells: readonly Json[] = [];
  for (const pair of pairs) {
    const [name, balance] = asArrayOrEmpty(pair);
    if (name === undefined || !Number.isSafeInteger(balance)) return undefined;
    cells = writeCell(cells, accountNameToString(name), balance ?? null);
  }
  return cells.length === pairs.length ? cells : undefined;
}

/** Parses a read result as balances or as their total; undefined if it is neither. */
export function parseBankRead(output: Json): readonly Json[] | number | undefined {
  return Number.isSafeInteger(output) ? Number(output) : parseBalances(output);
}

export function sumBalances(balances: readonly Json[] | number): number {
  if (typeof balances === 'number') return balances;
  return balances.reduce<number>((sum, each) => sum + Number(asArrayOrEmpty(each)[1]), 0);
}

function stateAfterTransfer(
  state: Json,
  { from, to, amount }: Transfer,
  least: number,
): Json | typeof REJECTED {
  const { holds, moved, total = null } = asObjectOrEmpty(state);
  if (holds !== undefined) {
    const balances = asArrayOrEmpty(holds);
    const source = readCell(balances, from);
    if (source === null || readCell(balances, to) === null) return REJECTED;
    if (Number(source) - amount < least) return REJECTED;
    const left = writeCell(balances, from, Number(source) - amount);
    return { holds: writeCell(left, to, Number(readCell(left, to)) + amount) };
  }
  const change = (cells: readonly Json[], account: string, by: number): readonly Json[] => {
    const [sum = 0, lowest = 0] = asArrayOrEmpty(readCell(cells, account)).map(Number);
    return writeCell(cells, account, [sum + by, Math.min(lowest, sum + by)]);
  };
  return { total, moved: change(change(asArrayOrEmpty(moved), from, -amount), to, amount) };
}

function stateAfterRead(state: Json, output: Json, least: number): Json | typeof REJECTED {
  const { holds, moved = [], total = null } = asObjectOrEmpty(state);
  const observed = parseBankRead(output) ?? [];
  const sum = sumBalances(observed);
  const expected = holds === undefined ? total : sumBalances(asArrayOrEmpty(holds));
  if (expected !== null && expected !== sum) return REJECTED;
  if (typeof observed === 'number') return holds === undefined ? { total: sum, moved } : state;
  if (holds !== undefined) return sameJson(holds, observed) ? state : REJECTED;
  if (observed.some((each) => Number(asArrayOrEmpty(each)[1]) < least)) return REJECTED;
  const fits = asArrayOrEmpty(moved).every((each) => {
    const [account = null, changes] = asArrayOrEmpty(each);
    const [change = 0, lowest = 0] = asArrayOrEmpty(changes).map(Number);
    const balance = readCell(observed, account);
    return balance !== null && Number(balance) - change + Math.min(0, lowest) >= least;
  });
  return fits ? { holds: observed } : REJECTED;
}

function explainRejection(
  state: Json,
  { f, input, output, outcome }: Operation,
  least: number,
): string {
  const { holds, total = null } = asObjectOrEmpty(state);
  if (f === 'transfer') {
    const { from = '', to = '' } = parseTransfer(input) ?? {};
    const held = readCell(asArrayOrEmpty(holds), from);
    const isThere = held !== null && readCell(asArrayOrEmpty(holds), to) !== null;
    return isThere
      ? `account ${formatTruncatedValue(from)} held only ${formatTruncatedValue(held)}`
      : 'an account of the transfer does not exist';
  }
  if (outcome === 'info') return 'the result of the operation is unknown';
  const observed = parseBankRead(output) ?? [];
  const sum = sumBalances(observed);
  const expected = holds === undefined ? total : sumBalances(asArrayOrEmpty(holds));
  if (expected !== null && expected !== sum) {
    return `the operation read a total of ${sum}, but the accounts hold ${formatTruncatedValue(expected)}`;
  }
  const isNegative =
    typeof observed !== 'number' &&
    observed.some((each) => Number(asArrayOrEmpty(each)[1]) < least);
  if (isNegative) return 'the operation read a negative balance';
  return holds === undefined
    ? 'the balances read imply an earlier overdraft, or omit an account of an earlier transfer'
    : `the operation returned ${formatTruncatedValue(output)}, but the accounts held ${describeCells(holds)}`;
}
