import {
  decideKey,
  MODELS,
  operationsOf,
  processNameOf,
  sliceColumns,
  Table,
  type Json,
  type Model,
} from '../../../../checker/linearizability.ts';
import { wereRepeated } from '../../anomalies/convergence.ts';
import type { ClusterTimeline } from '../../anomalies/diagnosis/cluster-timeline.ts';
import type { InitialState, InitialStates, LoadedHistory } from '../../histories/read.ts';
import { findFaultWindows, findOverlappingFaults } from '../../judge/faults.ts';
import type { LinearizabilityCheck } from '../decider.ts';
import { measureStaleness, type MissingWrites, type StaleRead } from '../measure.ts';
import {
  STALENESS_SCHEMA,
  type ReportedMissingWrites,
  type ReportedRead,
  type ReportedStaleRead,
  type StalenessReport,
} from '../report.ts';
import { buildStaleCurves, buildStaleRows } from '../rows.ts';
import { servingNodeOf } from '../serving-node.ts';
import { createSetMeasurement } from '../sets/measure.ts';
import { findMissingWrites } from './missing-writes.ts';
import type { CatchUpRecord } from '../../../results/catch-up.ts';
import { buildGuaranteeRecord } from '../guarantees.ts';
import { buildLagCurves } from '../lag-curves.ts';
import {
  listNodesBehind,
  type ReplicationRole,
  summarizeVisibility,
} from '../visibility-summary.ts';
import { StaleReadList } from '../stale-read-list.ts';
import { listUnservedNodes, omitRedirectingNodes } from '../unserved-nodes.ts';

export interface StalenessReportOptions {
  /** The read mode of the run; null if the history does not record it. */
  readonly readMode: string | null;
  /** Absent if the nodes were not monitored. */
  readonly nodes?: ClusterTimeline | undefined;
  readonly firstStates?: InitialStates | undefined;
  /** The start of the final reads; Infinity if the history has none. */
  readonly finalReadsNs: number;
  /** The reads of an audit follow Gong's own restarts, and are not measured. */
  readonly auditStartNs?: number;
  /** Absent unless the run waited for its nodes to catch up. */
  readonly catchUp?: CatchUpRecord | undefined;
  readonly roles?: ReadonlyMap<string, ReplicationRole>;
  /** See `Manifest.readsNeedLeader`. By default, each node that received a read must serve one. */
  readonly readsNeedLeader?: boolean;
}

/**
 * The checker's budget for all registers, in readings of a logical clock (a few seconds at most). A
 * logical clock makes the results identical on every machine.
 */
const SEARCH_BUDGET_TICKS = 1_000;
const SEARCH_MEMORY_BYTES_MAX = 512 * 1024 ** 2;

/** Returns the model for measuring staleness; undefined if the objects are not registers. */
export function findRegisterModel(model: Model): Model | undefined {
  // `lagging-register` accepts the stale reads that are to be measured, so use its strict version.
  if (model.name === 'lagging-register') return MODELS.get('cas-register');
  return model.overwrite === undefined ? undefined : model;
}

/**
 * Measures the staleness of a history and annotates each stale read with its node and faults.
 *
 * @param model - from `findRegisterModel`, or the model `set`; all operations must be well formed for it
 */
export function reportStaleness(
  history: LoadedHistory,
  model: Model,
  {
    readMode,
    nodes,
    firstStates,
    finalReadsNs,
    auditStartNs = Infinity,
    catchUp,
    roles,
    readsNeedLeader = false,
  }: StalenessReportOptions,
): StalenessReport {
  const { columns, lines, nemesis } = history;
  const hasTimes = columns.linesForTimes === undefined;
  const windows = findFaultWindows(nemesis);
  const lineOf = (index: number): number => lines?.[index] ?? index + 1;
  // The rows are in the order of their invocations.
  const firstOfAudit = columns.invokeTime
    .subarray(0, columns.size)
    .findIndex((ns) => ns >= auditStartNs);
  const measured = firstOfAudit < 0 ? columns : sliceColumns(columns, 0, firstOfAudit);
  const measure =
    model.structure === 'set'
      ? createSetMeasurement({ startNs: finalReadsNs, wereRepeated })
      : measureStaleness;
  const found = measure(measured, model, {
    initialOf: (key) => initialValueOfKey(model, key, firstStates),
    isLinearizable: makeLinearizabilityCheck(model, firstStates),
    findMissing: (register) => findMissingWrites(register, model, finalReadsNs),
  });
  const reportRead = (read: StaleRead['read']): ReportedRead => {
    const state = nodes?.probeOfServer(read);
    return {
      line: lineOf(read.id),
      key: read.key ?? null,
      process:
        processNameOf(columns, read.process)?.replace(/^process /, '') ?? String(read.process),
      atNs: hasTimes ? read.invokeTime : null,
      node: state?.node ?? servingNodeOf(read),
      role: state?.role ?? null,
      term: state?.term ?? null,
      readMode,
      faults: findOverlappingFaults(windows, { from: read.invoke, to: read.return }).map(
        ({ kind, shape }) => (shape === null ? kind : `${kind}:${shape}`),
      ),
      value: read.output,
    };
  };
  const reportStaleRead = (stale: StaleRead): ReportedStaleRead => ({
    ...reportRead(stale.read),
    lateNs: stale.lateNs,
    versionsBehind: stale.versionsBehind,
    newerValue: stale.newer.value,
    newerLine: lineOf(stale.newer.id),
    proofLine: lineOf(stale.proof),
    broke: [
      ...(stale.missedOwnWrite ? (['readYourWrites'] as const) : []),
      ...(stale.wentBack ? (['monotonicReads'] as const) : []),
    ],
  });
  const behind = listNodesBehind(found.observations, { hasTimes, catchUp });
  const unserved = listUnservedNodes(measured);
  const timed = hasTimes
    ? omitRedirectingNodes(found.observations, readsNeedLeader ? unserved : [])
    : [];
  return {
    schema: STALENESS_SCHEMA,
    model: model.name,
    readMode,
    rows: buildStaleRows(found),
    timeSinceWrite: buildStaleCurves(found),
    visibility: summarizeVisibility(timed, { behind, roles }),
    behind,
    unserved: readsNeedLeader ? [] : unserved,
    charts: { nodes: buildLagCurves(timed, behind), faults: hasTimes ? windows : [] },
    unmeasured: found.unmeasured,
    stale: new StaleReadList(found.stale, reportStaleRead),
    corrupt: found.corrupt.map(({ read, why }) => ({ ...reportRead(read), why })),
    missingWrites: reportMissingWrites(found.missing, lineOf),
    possiblyStale: found.possiblyStale,
    conflictAgesNs: found.conflictAgesNs,
    delta: found.delta ?? null,
    k: found.k,
    guarantees: buildGuaranteeRecord((name) => {
      const result = found.guarantees[name];
      const isHollow = result.broken === 0 && found.unexercised.some((one) => one === name);
      return isHollow ? { tested: 0, broken: 0, undecided: null } : result;
    }),
  };
}

function reportMissingWrites(
  missing: readonly MissingWrites[],
  lineOf: (index: number) => number,
): readonly ReportedMissingWrites[] {
  const byKind = new Map<string, ReportedMissingWrites>();
  for (const { writes, finalRead, isConclusive } of missing) {
    for (const { id, outcome } of writes) {
      const kind = !isConclusive ? 'possibly-lost' : outcome === 'ok' ? 'lost' : 'rolled-back';
      const known = byKind.get(kind) ?? {
        kind,
        writes: 0,
        writeLine: lineOf(id),
        finalReadLine: lineOf(finalRead.id),
      };
      byKind.set(kind, { ...known, writes: known.writes + 1 });
    }
  }
  return [...byKind.values()];
}

function initialValueOfKey(
  model: Model,
  key: string | undefined,
  states: InitialStates | undefined,
): Json | undefined {
  const state: InitialState | undefined =
    (key === undefined ? undefined : states?.byKey?.get(key)) ?? states?.all;
  if (state === undefined) return model.initial;
  return state.type === 'known' ? state.state : undefined;
}

/** Checks registers for linearizability, each from its initial state and all within one budget. */
function makeLinearizabilityCheck(
  model: Model,
  states: InitialStates | undefined,
): LinearizabilityCheck {
  let ticks = 0;
  const budget = {
    now: () => ticks++,
    deadlineNs: SEARCH_BUDGET_TICKS,
    memoryBytesMax: SEARCH_MEMORY_BYTES_MAX,
  };
  const check = (table: Table): boolean | undefined => {
    const decision = decideKey(table, model, budget);
    for (;;) {
      const step = decision.next();
      // Computing the counterexample would take as long again, and is not needed.
      if (step.value === 'refuted') return false;
      if (step.done === true) return step.value.valid === 'unknown' ? undefined : step.value.valid;
    }
  };
  return (buildTable) => {
    if (ticks++ >= SEARCH_BUDGET_TICKS) return undefined;
    const table = buildTable();
    const initial = initialValueOfKey(model, table.key, states);
    if (initial === model.initial) return check(table);
    const operations = table.operations();
    const known = initial === undefined ? undefined : model.begins?.at(initial, () => operations);
    if (typeof known === 'string') return undefined;
    const prefixes = known === undefined ? model.begins?.any(operations) : [known];
    const results = prefixes?.map((prefix) =>
      check(Table.of([...operationsOf(prefix, table.operation(0)), ...operations])),
    );
    if (results?.includes(true) === true) return true;
    return results?.includes(undefined) === false ? false : undefined;
  };
}
