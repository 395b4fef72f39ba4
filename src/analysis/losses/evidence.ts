import type { JudgeVerdict } from '../../results/verdict.ts';
import type { ViolationGroup } from '../anomalies/violation.ts';
import type { LateObserver } from './recheck.ts';
import type { RunEvidence } from '../anomalies/classify.ts';

/** Puts the counterexamples of a weakened history first, because the recorded one may show only the documented loss. */
export function preferEvidence(
  verdict: JudgeVerdict,
  weakened: JudgeVerdict,
  violations: readonly ViolationGroup[],
): JudgeVerdict {
  const failures = weakened.failures
    .filter(({ key }) => violations.some((one) => one.key === key))
    .map((one) => ({ ...one, isBeyondLoss: true as const }));
  const others = verdict.failures.filter(({ key }) => failures.every((one) => one.key !== key));
  const { transactions, eventual, findings } = verdict;
  return {
    ...verdict,
    failures: [...failures, ...others],
    ...(transactions && { transactions: preferAnomalies(transactions, weakened.transactions) }),
    ...(eventual && { eventual: preferAnomalies(eventual, weakened.eventual) }),
    ...(findings && {
      findings: {
        ...preferAnomalies(findings, weakened.findings),
        words: (weakened.findings ?? findings).words,
      },
    }),
  };
}

/** In a run that fails, the keys that show only the declared loss come last. */
export function markExplainedKeys(
  verdict: JudgeVerdict,
  violations: readonly ViolationGroup[],
  failing: readonly ViolationGroup[],
): JudgeVerdict {
  const keys = new Set(violations.filter(({ explainedBy }) => explainedBy).map(({ key }) => key));
  for (const { key } of failing) keys.delete(key);
  const explained = verdict.failures
    .filter(({ key }) => keys.has(key))
    .map((one) => ({ ...one, isWithinLoss: true as const }));
  return {
    ...verdict,
    failures: [...verdict.failures.filter(({ key }) => !keys.has(key)), ...explained],
  };
}

function preferAnomalies<T extends { readonly anomalies: readonly { readonly name: string }[] }>(
  recorded: T,
  weakened: T | undefined,
): T {
  const first = weakened?.anomalies ?? [];
  const others = recorded.anomalies.filter(({ name }) => first.every((one) => one.name !== name));
  return { ...recorded, anomalies: [...first, ...others] };
}

export function toLateViolation(
  { key, f, isRead, operation }: LateObserver,
  run: RunEvidence,
): ViolationGroup {
  const { description, line, invokeTime } = operation;
  const explanation = `${description} (line ${line}) cannot be linearized, whichever operations are lost in the windows`;
  const texts = { summary: explanation, explanation, facts: [], furtherFacts: [] };
  const example = () => ({ ...texts, key, operations: [operation], line, faults: [] });
  const tally = { name: 'undiagnosed', count: 1, rank: -line, example } as const;
  // A deposed primary may serve a read after its window only if the final reads have ended that window.
  const mayBeStale =
    isRead &&
    run.hasWeakReads &&
    !run.conditions.listUnmetBetween(invokeTime, invokeTime).includes('leader-change');
  const timing = run.conditions.findTiming([
    { invokeTime, returnTime: operation.returnTime ?? invokeTime },
  ]);
  return {
    ...timing,
    kind: mayBeStale ? 'stale-or-lost' : 'other',
    key,
    f,
    count: 1,
    explanation,
    tallies: [tally],
  };
}
