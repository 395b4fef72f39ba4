// The exports of `gong/checker` except the isolation checker, which register checks need not load.
export { beginParts, operationsOf, type BegunPart } from './initial-state/prepend-setup.ts';
export type { Beginning, Beginnings, FirstOperation } from './initial-state/setup.ts';
export {
  checkHistory,
  checkKey,
  decideKey,
  findMalformed,
  partition,
  unlikeOperations,
  type CheckOptions,
  type DecideOptions,
  type ModelError,
} from './check.ts';
export {
  groupByKey,
  copyRows,
  rowsByKey,
  sliceColumns,
  withKeys,
  type GroupedColumns,
} from './history/by-key.ts';
export { joinColumns } from './history/join-columns.ts';
export type { ColumnHistory } from './history/column-pairing.ts';
export { spread, withoutDrains, type MalformedDrain, type Undrained } from './history/drains.ts';
export { queueElements, type QueueElements } from './elements/queue-elements.ts';
export { setElements, type Latencies, type SetElements } from './elements/set-elements.ts';
export type { SomeElements } from './elements/element-count.ts';
export { ENGINES } from './engines/auto.ts';
export type { Slice, Step } from './engines/run.ts';
export {
  instantForm,
  Phrases,
  processName,
  type InstantForm,
  type Source,
} from './evidence/phrases.ts';
export { sentenceOf, staleSentence } from './evidence/explanation.ts';
export { findStaleReads } from './evidence/stale-read.ts';
export { GRACE_NS, within, withGrace } from './engines/run.ts';
export { verifyInSlices, verifyWitness } from './evidence/verify-witness.ts';
export { asOpen } from './evidence/weakening.ts';
export { openColumns } from './format/column-reader.ts';
export { completionsOf, type Completions } from './format/completions.ts';
export type {
  ColumnError,
  ColumnReader,
  ColumnResult,
  ReadColumns,
} from './format/column-result.ts';
export type { InputError } from './format/entries.ts';
export type { DateOrder } from './format/dates.ts';
export { TIME_UNITS, type TimeUnit } from './format/timestamps.ts';
export type { Mapping } from './format/mapping.ts';
export {
  detectFormat,
  FORMATS,
  openHistory,
  toldNil,
  type Format,
  type FormatName,
  type ReadOptions,
  type EventOrder,
} from './format/formats.ts';
export { HistoryReader, type EventSink, type ReadError } from './format/history-reader.ts';
export {
  JsonlReader,
  LINE_BYTES_MAX,
  readJsonl,
  writeJsonlLine,
  type JsonlResult,
  type LineError,
  type Lines,
} from './format/json/jsonl.ts';
export {
  HistoryScanner,
  type ScanError,
  type ScannedHistory,
  type ScanOptions,
  type ScanResult,
} from './format/json/scan.ts';
export { SettledEvents } from './format/settled-events.ts';
export { encodingOf, PlainText, type TextEncoding } from './format/text-encoding.ts';
export { WRITERS, type HistoryWriter, type WritableFormat } from './format/writers.ts';
export type { HistoryError, HistoryErrorCode } from './history/history-error.ts';
export {
  Matching,
  pair,
  Pairing,
  type OperationSink,
  type PairedHistory,
  type PairResult,
} from './history/pairing.ts';
export type { EventType, HistoryEvent, Json, Operation } from './history/history.ts';
export {
  joinedLogs,
  orderByTime,
  type OrderedHistory,
  type TimeOptions,
  type TimesRunBack,
} from './history/order-by-time.ts';
export {
  checkModel,
  type CheckModelOptions,
  type ModelLaw,
  type ModelProblem,
} from './models/check-model.ts';
export { inferModel, MODELS } from './models/index.ts';
export { VOCABULARY, type Word } from './models/vocabulary.ts';
export {
  ModelFault,
  type Call,
  type ModelWatch,
  type Outcome,
  type OwnModel,
} from './models/own-model-contract.ts';
export { modelOf } from './models/own-model.ts';
export {
  REJECTED,
  type Model,
  type Overwrite,
  type Replay,
  type Structure,
} from './models/model.ts';
export {
  columnsFrom,
  columnsOf,
  Cursor,
  NEVER,
  pickColumns,
  snapshotOf,
  Table,
  type Columns,
  type ColumnsSnapshot,
  type FurtherProcesses,
} from './history/table.ts';
export { plainTexts, withPlainTexts } from './history/stringify-values.ts';
export { processNameOf } from './history/process-names.ts';
export { Values, type ValuesSnapshot } from './history/values.ts';
export {
  combine,
  type Budget,
  type Candidate,
  type Clue,
  type Counterexample,
  type Explanation,
  type ExplanationOf,
  type ShownState,
  type StateTrace,
  type WriteShortage,
  type CounterexampleOperation,
  type EngineName,
  type KeyVerdict,
  type CounterUse,
  type Progress,
  type Stuck,
  type UnknownReason,
  type Verdict,
  type StaleRead,
} from './verdict.ts';
