import { cellBeginnings, type CellDemand } from '../initial-state/cells.ts';
import type { Json, Operation } from '../history/history.ts';
import { canonicalJson, isArray, sameJson } from '../history/json.ts';
import { cellsOf, describeCells, readCell, writeCell } from './cells.ts';
import { REJECTED, type Model } from './model.ts';
import { isObservation, ofKey, show, showState, unknownFunction } from './register.ts';
import { describeCall } from './wording.ts';
import { refused, word } from './words.ts';

const KINDS = ['if', 'read', 'write', 'delete'] as const;
type Kind = (typeof KINDS)[number];

/** One step of a transaction. */
export interface Part {
  readonly kind: Kind;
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
  name: 'txn-kv',
  about: 'a key-value store with conditional multi-key transactions',
  functions: ['txn'],
  words: [
    word(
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
      'comparisons first; the other steps run if all of them hold',
    ),
    refused('txn', [['if', 'x', 3]], 'a comparison failed, so nothing was changed'),
  ],
  initial: [],
  begins: cellBeginnings(demandsOf, true),
  malformed,
  step(state, operation) {
    const parts = partsOf(operation);
    const holds = parts.every((part) => part.kind !== 'if' || fits(cellsOf(state), part));
    if (isObservation(operation)) return holds ? REJECTED : state;
    if (!holds) return REJECTED;
    let cells = cellsOf(state);
    for (const part of parts) {
      const isWrong = part.kind === 'read' && operation.outcome === 'ok' && !fits(cells, part);
      if (isWrong) return REJECTED;
      cells = after(cells, part);
    }
    return cells;
  },
  isReadOnly: (operation) => isObservation(operation) || !partsOf(operation).some(changes),
  effectKey(operation) {
    const isKnown = operation.outcome === 'ok';
    const parts = partsOf(operation).filter(({ kind }) =>
      isObservation(operation) ? kind === 'if' : kind !== 'read' || isKnown,
    );
    const text = canonicalJson(parts.map(({ kind, key, value }) => [kind, key, value]));
    return isObservation(operation) ? `not ${text}` : text;
  },
  describe(operation) {
    if (operation.outcome === 'info') return describeCall(operation);
    const found = isObservation(operation) ? ' (comparison failed)' : '';
    const value = isObservation(operation) ? operation.input : operation.output;
    return `txn${ofKey(operation)} ${show(value)}${found}`;
  },
  describeState: describeCells,
  explainRejection(state, operation) {
    let cells = cellsOf(state);
    for (const part of partsOf(operation)) {
      if (part.kind === 'if' || part.kind === 'read') {
        if (fits(cells, part)) continue;
        if (isObservation(operation)) return 'the model accepts it';
        const did = part.kind === 'if' ? 'expects' : 'read';
        const found = showState(readCell(cells, part.key));
        return `it ${did} ${show(part.value)} for ${show(part.key)}, but the state is ${found}`;
      }
      cells = after(cells, part);
    }
    return isObservation(operation)
      ? 'it reported a failed comparison, but all of them hold in this state'
      : 'the model accepts it';
  },
};

function malformed(operation: Operation): string | undefined {
  if (operation.f !== 'txn') return unknownFunction('txn-kv', ['txn'], operation);
  const { input, output, outcome } = operation;
  const asked = parse(input);
  if (asked === undefined) {
    return `txn has value ${show(input)}, expected a list of ["${KINDS.join('" or "')}", key, value]`;
  }
  const firstChange = asked.findIndex(({ kind }) => kind !== 'if');
  if (firstChange >= 0 && asked.slice(firstChange).some(({ kind }) => kind === 'if')) {
    return 'txn has a comparison after another step; comparisons must come first';
  }
  if (asked.some(({ kind, value }) => kind === 'write' && value === null)) {
    return 'txn writes null, which means absent';
  }
  if (outcome === 'info') return undefined;
  if (isObservation(operation)) {
    return firstChange === 0 || asked.length === 0
      ? 'txn has applied: false, but no comparison'
      : undefined;
  }
  const done = parse(output);
  const isSame = ({ kind, key, value }: Part, i: number): boolean => {
    const other = done?.[i];
    if (other === undefined || other.kind !== kind) return false;
    return sameJson(other.key, key) && (kind === 'read' || sameJson(other.value, value));
  };
  return done?.length === asked.length && asked.every(isSame)
    ? undefined
    : `txn ${show(input)} completed as ${show(output)}, which has different steps`;
}

/** Returns a transaction's steps. Its reads have values only if it was applied. */
export function partsOf({ input, output, outcome, applied }: Operation): readonly Part[] {
  return parse(outcome === 'ok' && applied ? output : input) ?? [];
}

function parse(value: Json): readonly Part[] | undefined {
  if (!isArray(value)) return undefined;
  const parts: Part[] = [];
  for (const each of value) {
    if (!isArray(each) || each.length !== 3) return undefined;
    const [word, key, its] = each;
    const kind = KINDS.find((known) => known === word);
    if (kind === undefined || key === undefined || its === undefined) return undefined;
    parts.push({ kind, key, value: kind === 'delete' ? null : its });
  }
  return parts;
}

function demandsOf(operation: Operation): readonly CellDemand[] {
  const { invoke, return: end, outcome } = operation;
  return partsOf(operation).flatMap(({ kind, key, value }): readonly CellDemand[] => {
    const common = { cell: key, invoke, return: end };
    if (isObservation(operation)) return kind === 'if' ? [{ ...common, isOther: true }] : [];
    if (kind === 'write' || kind === 'delete') return [{ ...common, produces: value }];
    return kind === 'read' && outcome === 'info' ? [] : [{ ...common, wants: [value] }];
  });
}

function changes({ kind }: Part): boolean {
  return kind === 'write' || kind === 'delete';
}

function after(cells: readonly Json[], part: Part): readonly Json[] {
  return changes(part) ? writeCell(cells, part.key, part.value) : cells;
}

function fits(cells: readonly Json[], { key, value }: Part): boolean {
  return sameJson(readCell(cells, key), value);
}
