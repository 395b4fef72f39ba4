import type { JudgeVerdict } from '../../results/verdict.ts';
import type { ViolationGroup } from '../anomalies/violation.ts';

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

function preferAnomalies<T extends { readonly anomalies: readonly { readonly name: string }[] }>(
  recorded: T,
  weakened: T | undefined,
): T {
  const first = weakened?.anomalies ?? [];
  const others = recorded.anomalies.filter(({ name }) => first.every((one) => one.name !== name));
  return { ...recorded, anomalies: [...first, ...others] };
}
