import {
  Cursor,
  groupByKey,
  sliceColumns,
  Table,
  type Columns,
  type Json,
  type Model,
  type Operation,
} from '../../../checker/index.ts';
import { findConflictingReads } from './conflicting-reads.ts';
import { decideConsistency, invalidateAfterLoss, type ConsistencyMeasures } from './consistency.ts';
import type { LinearizabilityCheck } from './decider.ts';
import { encodeRegisterOperations, MISSING_INDEX, READ_KIND } from './effects.ts';
import { analyzeRegister, type RegisterAnalysis } from './register.ts';
import { servingNodeIndexOf } from './serving-node.ts';
import { forEachReadAfterWrite, TimeSinceWriteHistogram } from './time-since-write.ts';
import { type StaleRead, StaleRegisterRead } from './stale-read.ts';
import type { CorruptReadReason } from './versions.ts';
import { GuaranteeExposure } from './exposure.ts';
import type { ReadGuarantee } from './guarantees.ts';
import { type NodeObservations, VisibilityCollector } from './visibility.ts';

export type { StaleRead };

/** A read of a value that the register cannot have held. */
export interface CorruptRead {
  readonly read: Operation;
  readonly why: CorruptReadReason;
}

/** The number of completed reads whose staleness cannot be measured, for one reason. */
export interface UnmeasuredReadCount {
  readonly why: 'repeated' | 'unknown-beginning' | 'depends-on-state';
  readonly reads: number;
}

/** The acknowledged or observed writes of one register that every final read misses. */
export interface MissingWrites {
  readonly writes: readonly Operation[];
  readonly finalRead: Operation;
  /** False if the final reads were not repeated, so that they may only be stale. */
  readonly isConclusive: boolean;
  /** The reads that miss these writes because the writes are gone. Such a read is not stale. */
  readonly readRows: ReadonlySet<number>;
}

export interface StalenessMeasurements extends ConsistencyMeasures {
  /** False if the history records only the order of its events. */
  readonly hasTimes: boolean;
  /** The number of measured reads per serving node, or under null if the node is unknown. */
  readonly readsByNode: ReadonlyMap<string | null, number>;
  /** The reads of each serving node by the time since the write; those of all nodes under null. */
  readonly timeSinceWrite: ReadonlyMap<string | null, TimeSinceWriteHistogram>;
  readonly unmeasured: readonly UnmeasuredReadCount[];
  /** The stale reads in invocation order. */
  readonly stale: readonly StaleRead[];
  readonly corrupt: readonly CorruptRead[];
  readonly missing: readonly MissingWrites[];
  /** From `findConflictingReads`. */
  readonly conflictAgesNs: readonly number[];
  readonly observations: readonly NodeObservations[];
  /** See `GuaranteeExposure`. */
  readonly unexercised: readonly ReadGuarantee[];
}

export interface MeasureOptions {
  /** Returns a key's initial value, or undefined if it is unknown. Defaults to the model's. */
  readonly initialOf?: (key: string | undefined) => Json | undefined;
  /** Decides the registers that the built-in search cannot. By default they stay undecided. */
  readonly isLinearizable?: LinearizabilityCheck;
  /** By default no write counts as missing, as in a history without final reads. */
  readonly findMissing?: (register: RegisterAnalysis) => MissingWrites | undefined;
}

/** Measures how stale the reads of a history are, register by register. */
export function measureStaleness(
  history: Columns,
  model: Model,
  {
    initialOf = () => model.initial,
    isLinearizable = () => undefined,
    findMissing,
  }: MeasureOptions = {},
): StalenessMeasurements {
  const { columns, starts } = groupByKey(history);
  const refused = collectFailedValues(history, model);
  const reads = new ReadStalenessTotals();
  const [visibility, exposure] = [new VisibilityCollector(history), new GuaranteeExposure()];
  const missing: MissingWrites[] = [];
  const conflictAgesNs: number[] = [];
  // One register at a time, so that only those that need a search stay in memory.
  function* registers(): Generator<RegisterAnalysis> {
    for (let part = 0; part + 1 < starts.length; part++) {
      const [begin, end] = [starts[part] as number, starts[part + 1] as number];
      const table = new Table(sliceColumns(columns, begin, end));
      const effects = encodeRegisterOperations(table, model, initialOf(table.key));
      const register = analyzeRegister(effects, refused.get(table.columns.key[0] ?? MISSING_INDEX));
      const gone = findMissing?.(register);
      if (gone !== undefined) missing.push(gone);
      const late = register.late.filter(({ row }) => gone?.readRows.has(row) !== true);
      reads.addRegisterReads({ ...register, late });
      exposure.addKey(
        effects,
        register.predecessors,
        late.values().map(({ row }) => row),
      );
      // A lost write has no time to visibility.
      if (gone?.isConclusive !== true) visibility.addRegister(register);
      for (const ageNs of findConflictingReads(register)) conflictAgesNs.push(ageNs);
      yield register;
    }
  }
  const consistency = decideConsistency(registers(), isLinearizable);
  const hasLoss = missing.some(({ isConclusive }) => isConclusive);
  return {
    hasTimes: history.linesForTimes === undefined,
    ...reads.result(),
    ...(hasLoss ? invalidateAfterLoss(consistency) : consistency),
    missing,
    conflictAgesNs,
    observations: visibility.listObservations(),
    unexercised: exposure.listUnexercised(),
  };
}

/** Returns the ids of the values that failed writes attempted, by key index. */
function collectFailedValues(
  { refused }: Columns,
  model: Model,
): ReadonlyMap<number, ReadonlySet<number>> {
  const byKey = new Map<number, Set<number>>();
  if (refused === undefined) return byKey;
  const cursor = new Cursor(refused);
  for (let row = 0; row < refused.size; row++) {
    const produces = model.overwrite?.(cursor.at(row))?.produces;
    if (produces === undefined) continue;
    const key = refused.key[row] ?? MISSING_INDEX;
    const its = byKey.get(key) ?? new Set();
    byKey.set(key, its.add(refused.values.id(produces)));
  }
  return byKey;
}

class ReadStalenessTotals {
  readonly #readsByNode = new Map<string | null, number>();
  readonly #timeSinceWrite = new Map<string | null, TimeSinceWriteHistogram>();
  readonly #unmeasured = new Map<UnmeasuredReadCount['why'], number>();
  readonly #stale: StaleRegisterRead[] = [];
  readonly #corrupt: CorruptRead[] = [];

  addRegisterReads({
    effects: { table, kind },
    times,
    versions,
    late,
    violations,
  }: RegisterAnalysis): void {
    if (versions === undefined) {
      this.#countUnmeasuredReads(
        'depends-on-state',
        kind.filter((each) => each === READ_KIND).length,
      );
      return;
    }
    const { of, corrupt, unmeasured } = versions;
    for (const [why, reads] of unmeasured) this.#countUnmeasuredReads(why, reads);
    for (const { row, why } of corrupt) this.#corrupt.push({ read: table.operation(row), why });
    const serverOf = (row: number): string | null =>
      table.columns.nodes[servingNodeIndexOf(table.columns, row)] ?? null;
    for (let row = 0; row < table.size; row++) {
      if (kind[row] !== READ_KIND || of[row] === MISSING_INDEX) continue;
      const name = serverOf(row);
      this.#readsByNode.set(name, (this.#readsByNode.get(name) ?? 0) + 1);
    }
    if (times !== undefined) {
      const staleRows = new Uint8Array(table.size);
      for (const { row } of late) staleRows[row] = 1;
      forEachReadAfterWrite(versions, times, (row, sinceWriteNs) => {
        const [name, isStale] = [serverOf(row), staleRows[row] === 1];
        this.#histogramOf(null).record(sinceWriteNs, isStale);
        if (name !== null) this.#histogramOf(name).record(sinceWriteNs, isStale);
      });
    }
    const register = { versions, violations };
    for (const evidence of late) this.#stale.push(new StaleRegisterRead(register, evidence));
  }

  result(): Pick<
    StalenessMeasurements,
    'readsByNode' | 'timeSinceWrite' | 'unmeasured' | 'stale' | 'corrupt'
  > {
    return {
      readsByNode: this.#readsByNode,
      timeSinceWrite: this.#timeSinceWrite,
      unmeasured: [...this.#unmeasured].map(([why, reads]) => ({ why, reads })),
      stale: this.#stale.sort((a, b) => a.id - b.id),
      corrupt: this.#corrupt.sort((a, b) => a.read.id - b.read.id),
    };
  }

  #histogramOf(node: string | null): TimeSinceWriteHistogram {
    const known = this.#timeSinceWrite.get(node);
    if (known !== undefined) return known;
    const histogram = new TimeSinceWriteHistogram();
    this.#timeSinceWrite.set(node, histogram);
    return histogram;
  }

  #countUnmeasuredReads(why: UnmeasuredReadCount['why'], reads: number): void {
    if (reads > 0) this.#unmeasured.set(why, (this.#unmeasured.get(why) ?? 0) + reads);
  }
}
