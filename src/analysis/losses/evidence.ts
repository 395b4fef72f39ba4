import { allowsLoss } from '../../contracts/allowance.ts';
import { toExcuse } from '../anomalies/excuses.ts';
import type { JudgeVerdict } from '../../results/verdict.ts';
import type { ViolationGroup } from '../anomalies/violation.ts';
import type { LateObserver } from './recheck.ts';
import { type AllowedFlaws, hasFlawedWrites } from './weakening.ts';
import type { RunEvidence } from '../anomalies/classify.ts';

/** In a run that fails, the keys that show only the declared loss come last. */
export function markExplainedKeys(
  verdict: JudgeVerdict,
  violations: readonly ViolationGroup[],
  failing: readonly ViolationGroup[],
): JudgeVerdict {
  const lost = violations.filter(({ explainedBy }) => explainedBy?.map(toExcuse).some(allowsLoss));
  const keys = new Set(lost.map(({ key }) => key));
  for (const { key } of failing) keys.delete(key);
  const explained = verdict.failures
    .filter(({ key }) => keys.has(key))
    .map((one) => ({ ...one, isWithinLoss: true as const }));
  return {
    ...verdict,
    failures: [...verdict.failures.filter(({ key }) => !keys.has(key)), ...explained],
  };
}

export function toLateViolation(
  { key, f, isFreshRead, isOnlyStale, operation }: LateObserver,
  run: RunEvidence,
  allowed: AllowedFlaws,
): ViolationGroup {
  const { description, line, invokeTime } = operation;
  const despite = hasFlawedWrites(allowed)
    ? 'even with the declared flaws'
    : 'whichever operations are lost in the windows';
  const explanation = `${description} (line ${line}) cannot be linearized, ${despite}`;
  const texts = { summary: explanation, explanation, facts: [], furtherFacts: [] };
  const example = () => ({ ...texts, key, operations: [operation], line, faults: [] });
  const tally = { name: 'undiagnosed', count: 1, rank: -line, example } as const;
  // A deposed primary may serve a read after its window only if the final reads have ended that window.
  const mayBeStale =
    isFreshRead &&
    !hasFlawedWrites(allowed) &&
    run.hasWeakReads &&
    !run.conditions.listUnmetBetween(invokeTime, invokeTime).includes('leader-change');
  const timing = run.conditions.findTiming([
    { invokeTime, returnTime: operation.returnTime ?? invokeTime },
  ]);
  return {
    ...timing,
    kind: isOnlyStale ? 'stale-read' : mayBeStale ? 'stale-or-lost' : 'other',
    key,
    f,
    count: 1,
    explanation,
    tallies: [tally],
  };
}
