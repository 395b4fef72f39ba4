import { formatDuration } from '../../lib/duration.ts';
import { onOneLine } from '../../lib/one-line.ts';
import {
  allowedAnomalies,
  forbiddenAnomalies,
  type RunIsolation,
} from '../../rundir/run-isolation.ts';
import type { ReportedAnomaly } from '../../rundir/transaction-line.ts';
import { verdictHeadline } from '../../rundir/verdict-headline.ts';
import type { JudgeVerdict } from '../../rundir/verdict.ts';

/** The verdict of a run with transactions: plain text that ends with a newline. */
export function explainRunIsolation(verdict: JudgeVerdict, transactions: RunIsolation): string {
  const lines = [
    verdictHeadline(verdict),
    ...isolationFacts(verdict, transactions).map((fact) => `  ${fact}`),
    ...transactions.anomalies.flatMap((its) => [
      '',
      its.name,
      ...its.sentences,
      ...its.transactions,
    ]),
  ];
  return `${lines.map(onOneLine).join('\n')}\n`;
}

/** What every report says below the headline, one line each. */
export function isolationFacts(
  { completed, crashed, failed, elapsedNs, unknown }: JudgeVerdict,
  transactions: RunIsolation,
): readonly string[] {
  const { isolation } = transactions;
  return [
    `${completed} ${completed === 1 ? 'transaction' : 'transactions'} committed, ` +
      `${crashed} with unknown outcome, ${failed} aborted · judged in ${formatDuration(elapsedNs)}`,
    ...named(`anomalies that ${isolation} forbids`, forbiddenAnomalies(transactions)),
    ...named(`anomalies that ${isolation} allows`, allowedAnomalies(transactions)),
    ...(completed === 0 ? [] : levelsKept(transactions)),
    ...unknown.map(
      ({ reason }) => `not decided (${reason}): gong check with a larger --budget may decide it`,
    ),
  ];
}

function named(label: string, anomalies: readonly ReportedAnomaly[]): readonly string[] {
  const names = new Set(anomalies.map(({ name }) => name));
  return names.size === 0 ? [] : [`${label}: ${[...names].join(', ')}`];
}

function levelsKept({ by, strongest, levels }: RunIsolation): readonly string[] {
  if (by === 'balances') {
    return ['balances can refute a level, but cannot prove one: --workload list-append can'];
  }
  const open = Object.entries(levels).flatMap(([level, its]) => (its === 'unknown' ? [level] : []));
  const none = open.length === 0 ? 'none' : 'not known';
  return [
    `strongest isolation that this history keeps: ${strongest.join(' and ') || none}`,
    ...(open.length === 0 ? [] : [`undecided: ${open.join(', ')}`]),
  ];
}
