/** The failures in a log, and what the log says about their causes. */
import { hash } from 'node:crypto';
import type { FindingCause } from '../../results/finding.ts';
import { isRecord } from '../../targets/responses.ts';
import { classifyFaults, inferCause, type ShrunkFaults } from '../outcome/finding-cause.ts';
import type { LoggedReplay, LoggedRun, ReplayContent } from './log-line.ts';

/** Returns the searches, the replays that recurred, and each repeat with another finding as a run of that finding. */
export function listDecidingRuns(runs: readonly LoggedRun[]): readonly LoggedRun[] {
  return runs.flatMap(({ otherFinding, ...run }) =>
    run.purpose === 'search' || run.replayed === 'recurred' || otherFinding !== undefined
      ? [
          {
            ...run,
            ...otherFinding,
            ...(otherFinding && run.purpose === 'replay' && { purpose: 'repeat' as const }),
          },
        ]
      : [],
  );
}

/** Returns an id that survives a merge of shards. A name is not unique, as two bugs may share it. */
export function identifyFailure({ at, cell, seed, finding, priorFaults }: LoggedRun): string {
  return hash('sha256', `${at} ${cell} ${seed} ${finding} ${priorFaults?.join()}`).slice(0, 12);
}

/** Returns a function that gives the cause of a failure, including what its shrinking has shown. */
export function collectCauses(
  replays: readonly LoggedReplay[],
): (failure: LoggedRun, id: string) => FindingCause {
  const contents = new Map(
    replays.map(({ origin, night, cell, finding, content }) => [
      origin ?? `${night} ${cell} ${finding}`,
      content,
    ]),
  );
  return (failure, id) => {
    const { night, cell, finding, kind = failure.anomaly } = failure;
    const content = contents.get(id) ?? contents.get(`${night} ${cell} ${finding}`);
    return inferCause({ ...failure, kind }, content && readShrunkFaults(content));
  };
}

/** Returns undefined if the replay has never failed, or does not name all of its faults. */
function readShrunkFaults({
  faults,
  options,
  reproduction,
}: ReplayContent): ShrunkFaults | undefined {
  if (!reproduction?.failed || !Array.isArray(faults)) return undefined;
  const { audit, auditFaults = audit === true ? undefined : 'none' } = options;
  if (typeof auditFaults !== 'string') return undefined;
  const planned = reproduction.failsWithoutFaults ? [] : faults.filter(isRecord);
  const ofAudit = auditFaults === 'none' ? [] : auditFaults.split(',').map((one) => one.split(':'));
  const all = [...planned.map((one) => [one['kind'], one['shape']]), ...ofAudit];
  return {
    classes: classifyFaults(
      all.map(([kind, shape]) => ({ kind: String(kind), shape: String(shape) })),
    ),
    areNeeded: planned.length > 0,
  };
}
