// The exports that Gong's commands need to detect the kind of a history. They load no checker.
export { plainName } from './format/plain-name.ts';
export { PlainText } from './format/text-encoding.ts';
export { levelCalled } from './transactions/level-names.ts';
export {
  includes as includesIsolation,
  LEVELS as ISOLATION_LEVELS,
} from './transactions/levels.ts';
export { hasElleWrites, mayHaveTransactions } from './transactions/recognize.ts';
