import {
  asOpen,
  instantForm,
  Phrases,
  processNameOf,
  staleSentence,
  type Columns,
  type Counterexample,
  type KeyVerdict,
  type Model,
  type Operation,
  type StaleRead,
  type Table,
  type WriteShortage,
} from '../../../checker/linearizability.ts';
import { defined } from '../../lib/assert.ts';
import { toReportedExplanation, toReportedTrace } from './reported-explanation.ts';
import { selectStaleReads } from './failure-selection.ts';
import { findOverlappingFaults } from './faults.ts';
import { showStates, type ShownStates } from './shown-states.ts';
import type {
  FaultWindow,
  ReportedCounterexample,
  NonLinearizableKeyReport,
  ReportedOperation,
  CounterexampleOperation,
  ReportedStaleRead,
  ReportedWriteShortage,
} from '../../results/verdict.ts';

/** Maps an event's index to its 1-based line number in the file. */
export type EventIndexToLine = (index: number) => number;

export const oneEventPerLine: EventIndexToLine = (index) => index + 1;

export interface ModelAndLineMapper {
  readonly model: Model;
  readonly lineOf: EventIndexToLine;
}

/** Describes an invalid key for the verdict: its evidence, stale reads and active faults. */
export function buildInvalidKeyReport(
  verdict: Extract<KeyVerdict, { readonly valid: false }>,
  table: Table,
  context: ModelAndLineMapper,
  windows: readonly FaultWindow[],
  shown: ShownStates = showStates(verdict, context.model),
): NonLinearizableKeyReport {
  const { columns } = table;
  const { stuck, staleReads, counterexample, writeShortage, explanation, trace } = verdict;
  const { model, lineOf } = context;
  // The evidence may contain an operation without its completion, so look up the recorded one.
  const recorded = (id: number): Operation =>
    table.operation(
      defined(table.rowOf(id), 'the evidence names an operation that is not in the history'),
    );
  const report = ({ id }: Operation): ReportedOperation =>
    toReportedOperation(recorded(id), context, columns);
  const reportInOrder = (id: number): ReportedOperation => {
    const operation = recorded(id);
    const isResultIgnored =
      operation.return > stuck.operation.return &&
      model.effectKey(operation) !== model.effectKey(asOpen(operation));
    const reported = toReportedOperation(operation, context, columns);
    return isResultIgnored ? { ...reported, isResultIgnored } : reported;
  };
  const faultsDuring = (operation: Operation): readonly FaultWindow[] => {
    const faults = findOverlappingFaults(windows, { from: operation.invoke, to: operation.return });
    if (columns.linesForTimes === undefined) return faults;
    return faults.map((fault) => {
      const heal = fault.heal === null ? null : lineOf(fault.heal);
      return { ...fault, lines: { start: lineOf(fault.start), heal } };
    });
  };
  const reportStaleRead = (stale: StaleRead): ReportedStaleRead => {
    const isTimed = columns.linesForTimes === undefined && stale.overwrittenBy.id >= 0;
    return {
      read: report(stale.read),
      value: stale.value,
      overwrittenBy: report(stale.overwrittenBy),
      newerValue: stale.newerValue,
      staleByNs: isTimed ? stale.staleByNs : null,
      sentence: staleSentence(stale, columns),
      duringFaults: faultsDuring(stale.read),
    };
  };
  const form = instantForm(columns);
  return {
    key: verdict.key ?? null,
    engine: verdict.engine,
    sentence: verdict.sentence,
    couldNotPlace: report(stuck.operation),
    ...(explanation && { explanation: toReportedExplanation(explanation, report) }),
    ...(trace && { trace: toReportedTrace(trace, report) }),
    counterexample:
      counterexample === undefined
        ? null
        : toReportedCounterexample(counterexample, shown, context, columns),
    ...(writeShortage && {
      writeShortage: toReportedWriteShortage(writeShortage, (each) => report(each).line),
    }),
    staleReads: selectStaleReads(staleReads, windows).map(reportStaleRead),
    staleReadsTotal: staleReads.length,
    stuck: {
      isExact: stuck.isExact,
      placed: stuck.placed,
      lastPlaced: stuck.order.map(reportInOrder),
      state: shown.state,
      states: shown.states,
      rejection: stuck.rejection ?? null,
      note: stuck.note ?? null,
      concurrent: stuck.candidates.map(({ operation, isPlaced, rejection }) => ({
        operation: reportInOrder(operation.id),
        isPlaced,
        rejection: rejection ?? null,
      })),
    },
    duringFaults: faultsDuring(stuck.operation),
    ...(form === 3 ? {} : { instantForm: form }),
  };
}

function toReportedWriteShortage(
  { value, observations, writes }: WriteShortage,
  lineOf: (operation: Operation) => number,
): ReportedWriteShortage {
  return {
    value,
    observations: observations.map(({ separator, observer }) => ({
      separatorLine: separator === undefined ? null : lineOf(separator),
      observerLine: lineOf(observer),
    })),
    writeLines: writes.map(lineOf),
  };
}

/** Describes a counterexample's operations, marking those whose results are irrelevant. */
function toReportedCounterexample(
  { isMinimal, operations, start }: Counterexample,
  { before, start: shownStart }: ShownStates,
  context: ModelAndLineMapper,
  columns: Columns,
): ReportedCounterexample {
  const { model } = context;
  const parts = operations.map(({ recorded, isWeak, isOwn }): CounterexampleOperation => {
    const returnIndex = Number.isFinite(recorded.return) ? recorded.return : null;
    return {
      ...toReportedOperation(recorded, context, columns),
      ...(isWeak ? { returnIndex: null, recordedReturnIndex: returnIndex } : { returnIndex }),
      isWeak,
      isOwn: isOwn || recorded.id < 0,
    };
  });
  const phrases = new Phrases(columns);
  const reportedStart = shownStart && {
    states: shownStart.states.map(({ state, description, applied }) => ({
      state,
      description: phrases.ofModel(description, model),
      appliedLines: parts.filter(({ id }) => applied.includes(id)).map(({ line }) => line),
    })),
    statesTotal: shownStart.statesTotal,
    unlisted: start?.unlisted ?? 0,
  };
  return {
    isMinimal,
    before: before === undefined ? null : phrases.ofModel(before, model),
    ...(reportedStart && { start: reportedStart }),
    operations: parts,
  };
}

export function toReportedOperation(
  operation: Operation,
  { model, lineOf }: ModelAndLineMapper,
  columns: Columns,
): ReportedOperation {
  const name = processNameOf(columns, operation.process);
  const isTimed = columns.linesForTimes === undefined;
  const isCompleted = Number.isFinite(operation.return);
  return {
    id: operation.id,
    line: operation.id < 0 ? 0 : lineOf(operation.id),
    process: operation.process,
    ...(name === undefined ? {} : { processName: name }),
    f: operation.f,
    key: operation.key ?? null,
    description: model.describe(operation),
    label: model.describe({ ...operation, key: undefined }),
    input: operation.input,
    output: operation.output,
    outcome: operation.outcome,
    applied: operation.applied,
    invokeTime: isTimed ? operation.invokeTime : null,
    returnTime: isTimed && isCompleted ? operation.returnTime : null,
    ...(isTimed || !isCompleted || operation.id < 0
      ? {}
      : { returnLine: lineOf(operation.return) }),
    node: operation.node ?? null,
    servedBy: operation.servedBy ?? null,
  };
}
