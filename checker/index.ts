export * from './linearizability.ts';
export type { Anomaly, Step as CycleStep } from './transactions/anomaly.ts';
export {
  checkTransactions,
  type TransactionOptions,
  type TransactionVerdict,
} from './transactions/check.ts';
export type { TransactionHistory } from './transactions/history.ts';
export { includes as includesIsolation } from './transactions/levels.ts';
export { LEVELS as ISOLATION_LEVELS, type Level as IsolationLevel } from './transactions/levels.ts';
export { TransactionReader, type TransactionError } from './transactions/reader.ts';
export { hasListTransactions } from './transactions/recognize.ts';
export {
  judgeIsolation,
  type IsolationOptions,
  type IsolationResult,
  type ReportedAnomaly,
  type ReportedEdge,
} from './transactions/result.ts';
export { transactionsOf } from './transactions/from-columns.ts';
export { describeTransaction } from './transactions/describe.ts';
export { verifyCycle } from './transactions/verify-cycle.ts';
