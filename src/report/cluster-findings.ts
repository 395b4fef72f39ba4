import { EXIT, type ExitCode } from '../lib/exit-codes.ts';
import type { ClusterFinding } from '../results/cluster-log.ts';

const SEVERITIES: Readonly<
  Record<ClusterFinding['severity'], { readonly headline: string; readonly exit: ExitCode }>
> = {
  violation: { headline: 'PROTOCOL VIOLATION', exit: EXIT.violation },
  stall: { headline: 'NO PROGRESS', exit: EXIT.thresholdBroken },
  warning: { headline: 'PROTOCOL WARNING', exit: EXIT.pass },
};

export function exitCodeOfFinding({ severity }: ClusterFinding): ExitCode {
  return SEVERITIES[severity].exit;
}

export function findingHeadline({ severity, check }: ClusterFinding): string {
  const { headline } = SEVERITIES[severity];
  return severity === 'stall' ? headline : `${headline}  ${check}`;
}

/** Formats a finding as one line. */
export function describeClusterFinding(finding: ClusterFinding): string {
  return `${findingHeadline(finding)}: ${finding.sentence}`;
}
