/**
 * `gong/checker`: checks histories for linearizability and for transaction isolation. The named
 * exports above the `@internal` marks are the supported API; README.md has examples.
 *
 * @packageDocumentation
 */

// Checking linearizability: `pair` the events, then call `checkHistory`.
export { checkHistory, checkKey, decideKey, findMalformed } from './api/operations.ts';
export { findStaleReads, verifyWitness } from './api/operations.ts';
export { pair, partition } from './linearizability.ts';
export type { EventType, HistoryEvent, Json, Operation } from './linearizability.ts';
export type { HistoryError, HistoryErrorCode, ModelError } from './linearizability.ts';
export type { Budget, CheckOptions, DecideOptions, EngineName } from './linearizability.ts';
export type { KeyVerdict, PairedHistory, PairResult, Verdict } from './linearizability.ts';
export type {
  Candidate,
  Counterexample,
  CounterexampleOperation,
  WriteShortage,
} from './linearizability.ts';
export type { Clue, Explanation, ExplanationOf } from './linearizability.ts';
export type { ShownState, StateTrace } from './linearizability.ts';
export type { CounterexampleStart, StartCase } from './verdict.ts';
export type { Progress, StaleRead, Step, Stuck, UnknownReason } from './linearizability.ts';

// Models: take one from `MODELS`, or write an `OwnModel` and convert it with `modelOf`.
export { checkModel, inferModel, ModelFault, modelOf, MODELS } from './linearizability.ts';
export type { CounterUse } from './linearizability.ts';
export type { OwnCounter } from './models/own-model-contract.ts';
export type { Call, Model, Outcome, OwnModel } from './linearizability.ts';
export type { ModelName } from './api/model-names.ts';
export type { CheckModelOptions, ModelLaw, ModelProblem } from './linearizability.ts';

// Reading and writing histories.
export { detectFormat, FORMATS, HistoryScanner, openColumns, Table } from './linearizability.ts';
export { readJsonl } from './linearizability.ts';
export { writeJsonlLine, WRITERS } from './api/writers.ts';
export type { FormatName, HistoryWriter, WritableFormat } from './linearizability.ts';
export type { JsonlResult, LineError, Mapping, ReadOptions } from './linearizability.ts';
export type { ColumnError, ColumnReader, ColumnResult, Columns } from './linearizability.ts';
export type { ReadColumns, ScanError, ScannedHistory } from './linearizability.ts';
export type { ScanOptions, ScanResult } from './linearizability.ts';

// Checking transaction isolation: read a `TransactionHistory`, then call `judgeIsolation`.
export type { Anomaly, Step as CycleStep } from './transactions/anomaly.ts';
export { checkTransactions, includesIsolation, judgeIsolation } from './api/transactions.ts';
export type { TransactionOptions, TransactionVerdict } from './transactions/check.ts';
export type { HistoryWithVersionArray as TransactionHistory } from './transactions/versions.ts';
export type { TransactionError } from './transactions/history.ts';
export {
  DEFAULT_LEVELS as ISOLATION_LEVELS,
  LEVELS as ALL_ISOLATION_LEVELS,
  type Level as IsolationLevel,
} from './transactions/levels.ts';
export { TransactionReader } from './transactions/reader.ts';
export type { ReportedAnomaly, ReportedEdge } from './transactions/assess.ts';
export type { IsolationOptions, IsolationResult } from './transactions/result.ts';
export { transactionsOf } from './api/transactions.ts';
export { verifyCycle } from './transactions/verify-cycle.ts';

// Everything else is exported only for compatibility and for Gong's own commands.
/** @internal */
export * from './linearizability.ts';
/** @internal */
export { describeTransaction } from './transactions/describe.ts';
/** @internal */
export { hasListTransactions } from './transactions/recognize.ts';
