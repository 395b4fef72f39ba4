import { columnsOf } from '../../../checker/index.ts';
import { allowsLoss } from '../../contracts/allowance.ts';
import { UserError } from '../../lib/user-error.ts';
import type { LossCheck } from '../../results/excuses.ts';
import type { JudgeVerdict } from '../../results/verdict.ts';
import type { RunEvidence } from '../anomalies/classify.ts';
import {
  coversByKind,
  type Excuse,
  type ExpectedViolationContext,
  isInScope,
  toExcuse,
  wasFaultInjected,
} from '../anomalies/excuses.ts';
import type { ViolationGroup } from '../anomalies/violation.ts';
import { classifyVerdict } from '../checks/index.ts';
import { listOperations } from '../eventual/history.ts';
import { type LoadedHistory, readHistory } from '../histories/read.ts';
import { AnalysisBudget, ReadAbortedError } from '../judge/analysis-budget.ts';
import { makeInterval, mergeIntervals } from '../statistics/time-interval.ts';
import { mayFollowFromLoss } from './consequences.ts';
import { markExplainedKeys, toLateViolation } from './evidence.ts';
import { recheckRun } from '../checks/recheck-run.ts';
import { BUDGET_ENDED, isSameScope, type RecheckRequest, type Scope } from './recheck.ts';
import { measureLoadShare } from './load-share.ts';
import { listWeakenings, type LossWindow } from './weakening.ts';
import { findLossWindows } from './windows.ts';
import { preferEvidence } from '../checks/prefer-evidence.ts';

export interface JudgedViolations {
  readonly verdict: JudgeVerdict;
  readonly violations: readonly ViolationGroup[];
  readonly losses?: LossCheck | undefined;
}

/**
 * Decides which violations the declared losses explain. The operations in the windows of the losses are
 * weakened, and the check runs again. If it passes, the violations are excused. Otherwise its own
 * violations replace them.
 */
export class LossJudge {
  readonly #run: RunEvidence;
  readonly #excuses: readonly Excuse[];
  readonly #context: ExpectedViolationContext;
  readonly #recorded: JudgedViolations;
  readonly #allowance: AnalysisBudget;
  readonly #windows: ReadonlyMap<Excuse, readonly LossWindow[]>;
  readonly #usedWindows = new Set<LossWindow>();
  #history: LoadedHistory | undefined;
  #verdict: JudgeVerdict;
  #undecided: string | undefined;

  constructor(recorded: JudgedViolations, excuses: readonly Excuse[], run: RunEvidence) {
    this.#run = run;
    this.#excuses = excuses;
    this.#recorded = recorded;
    this.#verdict = recorded.verdict;
    this.#context = { verdict: recorded.verdict, faults: run.faults };
    this.#allowance = new AnalysisBudget({ ...run, isMemoryShared: true });
    this.#windows = new Map(
      excuses.filter(allowsLoss).map((one) => [one, findLossWindows(one, run)]),
    );
  }

  async judge(): Promise<JudgedViolations> {
    const byLosses = Map.groupBy(this.#recorded.violations, (one) =>
      this.#listCauses(one)
        .map((loss) => this.#excuses.indexOf(loss))
        .join(),
    );
    const settled = byLosses.get('') ?? [];
    byLosses.delete('');
    if (byLosses.size === 0) return this.#recorded;
    let violations: readonly ViolationGroup[] = settled;
    for (const suspects of byLosses.values())
      violations = violations.concat(await this.#explain(suspects, violations));
    const failing = this.#listUnexcused(violations);
    if (failing.length > 0) {
      if (this.#undecided === undefined)
        this.#verdict = markExplainedKeys(this.#verdict, violations, failing);
      // A proven violation decides the run.
      this.#undecided = undefined;
    }
    return { verdict: this.#verdict, violations, losses: this.#summarize() };
  }

  /** Lists the losses that may have caused a violation which has no other excuse. */
  #listCauses(violation: ViolationGroup): readonly Excuse[] {
    if (this.#findCover(violation)) return [];
    return this.#excuses.filter(
      (loss) =>
        (this.#windows.get(loss)?.length ?? 0) > 0 &&
        isInScope(loss, violation, this.#context) &&
        mayFollowFromLoss(violation, loss, this.#verdict.model, this.#run),
    );
  }

  #listUnexcused(violations: readonly ViolationGroup[]): readonly ViolationGroup[] {
    return violations.filter((one) => !one.explainedBy && !this.#findCover(one));
  }

  #findCover(violation: ViolationGroup): Excuse | undefined {
    return this.#excuses.find((one) => coversByKind(one, violation, this.#context));
  }

  /** @param suspects - violations with the same possible causes */
  async #explain(
    suspects: readonly ViolationGroup[],
    settled: readonly ViolationGroup[],
    earlier: Iterable<Excuse> = [],
  ): Promise<readonly ViolationGroup[]> {
    const causes = new Set([...earlier, ...suspects.flatMap((one) => this.#listCauses(one))]);
    const needed = new Set(causes);
    const windows = [...causes].flatMap((loss) => this.#windows.get(loss) ?? []);
    for (const window of windows) this.#usedWindows.add(window);
    const deferred: ViolationGroup[] = [];
    const ofModel = this.#recorded.violations.filter(({ invariant }) => invariant === undefined);
    const namedKeys = new Set(ofModel.map(({ key }) => key));
    const isSame = (scope: Scope, one: Scope): boolean => isSameScope(scope, one, namedKeys);
    let open = suspects;
    let remaining: readonly ViolationGroup[] = [];
    for (const weakening of listWeakenings(windows, this.#findLagEndNs())) {
      if (open.length === 0) break;
      const scopes = open.map(({ key, invariant }) => ({
        key,
        ...(invariant !== undefined && { invariant }),
      }));
      const { verdict, violations } = await this.#recheck({ weakening, scopes, namedKeys });
      const found = violations.filter((one) => {
        // The key null counts the invalid keys that a verdict does not list.
        if (one.key !== null && !scopes.some((scope) => isSame(scope, one))) return false;
        const cover = this.#findCover(one);
        if (cover !== undefined) needed.add(cover);
        // A loss that cannot cause the suspects may still explain another violation on their keys.
        const hasOtherCause = this.#listCauses(one).some((loss) => !causes.has(loss));
        if (hasOtherCause) deferred.push(one);
        return cover === undefined && !hasOtherCause;
      });
      if (verdict !== undefined && found.length > 0)
        this.#verdict = preferEvidence(this.#verdict, verdict, found);
      open = open.filter((scope) => !found.some((one) => isSame(scope, one)));
      remaining = remaining.concat(found);
    }
    for (const one of deferred.length > 0 ? await this.#explain(deferred, settled, causes) : []) {
      if (one.explainedBy === undefined) remaining = remaining.concat(one);
      for (const declaration of one.explainedBy ?? []) needed.add(toExcuse(declaration));
    }
    if (open.some(({ isUnclassified }) => isUnclassified === true))
      this.#undecided ??= BUDGET_ENDED;
    const failing = this.#listUnexcused(settled);
    const explainedBy = Array.from(needed, ({ declaration }) => declaration);
    const endNs = Math.max(...windows.map((one) => one.endNs));
    return [
      ...remaining.filter(
        (one) => !failing.some((known) => known.kind === one.kind && isSame(known, one)),
      ),
      // The check of an eventual counter uses only the final sum, in which weakened updates can replace lost ones.
      ...open.map((one) =>
        (one.lostAfterNs ?? -Infinity) >= endNs ? one : { ...one, explainedBy },
      ),
    ];
  }

  #findLagEndNs(): number {
    const { finalReadsNs, faults: injected } = this.#run;
    const mayLag = this.#excuses.some(
      ({ allows, needs, faults }) =>
        allows?.includes('stale-read') === true &&
        needs === undefined &&
        wasFaultInjected(faults, injected),
    );
    return mayLag ? finalReadsNs : -Infinity;
  }

  async #recheck(
    request: RecheckRequest,
  ): Promise<
    Pick<JudgedViolations, 'violations'> & { readonly verdict?: JudgeVerdict | undefined }
  > {
    const [run, allowance] = [this.#run, this.#allowance];
    try {
      const onRead = (): void => allowance.throwIfExhausted();
      onRead();
      const history = (this.#history ??= await readHistory(run.history, { onRead }));
      const checked = {
        path: run.history,
        history,
        verdict: this.#recorded.verdict,
        checkFile: run.checkFile,
        weakReadsEndNs: run.allowance.hasWeakReads ? run.finalReadsNs : -Infinity,
      };
      const {
        verdict,
        operations,
        late = [],
        undecided,
      } = await recheckRun(checked, request, allowance);
      this.#undecided ??= undecided;
      const columns = operations && columnsOf(operations, listOperations(history.columns.refused));
      const classified = verdict ? await classifyVerdict(verdict, { ...run, columns }) : [];
      const ofDeadlines = late.map((one) => toLateViolation(one, run));
      return { verdict, violations: [...classified, ...ofDeadlines] };
    } catch (error) {
      if (error instanceof ReadAbortedError) this.#undecided ??= BUDGET_ENDED;
      else if (error instanceof UserError) this.#undecided ??= `${error.message}: ${error.why}`;
      else throw error;
      return { violations: [] };
    }
  }

  #summarize(): LossCheck {
    const windows = [...this.#usedWindows];
    const { columns = columnsOf([]) } = this.#history ?? {};
    const merged = mergeIntervals(
      windows.map(({ startNs, endNs }) => makeInterval(startNs, endNs)),
    );
    const undecided = this.#undecided;
    return {
      windows: merged.map(({ startNs, endNs }) => ({
        startNs: startNs > 0 ? startNs : null,
        endNs: endNs < Infinity ? endNs : null,
      })),
      operationShare: measureLoadShare(columns, windows, this.#run),
      ...(undecided !== undefined && { undecided }),
    };
  }
}
