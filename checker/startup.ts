// The exports that Gong's commands need to detect the kind of a history. They load no checker.
export { formatFieldName } from './format/fields/usage.ts';
export { normalizeName } from './format/normalize-name.ts';
export { PlainText } from './format/text-encoding.ts';
export { parseLevel } from './transactions/level-names.ts';
export {
  impliesLevel as includesIsolation,
  LEVELS as ALL_ISOLATION_LEVELS,
  reportedLevels,
} from './transactions/levels.ts';
export { usesElleWriteNotation, mayHaveTransactions } from './transactions/recognize.ts';
export { assessAnomalies, type UnassessedAnomaly } from './transactions/assess.ts';
export { ANOMALY_NAMES } from './transactions/tolerance/kinds.ts';
