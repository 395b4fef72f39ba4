import type { RunResults } from '../record.ts';
import { describeExitCode } from './exit.ts';
import type { EarlyStopReason } from '../../results/cluster-log.ts';
import { assertNever } from '../../lib/assert.ts';
import { formatTimeSinceStart } from '../../lib/duration.ts';

export function hasStall({ findings }: Pick<RunResults, 'findings'>): boolean {
  return findings.some(({ severity }) => severity === 'stall');
}

/** Formats the exit code of a run, such as `exit 1, violation`. */
export function describeRunExit(run: RunResults): string {
  const { outcome } = run;
  if (outcome === undefined) return 'the run did not finish';
  return `exit ${outcome.exit}, ${describeExitCode(outcome.exit, hasStall(run))}`;
}

/** Names a key. JUnit test cases have this name, so it must not change. */
export function formatKeyLabel(key: string | null): string {
  return key === null ? 'the object' : `key ${key}`;
}

export function describeEarlyStop(end: EarlyStopReason): string {
  const at = formatTimeSinceStart(end.atNs);
  switch (end.type) {
    case 'violation':
      return `stopped at ${at}, at the first violation (--stop-on-violation)`;
    case 'crash':
      return `stopped at ${at}, at the crash of ${end.node}`;
    case 'stall':
      return `stopped at ${at}, because the store made no progress`;
    case 'disk':
      return (
        `stopped at ${at}: ${formatMebibytes(end.usedBytes)} of ${formatMebibytes(end.maxBytes)} ` +
        'written, and the rest is reserved for the results (--max-disk)'
      );
    case 'requests':
      return `stopped at ${at}, because the rest of the request limit is reserved for the final reads (--request-limit)`;
    default:
      return assertNever(end);
  }
}

function formatMebibytes(bytes: number): string {
  return `${(bytes / 1024 ** 2).toFixed(1)} MiB`;
}
