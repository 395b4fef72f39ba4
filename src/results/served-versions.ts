import type { HistoryEvent } from '../../checker/index.ts';
import type { FaultRecord } from '../contracts/fault-record.ts';
import type { RunIsolation } from './run-isolation.ts';
import type { JudgeVerdict, ReportedOperation, ServedVersion } from './verdict.ts';
import { wholeLines } from './whole-lines.ts';

/** The data that determines which version each node ran at any time. */
export interface VersionHistory {
  /** The version that all nodes started with. */
  readonly first: string;
  readonly faults: readonly FaultRecord[];
}

type Served = Pick<ReportedOperation, 'node' | 'servedBy' | 'invokeTime' | 'returnTime'>;

/** Annotates each violation and its explanation with the versions that served its operations. */
export async function withVersions(
  verdict: JudgeVerdict,
  history: VersionHistory,
  historyFile: string,
): Promise<JudgeVerdict> {
  if (verdict.transactions !== undefined) {
    return {
      ...verdict,
      transactions: await labelTransactions(verdict.transactions, history, historyFile),
    };
  }
  const labelled = <T extends { readonly sentence: string }>(
    violation: T,
    operations: readonly Served[],
  ): T => {
    const versions = servedVersions(operations, history);
    return versions.length === 0
      ? violation
      : { ...violation, versions, sentence: `${labelOf(versions)} ${violation.sentence}` };
  };
  const { total, worst } = verdict.stale;
  return {
    ...verdict,
    failures: verdict.failures.map((failure) => {
      const proof = failure.counterexample?.operations.filter(({ isWeak }) => !isWeak) ?? [];
      return labelled(failure, [failure.couldNotPlace, ...proof]);
    }),
    stale: { total, worst: worst && labelled(worst, [worst.read, worst.overwrittenBy]) },
  };
}

/**
 * Labels each transaction of an anomaly with a version, using the node and time of its invocation.
 */
async function labelTransactions(
  result: RunIsolation,
  history: VersionHistory,
  historyFile: string,
): Promise<RunIsolation> {
  const lines = new Set(result.anomalies.flatMap((anomaly) => anomaly.lines));
  const labels = new Map<number, string>();
  let number = 0;
  for await (const line of wholeLines(historyFile)) {
    if (labels.size === lines.size) break;
    if (!lines.has(++number)) continue;
    const { node, time }: Required<HistoryEvent> = JSON.parse(line);
    const asked = { node, servedBy: null, invokeTime: time, returnTime: null };
    labels.set(number, ` ${labelOf(servedVersions([asked], history))}`);
  }
  const anomalies = result.anomalies.map((anomaly) => ({
    ...anomaly,
    transactions: anomaly.transactions.map(
      (text, i) => text + (labels.get(anomaly.lines[i] ?? 0) ?? ''),
    ),
  }));
  return { ...result, anomalies };
}

function labelOf(versions: readonly ServedVersion[]): string {
  return `[${versions.map(({ node, version }) => `${node} ran ${version}`).join(', ')}]`;
}

/**
 * Returns the versions of the nodes that received or served the operations; two for a node that
 * changed.
 */
export function servedVersions(
  operations: readonly Served[],
  { first, faults }: VersionHistory,
): readonly ServedVersion[] {
  const changes = faults
    .flatMap((fault) => (fault.outcome === 'injected' ? (fault.seen ?? []) : []))
    .filter((look) => look.type === 'restart');
  const found = new Map<string, ServedVersion>();
  for (const { node: asked, servedBy, invokeTime, returnTime } of operations) {
    for (const node of [servedBy, asked].filter((one) => one !== null)) {
      for (const time of [invokeTime, returnTime].filter((one) => one !== null)) {
        const last = changes.findLast(
          (look) => look.node === node && look.version !== undefined && look.version.atNs <= time,
        );
        const version = last?.version?.after ?? first;
        found.set(`${node} ${version}`, { node, version });
      }
    }
  }
  return [...found.values()];
}
