// The part of `../index.ts` that a file of transactions needs. Loading the whole checker takes longer
// than judging ten thousand transactions.
export { PlainText } from '../format/text-encoding.ts';
export type { UnknownReason } from './findings.ts';
export { LEVELS as ISOLATION_LEVELS } from './levels.ts';
export { TransactionReader } from './reader.ts';
export { hasListTransactions } from './recognize.ts';
export { decideIsolation, judgeIsolation } from './result.ts';
export { findRepeatedWrite, type RepeatedValueError } from './writes.ts';
