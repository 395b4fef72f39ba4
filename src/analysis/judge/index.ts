export {
  BackgroundJudge,
  type BackgroundJudgeOptions,
  type VerdictOptions,
} from './background-judge.ts';
export type { JudgeProgress } from './decide-all.ts';
export { findFaultWindows, findOverlappingFaults } from './faults.ts';
export { findModel } from './choose-model.ts';
export { type RunJudge, startRunJudge } from './run-judge.ts';
export { judgeFile, type Judgement, type JudgeOptions } from './judge.ts';
export type { LiveProgressCounts, Violation } from './live-judge.ts';
