import type { Diagnosis } from './diagnosis.ts';
import type { JudgeVerdict, NonLinearizableKeyReport } from './verdict.ts';

export type Circumstances = Pick<Diagnosis, 'circumstances' | 'isClientSuspected'>;

type FailedKeys = Pick<JudgeVerdict, 'keys' | 'failures'>;

/** Nanoseconds since the start of a run. */
export interface ViolationTiming {
  readonly violationNs: number;
  /** Infinity if the run had no fault. */
  readonly firstFaultNs: number;
}

const CLIENT = 'a client that ignores the key or misreads results';

/**
 * States in one sentence what the faults and the other keys suggest about a violation.
 *
 * @param timing - undefined without data on faults; the sentence then says nothing about them
 */
export function assessCircumstances(verdict: FailedKeys, timing?: ViolationTiming): Circumstances {
  const { keys, failures } = verdict;
  const allFailed =
    keys.total > 1 && keys.invalid === keys.total && `all ${keys.total} keys failed`;
  if (timing === undefined)
    return allFailed
      ? { circumstances: `${allFailed}, so the cause is frequent, or is ${CLIENT}` }
      : {};
  const { violationNs, firstFaultNs } = timing;
  const isBeforeFaults = ({ couldNotPlace }: NonLinearizableKeyReport): boolean =>
    (couldNotPlace.returnTime ?? Infinity) < firstFaultNs;
  if (violationNs >= firstFaultNs && !failures.some(isBeforeFaults)) {
    return {
      circumstances:
        'a fault preceded the violation; a run with --nemesis none shows whether it needs one',
    };
  }
  const fact = `no fault preceded ${violationNs < firstFaultNs ? 'the violation' : 'the first violation'}`;
  const cause = failures.some(mayHaveOverlaps)
    ? 'a race'
    : 'a race with background work, as no operations overlapped, or an error in the logic';
  if (!allFailed) return { circumstances: `${fact}, which suggests ${cause}` };
  return {
    circumstances: `${fact} and ${allFailed}, which suggests ${cause}, or ${CLIENT}`,
    isClientSuspected: true,
  };
}

function mayHaveOverlaps({ stuck, explanation }: NonLinearizableKeyReport): boolean {
  const { concurrent, lastPlaced } = stuck;
  if (explanation === undefined || concurrent.length > 0) return true;
  if (explanation.changes.some(({ overlaps }) => overlaps.length > 0)) return true;
  return lastPlaced
    .toSorted((a, b) => a.id - b.id)
    .some((one, i, all) => (all[i + 1]?.invokeTime ?? Infinity) < (one.returnTime ?? Infinity));
}
