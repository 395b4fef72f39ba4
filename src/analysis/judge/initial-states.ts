import {
  beginParts,
  operationsOf,
  type Beginning,
  type BegunPart,
  type GroupedColumns,
  type Model,
  type Operation,
} from '../../../checker/linearizability.ts';
import { defined } from '../../lib/assert.ts';
import { usageError } from '../../lib/failure-message.ts';
import type { InitialState, InitialStates } from '../histories/read.ts';
import { MEMORY_BYTES_MAX } from './analysis-budget.ts';
import { InitialTxnKeyStates, formatKeys, makeUnusedKeysNote } from './cell-states.ts';
import { partitionByKey, getKeyTable, type KeyPartition } from './key-partition.ts';
import { makeUnsearchedResult, type VerifiedKeyVerdict } from './prove.ts';

/** The memory that one operation occupies in columnar storage. */
const BYTES_PER_OPERATION = 56;

/**
 * A history prefixed with synthetic operations that establish the initial states. An object whose
 * initial state is unknown has one version per candidate state.
 */
export interface HistoryWithSetupOperations {
  readonly grouped: GroupedColumns;
  readonly parts: readonly KeyPartition[];
  /** The number of objects. `parts` is longer if objects have several versions. */
  readonly objects: number;
  /** Returns all versions of an object, given its index in the grouped history. */
  versions(object: number): readonly KeyPartition[];
  readonly remarks: readonly string[];
  /** Selects the version whose verdict counts for each object, given one result per partition. */
  chooseResults(proved: readonly VerifiedKeyVerdict[]): readonly PartitionWithResult[];
}

export interface PartitionWithResult {
  readonly part: KeyPartition;
  readonly proved: VerifiedKeyVerdict;
}

/**
 * Prefixes each object's history with operations that bring a new object into its initial state. If
 * the initial state is unknown, the object gets one version per candidate state that could change
 * the verdict, and is linearizable if any version is.
 *
 * @param memoryBytesMax - additional versions may use up to half of this budget
 * @throws UserError GONG-E276 if the initial state is invalid for the model
 */
export function applyInitialStates(
  grouped: GroupedColumns,
  model: Model,
  states: InitialStates = {},
  memoryBytesMax: number = MEMORY_BYTES_MAX,
): HistoryWithSetupOperations {
  const objects = partitionByKey(grouped);
  if (states.all === undefined && (states.byKey?.size ?? 0) === 0) {
    const chooseResults = (proved: readonly VerifiedKeyVerdict[]): readonly PartitionWithResult[] =>
      objects.map((part, i) => ({ part, proved: defined(proved[i], 'a key has no verdict') }));
    const versions = (object: number): readonly KeyPartition[] => objects.slice(object, object + 1);
    return {
      grouped,
      parts: objects,
      objects: objects.length,
      versions,
      remarks: [],
      chooseResults,
    };
  }
  const versions: BegunPart[] = [];
  /** The end index of each object's versions in `versions`. */
  const ends: number[] = [];
  const tooMany = new Set<number>();
  const cells = new InitialTxnKeyStates(states);
  let rowsLeft = memoryBytesMax / 2 / BYTES_PER_OPERATION;
  for (const [part, { key, firstTime, operations: rows }] of objects.entries()) {
    const state = (key === undefined ? undefined : states.byKey?.get(key)) ?? states.all;
    const operations = (): readonly Operation[] => getKeyTable(grouped, part).operations();
    const ofCells = model.begins?.ofCells?.((cell) => {
      const its = cells.initialStateOfKey(cell, state) ?? { type: 'known', state: null };
      return its.type === 'known' ? its.state : undefined;
    }, operations());
    const all = ofCells === undefined ? listInitialStates(model, state, operations) : [ofCells];
    const copiedRows = ((all?.length ?? 1) - 1) * rows;
    const prefixes = copiedRows <= rowsLeft ? all : undefined;
    if (prefixes !== undefined) rowsLeft -= copiedRows;
    if (prefixes === undefined) tooMany.add(part);
    for (const prefix of prefixes ?? [[]]) {
      versions.push({ part, first: operationsOf(prefix, { key, invokeTime: firstTime }) });
    }
    ends.push(versions.length);
  }
  const initialized = beginParts(grouped, versions);
  const parts = partitionByKey(initialized);
  return {
    grouped: initialized,
    parts,
    objects: objects.length,
    versions: (object) => parts.slice(object === 0 ? 0 : ends[object - 1], ends[object]),
    remarks: [
      ...makeUnusedKeysNote(states, new Set([...objects.map(({ key }) => key), ...cells.used])),
      ...makeTooManyStatesNote(objects, tooMany),
    ],
    chooseResults: (proved) =>
      objects.map((_, object) => {
        const from = object === 0 ? 0 : (ends[object - 1] ?? 0);
        const all = parts.slice(from, ends[object]).map((part, i) => ({
          part,
          proved: defined(proved[from + i], 'a key partition has no verdict'),
        }));
        const best = all.reduce((a, b) => (verdictOutranks(b.proved, a.proved) ? b : a));
        if (!tooMany.has(object) || best.proved.verdict.valid !== false) return best;
        return { part: best.part, proved: makeUnsearchedResult(best.part, 'memory') };
      }),
  };
}

/** Whether the initial states are valid for the model. Model inference prefers such models. */
export function acceptsInitialStates(model: Model, { all, byKey }: InitialStates = {}): boolean {
  const states = [...(all === undefined ? [] : [all]), ...(byKey?.values() ?? [])];
  return states.every((state) => {
    // An unknown initial value may be negative, which a grow-only counter cannot represent.
    if (state.type === 'unknown') return model.name !== 'grow-counter';
    const prefix = model.begins?.at(state.state, () => []);
    return prefix !== undefined && typeof prefix !== 'string';
  });
}

/** Returns the candidate initial states, or undefined if there are too many to try. */
function listInitialStates(
  model: Model,
  state: InitialState | undefined,
  operations: () => readonly Operation[],
): readonly Beginning[] | undefined {
  if (state === undefined) return [[]];
  const { begins, name } = model;
  if (begins === undefined) {
    throw usageError({
      code: 'GONG-E276',
      what: `the model ${name} does not support --initial`,
      why: 'objects of this model have a fixed initial state',
      fix: 'omit --initial, or choose another model with --model',
    });
  }
  if (state.type === 'unknown') return begins.any(operations());
  const prefix = begins.at(state.state, operations);
  if (typeof prefix !== 'string') return [prefix];
  throw usageError({
    code: 'GONG-E276',
    what: `--initial ${JSON.stringify(state.state)} is not a valid state of the model ${name}`,
    why: prefix,
    fix: 'correct the value, or choose another model with --model',
  });
}

/**
 * Whether the first version's verdict takes precedence: valid over unknown over invalid. Among
 * invalid versions, the one that failed latest in the history is reported.
 */
function verdictOutranks(a: VerifiedKeyVerdict, b: VerifiedKeyVerdict): boolean {
  const rank = ({ verdict }: VerifiedKeyVerdict): number =>
    verdict.valid === true ? 2 : verdict.valid === 'unknown' ? 1 : 0;
  if (rank(a) !== rank(b)) return rank(a) > rank(b);
  if (a.verdict.valid !== false || b.verdict.valid !== false) return false;
  return a.verdict.stuck.operation.return > b.verdict.stuck.operation.return;
}

function makeTooManyStatesNote(
  objects: readonly KeyPartition[],
  tooMany: ReadonlySet<number>,
): readonly string[] {
  if (tooMany.size === 0) return [];
  const keys = [...tooMany].map((object) => objects[object]?.key ?? '(no key)');
  return [
    'too many possible initial states to try them all; specify the initial state with ' +
      `--initial (${formatKeys(keys)})`,
  ];
}
