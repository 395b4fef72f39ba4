import { cellInitialStates, type TransactionKeyAccess } from '../initial-state/cells.ts';
import type { Json, Operation } from '../history/history.ts';
import { canonicalJson, isArray, asArrayOrEmpty, sameJson } from '../history/json.ts';
import { describeCells, readCell, writeCell } from './cells.ts';
import { REJECTED, type Model } from './model.ts';
import {
  buildModelValidation,
  isFailedCondition,
  formatKeySuffix,
  formatTruncatedValue,
  showState,
} from './register.ts';
import { describeCall } from './describe.ts';
import { unappliedOpExample, exampleOperation } from './example-operation.ts';

const TXN_STEP_KINDS = ['if', 'read', 'write', 'delete'] as const;

export interface TxnStep {
  readonly kind: (typeof TXN_STEP_KINDS)[number];
  readonly key: Json;
  readonly value: Json;
}

/**
 * A key-value store with conditional transactions. `txn` takes `["if", key, value]` comparisons,
 * followed by `["read", key, null]`, `["write", key, value]` and `["delete", key, null]`. Keys
 * start absent (null), which can be compared but not written. If all comparisons hold, the other
 * steps run in order and the completion fills in the reads. Otherwise nothing happens and the
 * completion has `applied: false`.
 *
 * The state is a list of [key, value], sorted by key.
 */
export const txnKv: Model = {
  ...buildModelValidation('txn-kv', { txn: validateTransaction }),
  about: 'a key-value store with conditional multi-key transactions',
  words: [
    exampleOperation(
      'txn',
      [
        ['if', 'x', 3],
        ['read', 'y', null],
        ['write', 'x', 4],
        ['delete', 'z', null],
      ],
      [
        ['if', 'x', 3],
        ['read', 'y', 1],
        ['write', 'x', 4],
        ['delete', 'z', null],
      ],
      'comparisons come first; the other steps run only if all comparisons hold',
    ),
    unappliedOpExample('txn', [['if', 'x', 3]], 'a comparison failed, so nothing was changed'),
  ],
  initial: [],
  begins: cellInitialStates(extractKeyAccesses, true),
  step(state, operation) {
    const parts = parseSteps(operation);
    let cells = asArrayOrEmpty(state);
    const holds = parts.every((part) => part.kind !== 'if' || stepMatchesCell(cells, part));
    if (isFailedCondition(operation)) return holds ? REJECTED : state;
    if (!holds) return REJECTED;
    for (const part of parts) {
      const isWrong =
        part.kind === 'read' && operation.outcome === 'ok' && !stepMatchesCell(cells, part);
      if (isWrong) return REJECTED;
      cells = applyStep(cells, part);
    }
    return cells;
  },
  isReadOnly: (operation) =>
    isFailedCondition(operation) || !parseSteps(operation).some(isMutation),
  effectKey(operation) {
    const isKnown = operation.outcome === 'ok';
    const parts = parseSteps(operation).filter(({ kind }) =>
      isFailedCondition(operation) ? kind === 'if' : kind !== 'read' || isKnown,
    );
    const text = canonicalJson(parts.map(({ kind, key, value }) => [kind, key, value]));
    return isFailedCondition(operation) ? `not ${text}` : text;
  },
  describe(operation) {
    if (operation.outcome === 'info') return describeCall(operation);
    const found = isFailedCondition(operation) ? ' (comparison failed)' : '';
    const value = isFailedCondition(operation) ? operation.input : operation.output;
    return `txn${formatKeySuffix(operation)} ${formatTruncatedValue(value)}${found}`;
  },
  describeState: describeCells,
  explainRejection(state, operation) {
    let cells = asArrayOrEmpty(state);
    for (const part of parseSteps(operation)) {
      if (part.kind === 'if' || part.kind === 'read') {
        if (stepMatchesCell(cells, part)) continue;
        if (isFailedCondition(operation)) return 'the model accepts the transaction';
        const did = part.kind === 'if' ? 'expects' : 'read';
        const found = showState(readCell(cells, part.key));
        return `the transaction ${did} ${formatTruncatedValue(part.value)} for ${formatTruncatedValue(part.key)}, but that key is ${found}`;
      }
      cells = applyStep(cells, part);
    }
    return isFailedCondition(operation)
      ? 'the transaction reported a failed comparison, but all its comparisons hold in this state'
      : 'the model accepts the transaction';
  },
};

function validateTransaction(operation: Operation): string | undefined {
  const { input, output, outcome } = operation;
  const requested = parseStepList(input);
  if (requested === undefined) {
    return `txn has value ${formatTruncatedValue(input)}, expected a list of ["${TXN_STEP_KINDS.join('" or "')}", key, value]`;
  }
  const firstChange = requested.findIndex(({ kind }) => kind !== 'if');
  if (firstChange >= 0 && requested.slice(firstChange).some(({ kind }) => kind === 'if')) {
    return 'txn has a comparison after another step; comparisons must come first';
  }
  if (requested.some(({ kind, value }) => kind === 'write' && value === null)) {
    return 'txn must not write null, which means absent';
  }
  if (outcome === 'info') return undefined;
  if (isFailedCondition(operation)) {
    return firstChange === 0 || requested.length === 0
      ? 'txn has applied: false, but contains no comparison that could have failed'
      : undefined;
  }
  const done = parseStepList(output);
  const isSame = ({ kind, key, value }: TxnStep, i: number): boolean => {
    const other = done?.[i];
    if (other === undefined || other.kind !== kind) return false;
    return sameJson(other.key, key) && (kind === 'read' || sameJson(other.value, value));
  };
  return done?.length === requested.length && requested.every(isSame)
    ? undefined
    : `txn ${formatTruncatedValue(input)} completed as ${formatTruncatedValue(output)}, which has different steps`;
}

/** Returns a transaction's steps. Its reads have values only if it was applied. */
export function parseSteps({ input, output, outcome, applied }: Operation): readonly TxnStep[] {
  return parseStepList(outcome === 'ok' && applied ? output : input) ?? [];
}

function parseStepList(value: Json): readonly TxnStep[] | undefined {
  if (!isArray(value)) return undefined;
  const parts: TxnStep[] = [];
  for (const each of value) {
    if (!isArray(each) || each.length !== 3) return undefined;
    const [word, key, its] = each;
    const kind = TXN_STEP_KINDS.find((known) => known === word);
    if (kind === undefined || key === undefined || its === undefined) return undefined;
    parts.push({ kind, key, value: kind === 'delete' ? null : its });
  }
  return parts;
}

function extractKeyAccesses(operation: Operation): readonly TransactionKeyAccess[] {
  const { invoke, return: end, outcome } = operation;
  return parseSteps(operation).flatMap(({ kind, key, value }): readonly TransactionKeyAccess[] => {
    const common = { cell: key, invoke, return: end };
    if (isFailedCondition(operation)) return kind === 'if' ? [{ ...common, isOther: true }] : [];
    if (kind === 'write' || kind === 'delete') return [{ ...common, produces: value }];
    return kind === 'read' && outcome === 'info' ? [] : [{ ...common, wants: [value] }];
  });
}

function isMutation({ kind }: TxnStep): boolean {
  return kind === 'write' || kind === 'delete';
}

function applyStep(cells: readonly Json[], part: TxnStep): readonly Json[] {
  return isMutation(part) ? writeCell(cells, part.key, part.value) : cells;
}

function stepMatchesCell(cells: readonly Json[], { key, value }: TxnStep): boolean {
  return sameJson(readCell(cells, key), value);
}
