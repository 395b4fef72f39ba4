import type { JudgeVerdict } from '../../results/verdict.ts';
import type { BackgroundJudge, FinalCheckLimits } from '../judge/background-judge.ts';
import { judgeWithCustomModel } from '../judge/custom-model-judge.ts';
import type { LiveHistoryChecker } from '../judge/live-checker.ts';
import type { FirstLiveViolation, LiveProgressCounts } from '../judge/live-judge.ts';
import { combineVerdicts } from './combine.ts';

/** Checks the model of a workload file during the run, and its invariants after the final reads. */
export class InvariantJudge implements LiveHistoryChecker {
  readonly violated: AbortSignal;
  readonly #path: string;
  readonly #file: string;
  readonly #model: BackgroundJudge | undefined;

  constructor(path: string, file: string, model: BackgroundJudge | undefined) {
    this.#path = path;
    this.#file = file;
    this.#model = model;
    this.violated = model?.violated ?? new AbortController().signal;
  }

  get counts(): LiveProgressCounts | undefined {
    return this.#model?.counts;
  }

  get violation(): FirstLiveViolation | undefined {
    return this.#model?.violation;
  }

  get hasViolation(): boolean {
    return this.#model?.hasViolation === true;
  }

  markKeyFinished(key: string, line: number): void {
    this.#model?.markKeyFinished(key, line);
  }

  async verdict({ budgetNs, memoryBytesMax, signal }: FinalCheckLimits): Promise<JudgeVerdict> {
    const limits = { budgetNs, memoryBytesMax, signal };
    const ofModel = await this.#model?.verdict(limits);
    const checkedModel = { valid: ofModel?.valid ?? true };
    const request = { ...limits, name: this.#path, paths: [this.#path], checkedModel };
    return combineVerdicts(ofModel, (await judgeWithCustomModel(this.#file, request)).verdict);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#model?.[Symbol.asyncDispose]();
  }
}
