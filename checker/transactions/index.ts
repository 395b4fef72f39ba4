// The entry point for commands that check transactions. Loading the whole checker takes longer than
// checking ten thousand transactions.
export type { DecodableTransactionHistory } from './builder.ts';
export { FastTransactionReader } from './fast-reader.ts';
export type { UnknownReason } from './findings.ts';
export {
  WRITE_VERSION_MARKER,
  COMMITTED,
  CRASHED,
  NO_PROCESS,
  type TransactionHistory,
  writtenOrLastReadValue,
} from './history.ts';
export { judgeIsolationInSlices } from './result.ts';
export { measureSessionCoverage } from './session-coverage.ts';
export { findUnwrittenValues } from './unwritten.ts';
export { withoutNilReads } from './without-nil-reads.ts';
export { findRepeatedWrite, type RepeatedValueError } from './writes.ts';
