export {
  BackgroundJudge,
  type BackgroundJudgeOptions,
  type VerdictOptions,
} from './background-judge.ts';
export type { JudgeProgress } from './decide-all.ts';
export { faultWindows, overlapping } from './faults.ts';
export { IsolationJudge } from './isolation/running-judge.ts';
export { judgeFile, modelNamed, type Judgement, type JudgeOptions } from './judge.ts';
export type { LiveCounts, Violation } from './live-judge.ts';
