export { judgeFile, type JudgeOptions } from './judge.ts';
export type { LiveProgressCounts, FirstLiveViolation } from './live-judge.ts';
export type { EpochChecking } from './isolation/running-judge.ts';
export { type LiveHistoryChecker, startRunJudge } from './run-judge.ts';
