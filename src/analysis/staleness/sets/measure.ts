// The staleness of the reads of grow-only sets. A read is stale if it lacks an element that was
// confirmed before the read began, and its age counts from the first such confirmation.
//
// One register for each set gives exactly these ages, with one register read for each read of the
// set. Version i stands for the first i confirmed elements, and a read returns the last version that
// it contains completely. The register does not know the other elements of a read, so everything that
// depends on them is computed from the set.
import {
  columnsOf,
  groupByKey,
  MODELS,
  sliceColumns,
  Table,
  type Columns,
  type Operation,
} from '../../../../checker/index.ts';
import { defined } from '../../../lib/assert.ts';
import { invalidateAfterLoss, type ConsistencyMeasures } from '../consistency.ts';
import type { LinearizabilityCheck } from '../decider.ts';
import { buildGuaranteeRecord } from '../guarantees.ts';
import {
  measureStaleness,
  type MeasureOptions,
  type StalenessMeasurements,
  type StaleRead,
} from '../measure.ts';
import { countMissingElements, indexSet, type FinalReads, type IndexedSet } from './elements.ts';
import { checkSetSessions } from './sessions.ts';
import { READ_KIND, WRITE_KIND } from '../effects.ts';
import { GuaranteeExposure } from '../exposure.ts';
import { assignSessionIds, findPredecessors } from '../session-order.ts';

/** Returns a function like `measureStaleness` for histories of the model `set`. */
export function createSetMeasurement(finalReads: FinalReads): typeof measureStaleness {
  return (history, _model, options) => measureSets(history, finalReads, options);
}

function measureSets(
  history: Columns,
  finalReads: FinalReads,
  { initialOf = () => [], isLinearizable = () => undefined }: MeasureOptions = {},
): StalenessMeasurements {
  const failed = new Map(splitByKey(history.refused).map((table) => [table.key, table]));
  const sets = splitByKey(history).map((table) =>
    indexSet(table, { initial: initialOf(table.key), failed: failed.get(table.key), finalReads }),
  );
  const { columns, origins } = toRegisters(sets, history);
  const found = measureStaleness(columns, defined(MODELS.get('cas-register'), 'no register model'));
  const stale = found.stale.map(({ read: { id }, lateNs }) => {
    const { set, read } = defined(origins.get(id), 'a stale read belongs to no set');
    return describeStaleRead(set, read, lateNs);
  });
  const sessions = sets.map(checkSetSessions);
  const staleIds = stale.map((each) => each.read.id);
  const breaking = (guarantee: 'readYourWrites' | 'monotonicReads'): ReadonlySet<number> =>
    new Set(sessions.flatMap((each) => each[guarantee].broken)).intersection(new Set(staleIds));
  const [missedOwn, wentBack] = [breaking('readYourWrites'), breaking('monotonicReads')];
  const corrupt = sets.flatMap((set) => set.corrupt).toSorted((a, b) => a.read.id - b.read.id);
  const missing = sets.flatMap((set) => set.missing ?? []);
  const consistency: ConsistencyMeasures = {
    ...boundAtomicity(sets, stale, found.hasTimes, isLinearizable),
    possiblyStale: found.possiblyStale,
    guarantees: buildGuaranteeRecord((guarantee) => ({
      tested: sessions.reduce((sum, each) => sum + each[guarantee].tested, 0),
      broken: sessions.reduce((sum, each) => sum + each[guarantee].broken.length, 0),
      undecided: null,
    })),
  };
  const isUnexplained = corrupt.length > 0 || missing.some(({ isConclusive }) => isConclusive);
  return {
    ...found,
    ...(isUnexplained ? invalidateAfterLoss(consistency) : consistency),
    stale: stale.map((each) => ({
      ...each,
      missedOwnWrite: missedOwn.has(each.read.id),
      wentBack: wentBack.has(each.read.id),
    })),
    corrupt,
    missing,
    unexercised: listUnexercised(sets, new Set(staleIds)),
  };
}

/** The registers have no sessions, so the operations on the sets decide. */
function listUnexercised(sets: readonly IndexedSet[], staleIds: ReadonlySet<number>) {
  const exposure = new GuaranteeExposure();
  for (const { table, reads } of sets) {
    const readIds = new Set(reads.map(({ operation }) => operation.id));
    const rows = Array.from({ length: table.size }, (_, row) => row);
    const kind = Uint8Array.from(rows, (row) =>
      readIds.has(table.id(row)) ? READ_KIND : WRITE_KIND,
    );
    const [key, sessions] = [{ table, kind }, assignSessionIds(table)];
    const predecessors = {
      readYourWrites: findPredecessors(key, sessions, WRITE_KIND),
      monotonicReads: findPredecessors(key, sessions, READ_KIND),
    };
    exposure.addKey(
      key,
      predecessors,
      rows.filter((row) => staleIds.has(table.id(row))),
    );
  }
  return exposure.listUnexercised();
}

function splitByKey(history: Columns | undefined): readonly Table[] {
  if (history === undefined) return [];
  const { columns, starts } = groupByKey(history);
  return Array.from(
    starts.subarray(1),
    (end, part) => new Table(sliceColumns(columns, starts[part] as number, end)),
  );
}

type SetRead = IndexedSet['reads'][number];

/** The events of the register, ordered by their position in the history and then by their version. */
interface RegisterEvent {
  readonly position: number;
  readonly order: number;
  readonly operation: { invoke: number; return: number };
  readonly end: 'invoke' | 'return';
}

/** Returns the registers of the sets, and the read of a set that each read of a register stands for. */
function toRegisters(sets: readonly IndexedSet[], { linesForTimes }: Columns) {
  const events: RegisterEvent[] = [];
  const steps: { operation: Operation; origin?: { set: IndexedSet; read: SetRead } }[] = [];
  const add = (source: Operation, order: number, origin?: { set: IndexedSet; read: SetRead }) => {
    // A process for each operation keeps the register from checking sessions.
    const operation = { ...source, process: steps.length };
    steps.push({ operation, ...(origin && { origin }) });
    for (const end of ['invoke', 'return'] as const)
      events.push({
        position: source[end],
        order: 2 * order + Number(end === 'return'),
        operation,
        end,
      });
  };
  for (const set of sets) {
    for (const [i, { add: source, confirmed }] of set.elements.entries()) {
      const input = [i === 0 ? null : i, i + 1];
      const isInitial = confirmed.position < source.invoke;
      const invoke = isInitial ? confirmed.position : source.invoke;
      const interval = { invoke, return: confirmed.position, returnTime: confirmed.time };
      add({ ...source, ...interval, f: 'cas', input, output: input, outcome: 'ok' }, i);
    }
    for (const read of set.reads) {
      const output = read.prefix === 0 ? null : read.prefix;
      add({ ...read.operation, output }, set.elements.length, { set, read });
    }
  }
  events.sort((a, b) => a.position - b.position || a.order - b.order);
  for (const [position, { operation, end }] of events.entries()) operation[end] = position;
  const operations = steps
    .map(({ operation }) => operation)
    .toSorted((a, b) => a.invoke - b.invoke);
  return {
    columns: { ...columnsOf(operations), ...(linesForTimes && { linesForTimes }) },
    origins: new Map(steps.map(({ operation, origin }) => [operation.invoke, origin])),
  };
}

function describeStaleRead(
  set: IndexedSet,
  read: SetRead,
  lateNs: number | null,
): Omit<StaleRead, 'missedOwnWrite' | 'wentBack'> {
  const { add, value, confirmed } = defined(set.elements[read.prefix], 'a stale read is complete');
  return {
    read: read.operation,
    lateNs,
    versionsBehind: countMissingElements(set, read),
    newer: { id: add.id, value },
    proof: confirmed.by,
  };
}

/**
 * Two reads may each lack an element of the other, which no Δ and no k explains although neither need
 * be stale. The stale reads therefore give only lower bounds.
 */
function boundAtomicity(
  sets: readonly IndexedSet[],
  stale: readonly Pick<StaleRead, 'lateNs' | 'versionsBehind'>[],
  hasTimes: boolean,
  isLinearizable: LinearizabilityCheck,
): Pick<ConsistencyMeasures, 'delta' | 'k'> {
  const verdicts =
    stale.length > 0 ? [false] : sets.map(({ table }) => isLinearizable(() => table));
  if (!verdicts.includes(false)) {
    const isExact = !verdicts.includes(undefined);
    return { delta: { value: 0, isExact }, k: { value: 1, isExact } };
  }
  const deltaNs = stale.reduce((most, { lateNs }) => Math.max(most, Math.ceil(lateNs ?? 0)), 1);
  const behind = stale.reduce((most, { versionsBehind }) => Math.max(most, versionsBehind), 1);
  return {
    delta: hasTimes ? { value: deltaNs, isExact: false } : undefined,
    k: { value: behind + 1, isExact: false },
  };
}
