import type { FaultRecord } from '../contracts/fault-record.ts';
import type { JudgeVerdict, ReportedOperation, ServedVersion } from './verdict.ts';

/** What says which version a node ran at which time. */
export interface VersionHistory {
  /** The version that all nodes started with. */
  readonly first: string;
  readonly faults: readonly FaultRecord[];
}

type Served = Pick<ReportedOperation, 'node' | 'servedBy' | 'invokeTime' | 'returnTime'>;

/** Adds to each violation the versions that served its operations. Its sentence then begins with them. */
export function withVersions(verdict: JudgeVerdict, history: VersionHistory): JudgeVerdict {
  const labelled = <T extends { readonly sentence: string }>(
    violation: T,
    operations: readonly Served[],
  ): T => {
    const versions = servedVersions(operations, history);
    const label = versions.map(({ node, version }) => `${node} ran ${version}`).join(', ');
    return label === ''
      ? violation
      : { ...violation, versions, sentence: `[${label}] ${violation.sentence}` };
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

/** The versions of the nodes that were asked or that answered. A node that changed meanwhile has two. */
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
