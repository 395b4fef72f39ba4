// The part of `../index.ts` that a file of transactions needs. Loading the whole checker takes longer
// than judging ten thousand transactions.
export { PlainText } from '../format/text-encoding.ts';
export { LEVELS as ISOLATION_LEVELS } from './levels.ts';
export { TransactionReader } from './reader.ts';
export { hasListTransactions } from './recognize.ts';
export { judgeIsolation } from './result.ts';
