// Exports for Gong's own commands. They are not part of the package `gong/checker`.
export { canUseStrictReader } from './format/column-reader.ts';
export { SET_READ_MESSAGE } from './format/edn/set-reads.ts';
export { isStrictJsonl } from './format/strict-jsonl.ts';
export { strictMultiRegister } from './models/multi-register.ts';
export { ABSENT_KEY_RESULT } from './models/register.ts';
export { followsInSession, withProcessPerSession } from './sessions.ts';
export { canonicalJson, asArrayOrEmpty } from './history/json.ts';
export { failedRowsOfKey } from './history/failed.ts';
