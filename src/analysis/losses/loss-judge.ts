import { columnsOf, MODELS } from '../../../checker/index.ts';
import { deriveAllowance } from '../../contracts/allowance.ts';
import { UserError } from '../../lib/user-error.ts';
import type { LossCheck } from '../../results/excuses.ts';
import type { JudgeVerdict } from '../../results/verdict.ts';
import type { RunEvidence } from '../anomalies/classify.ts';
import {
  type Excuse,
  type ExpectedViolationContext,
  isInScope,
  toExcuse,
} from '../anomalies/excuses.ts';
import type { ViolationGroup } from '../anomalies/violation.ts';
import { classifyVerdict } from '../checks/index.ts';
import { listOperations } from '../eventual/history.ts';
import { type LoadedHistory, readHistory } from '../histories/read.ts';
import { AnalysisBudget, ReadAbortedError } from '../judge/analysis-budget.ts';
import { makeInterval, mergeIntervals } from '../statistics/time-interval.ts';
import { mayFollowFromFlawedWrites, mayFollowFromLoss } from './consequences.ts';
import { isLagPermission, locateFlaws } from './extents.ts';
import { KindRules } from './kind-rules.ts';
import { measureLoadShare } from './load-share.ts';
import { markExplainedKeys, toLateViolation } from './evidence.ts';
import { recheckRun } from '../checks/recheck-run.ts';
import {
  BUDGET_ENDED,
  isSameScope,
  type RecheckRequest,
  type RecheckResult,
  type Scope,
} from './recheck.ts';
import {
  type AllowedFlaws,
  EVERYWHERE,
  hasFlawedWrites,
  listWeakenings,
  type LossWindow,
} from './weakening.ts';
import { findLossWindows } from './windows.ts';
import { preferEvidence } from '../checks/prefer-evidence.ts';

export interface JudgedViolations {
  readonly verdict: JudgeVerdict;
  readonly violations: readonly ViolationGroup[];
  readonly losses?: LossCheck | undefined;
}

type RecheckFindings = Pick<RecheckResult, 'verdict' | 'needsLag'> & {
  readonly classified: readonly ViolationGroup[];
  readonly late: readonly ViolationGroup[];
};

/**
 * Decides which violations the allowance explains. The history is weakened by it, and the check runs
 * again. If it passes, the violations are excused. Otherwise its own violations replace them.
 */
export class LossJudge {
  readonly #run: RunEvidence;
  readonly #excuses: readonly Excuse[];
  readonly #context: ExpectedViolationContext;
  readonly #recorded: JudgedViolations;
  readonly #budget: AnalysisBudget;
  readonly #kinds: KindRules;
  /** True if the model of the verdict allows stale reads without an excuse. */
  readonly #isLagging: boolean;
  readonly #windows: ReadonlyMap<Excuse, readonly LossWindow[]>;
  readonly #usedWindows = new Set<LossWindow>();
  #history: LoadedHistory | undefined;
  #verdict: JudgeVerdict;
  #undecided: string | undefined;

  constructor(recorded: JudgedViolations, excuses: readonly Excuse[], run: RunEvidence) {
    const allowance = deriveAllowance({ ...run.allowance, permissions: excuses });
    const context = { verdict: recorded.verdict, faults: run.faults };
    this.#run = { ...run, allowance };
    this.#excuses = excuses;
    this.#recorded = recorded;
    this.#verdict = recorded.verdict;
    this.#context = context;
    this.#budget = new AnalysisBudget({ ...run, isMemoryShared: true });
    this.#kinds = new KindRules(excuses, allowance, context);
    this.#isLagging = MODELS.get(recorded.verdict.model)?.allows !== undefined;
    this.#windows = new Map(allowance.lost.map((one) => [one, findLossWindows(one, run)]));
  }

  async judge(): Promise<JudgedViolations> {
    const byCauses = Map.groupBy(this.#recorded.violations, (one) =>
      this.#kinds.findCover(one) ? '' : this.#nameCauses(one),
    );
    let violations: readonly ViolationGroup[] = byCauses.get('') ?? [];
    byCauses.delete('');
    for (const suspects of byCauses.values())
      violations = violations.concat(await this.#explain(suspects, violations));
    violations = violations.concat(await this.#confirm(violations));
    if (byCauses.size === 0 && violations.length === this.#recorded.violations.length)
      return this.#recorded;
    const failing = this.#listUnexcused(violations);
    if (failing.length > 0) {
      if (this.#undecided === undefined)
        this.#verdict = markExplainedKeys(this.#verdict, violations, failing);
      // A proven violation decides the run.
      this.#undecided = undefined;
    }
    const hasCheck = this.#usedWindows.size > 0 || this.#undecided !== undefined;
    return { verdict: this.#verdict, violations, ...(hasCheck && { losses: this.#summarize() }) };
  }

  /** Returns the violations that the excuses by kind have hidden. Those excuses stand if the check is too slow. */
  async #confirm(violations: readonly ViolationGroup[]): Promise<readonly ViolationGroup[]> {
    const [kinds, undecided] = [this.#kinds, this.#undecided];
    const done = violations.filter(
      (one) => !kinds.findCover(one) || kinds.isExcusedOnlyByKind(one),
    );
    const keys = new Set(done.map(({ key }) => key));
    const doubtful = violations.filter((one) => !keys.has(one.key) && kinds.needsConfirmation(one));
    const found: ViolationGroup[] = [];
    for (const [causes, suspects] of Map.groupBy(doubtful, (one) => this.#nameCauses(one))) {
      if (causes === '') continue;
      found.push(...this.#listUnexcused(await this.#explain(suspects, found)));
    }
    this.#undecided = undecided;
    return found;
  }

  #nameCauses(violation: ViolationGroup): string {
    return this.#listCauses(violation)
      .map((one) => this.#excuses.indexOf(one))
      .join();
  }

  /** Lists the excuses whose weakening may explain a violation. */
  #listCauses(violation: ViolationGroup): readonly Excuse[] {
    const [{ model }, run] = [this.#verdict, this.#run];
    return this.#excuses.filter(
      (one) =>
        isInScope(one, violation, this.#context) &&
        (((this.#windows.get(one)?.length ?? 0) > 0 &&
          mayFollowFromLoss(violation, one, model, run)) ||
          (mayFollowFromFlawedWrites(violation, one, model, run) &&
            hasFlawedWrites(this.#locateFlaws(new Set([one])))) ||
          // A broken invariant has no kind by which stale reads could be excused.
          (violation.invariant !== undefined && isLagPermission(one))),
    );
  }

  #weakensWrites(excuse: Excuse): boolean {
    const hasWindows = (this.#windows.get(excuse)?.length ?? 0) > 0;
    return hasWindows || hasFlawedWrites(this.#locateFlaws(new Set([excuse])));
  }

  #listUnexcused(violations: readonly ViolationGroup[]): readonly ViolationGroup[] {
    return violations.filter((one) => !one.explainedBy && !this.#kinds.findCover(one));
  }

  #locateFlaws(causes: ReadonlySet<Excuse>): AllowedFlaws {
    const { allowance } = this.#run;
    const own = deriveAllowance({ ...allowance, permissions: [...causes] });
    const stale = allowance.stale.filter((one) => !one.invariant || causes.has(one));
    const allowed = locateFlaws({ ...own, stale }, this.#run);
    return this.#isLagging ? { ...allowed, stale: [EVERYWHERE] } : allowed;
  }

  /** @param suspects - violations with the same possible causes */
  async #explain(
    suspects: readonly ViolationGroup[],
    settled: readonly ViolationGroup[],
    earlier: Iterable<Excuse> = [],
  ): Promise<readonly ViolationGroup[]> {
    const causes = new Set([...earlier, ...suspects.flatMap((one) => this.#listCauses(one))]);
    const needed = new Set([...causes].filter((one) => this.#weakensWrites(one)));
    const allowed = this.#locateFlaws(causes);
    const windows = [...causes].flatMap((loss) => this.#windows.get(loss) ?? []);
    for (const window of windows) this.#usedWindows.add(window);
    const deferred: ViolationGroup[] = [];
    const ofModel = this.#recorded.violations.filter(({ invariant }) => invariant === undefined);
    const namedKeys = new Set(ofModel.map(({ key }) => key));
    const isSame = (scope: Scope, one: Scope): boolean => isSameScope(scope, one, namedKeys);
    // A flaw that cannot cause the suspects may still explain another violation on their keys.
    const hasOtherCause = (one: ViolationGroup): boolean =>
      this.#listCauses(one).some((each) => !causes.has(each));
    const lagEndNs = allowed.stale.length > 0 ? this.#run.finalReadsNs : -Infinity;
    let open = suspects;
    let remaining: readonly ViolationGroup[] = [];
    for (const weakening of listWeakenings(windows, lagEndNs)) {
      if (open.length === 0) break;
      const scopes = open.map(({ key, invariant }) => ({
        key,
        ...(invariant !== undefined && { invariant }),
      }));
      // A model that allows stale reads has accepted the keys on which only the final reads show a loss.
      const others = this.#isLagging && weakening.cutNs === Infinity ? [{ key: null }] : [];
      const request = { weakening, allowed, scopes: [...scopes, ...others], namedKeys };
      const findings = await this.#recheck(request);
      if (findings.needsLag === true && !this.#isLagging)
        for (const one of this.#run.allowance.stale.filter(isLagPermission)) needed.add(one);
      // The recorded violations may lie in a window.
      const evidence = this.#chooseEvidence(
        findings,
        windows.length === 0 ? open : [],
        hasOtherCause,
      );
      const found = evidence.filter((one) => {
        // The key null counts the invalid keys that a verdict does not list.
        const isRequested = one.key === null || scopes.some((scope) => isSame(scope, one));
        if (!isRequested && !(others.length > 0 && one.kind === 'lost-write')) return false;
        const cover = this.#kinds.findCover(one);
        if (cover !== undefined) needed.add(cover);
        else if (hasOtherCause(one)) deferred.push(one);
        return cover === undefined && !hasOtherCause(one);
      });
      if (findings.verdict !== undefined && found.length > 0)
        this.#verdict = preferEvidence(this.#verdict, findings.verdict, found);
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
    const endNs =
      hasFlawedWrites(allowed) || windows.length === 0
        ? Infinity
        : Math.max(...windows.map((one) => one.endNs));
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

  /**
   * A kind explains more than the bare result of a search, which replaces only the kind `other`.
   *
   * @param recorded - the violations that explain a key for which the check has no kinds
   */
  #chooseEvidence(
    { classified, late }: RecheckFindings,
    recorded: readonly ViolationGroup[],
    hasOtherCause: (one: ViolationGroup) => boolean,
  ): readonly ViolationGroup[] {
    const kinds = this.#kinds;
    const lateKeys = new Set(late.map(({ key }) => key));
    const ofLateKeys = late.flatMap((result) => {
      if (hasOtherCause(result)) return [result];
      const isOfKey = ({ key }: ViolationGroup): boolean => key === result.key;
      const own = classified.filter(isOfKey);
      const named = this.#listUnexcused(own.length > 0 ? own : recorded.filter(isOfKey)).filter(
        ({ kind }) => kind !== 'other',
      );
      if (named.length > 0) return named;
      const isExcused =
        this.#listUnexcused(own).length === 0 && own.some((one) => kinds.isExcusedOnlyByKind(one));
      return isExcused ? own : [result];
    });
    return [
      ...kinds.resolveMissedWrites(classified.filter(({ key }) => !lateKeys.has(key))),
      ...ofLateKeys,
    ];
  }

  async #recheck(request: RecheckRequest): Promise<RecheckFindings> {
    const [run, budget] = [this.#run, this.#budget];
    try {
      const onRead = (): void => budget.throwIfExhausted();
      onRead();
      const history = (this.#history ??= await readHistory(run.history, { onRead }));
      const checked = {
        path: run.history,
        history,
        verdict: this.#recorded.verdict,
        checkFile: run.checkFile,
        weakReadsEndNs: run.allowance.hasWeakReads ? run.finalReadsNs : -Infinity,
      };
      const result = await recheckRun(checked, request, budget);
      const { verdict, operations, late = [], needsLag } = result;
      this.#undecided ??= result.undecided;
      const ids = new Set(operations?.map(({ id }) => id));
      const failed = listOperations(history.columns.refused).filter(({ id }) => !ids.has(id));
      const columns = operations && columnsOf(operations, failed);
      const classified = verdict ? await classifyVerdict(verdict, { ...run, columns }) : [];
      return {
        verdict,
        needsLag,
        classified: classified.filter(
          ({ kind }) => !this.#isLagging || (kind !== 'stale-read' && kind !== 'stale-or-lost'),
        ),
        late: late.map((one) => toLateViolation(one, run, request.allowed)),
      };
    } catch (error) {
      if (error instanceof ReadAbortedError) this.#undecided ??= BUDGET_ENDED;
      else if (error instanceof UserError) this.#undecided ??= `${error.message}: ${error.why}`;
      else throw error;
      return { classified: [], late: [] };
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
