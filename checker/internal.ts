// Exports for Gong's own commands. They are not part of the package `gong/checker`.
export { checkEachKey } from './engines/declared-counter/keys.ts';
export { isOwnCounter, withoutCounter } from './models/declared-counter.ts';
export { findSmallWitness, SMALL_HISTORY_OPS_MAX } from './engines/small-search.ts';
export { replayCounterexample, verifyCounterexample } from './evidence/verify-counterexample.ts';
export { groupBy } from './iterables.ts';
export { canUseStrictReader } from './format/column-reader.ts';
export { SET_READ_MESSAGE } from './format/edn/set-reads.ts';
export type { EntryObserver, ObservedEntry } from './format/entry-observer.ts';
export { isStrictJsonl } from './format/strict-jsonl.ts';
export { formatValue } from './format/entries.ts';
export {
  eventTypeOf,
  isAcknowledgement,
  isFailureWord,
  isRollbackWord,
} from './format/event-type-aliases.ts';
export { createIgnoreTest } from './format/mapping.ts';
export { suggestSkipping } from './format/skipped-entries.ts';
export { isKeyLikeName } from './format/fields/aliases.ts';
export { guessFieldRole } from './format/fields/roles.ts';
export { FieldLedger } from './format/fields/ledger.ts';
export { isOutcomeWord } from './format/fields/sample.ts';
export {
  formatFieldName,
  mergeFieldReports,
  type FieldReport,
  type FieldUsage,
} from './format/fields/usage.ts';
export {
  isQuery,
  KV_FUNCTION_BY_COMMAND,
  listWrittenValues,
  OVERWRITE_FUNCTIONS,
  WRITE_FUNCTIONS,
} from './format/functions.ts';
export { looksLikeAbsence, isNotFoundMessage } from './format/outputs/absence.ts';
export { ResultUntagger } from './format/outputs/tagged.ts';
export { isRangeReadStep, isReadStep, isTxnStepList, RANGE_MARK } from './steps.ts';
export { DenseIdMap } from './engines/numbering.ts';
export { NULL_VALUE_ID } from './history/values.ts';
export { strictMultiRegister } from './models/multi-register.ts';
export { ABSENT_KEY_RESULT } from './models/register.ts';
export { followsInSession, withProcessPerSession } from './sessions.ts';
export { canonicalJson, asArrayOrEmpty, asObjectOrEmpty, sameJson } from './history/json.ts';
export { type ConversionError, convertColumns } from './transactions/from-columns.ts';
export { copyAsJson } from './history/non-json.ts';
export { createObjectNamer } from './models/object-names.ts';
export { requireRepeatableSteps } from './evidence/verify-witness.ts';
export { traceLegalOrder } from './evidence/recent/order-trace.ts';
export { toStrictModel } from './models/strict-model.ts';
export { startDefaultBudget } from './api/default-budget.ts';
export { failedRowsOfKey } from './history/failed.ts';
export { describeAssertion, isFailedAssertion } from './models/assertions.ts';
export { formatTruncatedValue } from './models/register.ts';
export { impliesLevel } from './transactions/levels.ts';
export { lowerBound } from './lower-bound.ts';

export { MARK_FUNCTION, withDeadlines, withRollbacks } from './models/marked-model.ts';
export { validateCall as validateKubernetesCall } from './models/kubernetes/calls.ts';
