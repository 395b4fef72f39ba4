import type { IsolationResult, ReportedAnomaly } from '../../checker/index.ts';

/** What the verdict of a run says about the isolation of its transactions. */
export interface RunIsolation extends IsolationResult {
  /**
   * What was examined. The balances of a bank can refute a level, but cannot prove one: there
   * `levels` is never true, and `strongest` is empty.
   */
  readonly by: 'dependencies' | 'balances';
}

/** The anomalies that break the level of the run, the worst first. */
export function forbiddenAnomalies(
  result: IsolationResult | undefined,
): readonly ReportedAnomaly[] {
  return result?.anomalies.filter(({ isAllowed }) => !isAllowed) ?? [];
}

/** An anomaly in one line. */
export function anomalySentence({ name, sentences }: ReportedAnomaly): string {
  return `${name}: ${sentences.join('; ')}`;
}

/** The worst anomaly that breaks the level of the run, in one line. */
export function worstAnomalySentence(result: IsolationResult | undefined): string | undefined {
  const [worst] = forbiddenAnomalies(result);
  return worst && anomalySentence(worst);
}
