import { includesIsolation } from '../../checker/index.ts';
import type { ReportedAnomaly, TransactionJson } from './transaction-line.ts';

/** What the verdict of a run says about the isolation of its transactions. */
export interface RunIsolation extends Pick<
  TransactionJson,
  'isolation' | 'levels' | 'strongest' | 'anomalies'
> {
  /**
   * What was examined. The balances of a bank can refute a level, but cannot prove one: there
   * `levels` is never true, and `strongest` is empty.
   */
  readonly by: 'dependencies' | 'balances';
}

/** The anomalies that break the level of the run, the worst first. */
export function forbiddenAnomalies({
  isolation,
  anomalies,
}: Pick<RunIsolation, 'isolation' | 'anomalies'>): readonly ReportedAnomaly[] {
  return anomalies.filter(({ breaks }) => breaks.some((its) => includesIsolation(isolation, its)));
}

/** The anomalies that were found, and that the level of the run allows. */
export function allowedAnomalies(transactions: RunIsolation): readonly ReportedAnomaly[] {
  const forbidden = forbiddenAnomalies(transactions);
  return transactions.anomalies.filter((anomaly) => !forbidden.includes(anomaly));
}

/** An anomaly in one line. */
export function anomalySentence({ name, sentences }: ReportedAnomaly): string {
  return `${name}: ${sentences.join('; ')}`;
}

/** The worst anomaly that breaks the level of the run, in one line. */
export function worstAnomalySentence(transactions: RunIsolation | undefined): string | undefined {
  const [worst] = transactions === undefined ? [] : forbiddenAnomalies(transactions);
  return worst && anomalySentence(worst);
}
