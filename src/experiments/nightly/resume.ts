/** Decides whether an unfinished nightly run is continued. A result belongs to the code that it tested. */
import { type Commit, formatCommit, isSameCode } from './commit.ts';
import type { NightlyLog } from './log.ts';
import type { LoggedRun, NightlyStartOrEndEntry } from './log-line.ts';

/** The same command resumes an unfinished nightly run within this time. */
const RESUME_WINDOW_MS = 24 * 3600 * 1000;

type Lines = Pick<NightlyLog, 'runs' | 'marks'>;
export type SuiteAndShard = Pick<NightlyStartOrEndEntry, 'suite' | 'shard'>;

interface PresentCode {
  readonly commit: Commit | undefined;
  /** The hash of each combination, by name. */
  readonly versions: ReadonlyMap<string, string>;
  /** The hashes as release 0.6.0 computed them. They miss some modules, which only a commit covers. */
  readonly shallowVersions?: ReadonlyMap<string, string> | undefined;
}

/** Returns the begin marks of the killed or interrupted nightly runs since the last finished one. */
export function listUnfinishedNights(
  marks: Lines['marks'],
  which: SuiteAndShard,
): readonly NightlyStartOrEndEntry[] {
  const own = marks.filter(({ suite, shard }) => suite === which.suite && shard === which.shard);
  return own.slice(own.findLastIndex(({ type }) => type === 'end') + 1);
}

/** Returns undefined if the nightly run can be resumed. Where a commit is unknown, the hashes decide. */
export function explainWhyNotResumed(
  log: Lines,
  { night, at }: NightlyStartOrEndEntry,
  now: PresentCode,
): string | undefined {
  const { commit, versions, shallowVersions } = now;
  if (Date.now() - Date.parse(at) >= RESUME_WINDOW_MS) return 'it began more than 24 hours ago';
  // Release 0.6.0 resumed a night on any commit, so each line is compared.
  const own = [...log.marks, ...log.runs].filter((line) => line.night === night);
  const tested = own.flatMap((line) => line.commit ?? []);
  const other = commit && tested.find((one) => !isSameCode(one, commit));
  if (other !== undefined)
    return other.id === commit?.id
      ? 'it tested other local changes'
      : `it tested the commit ${formatCommit(other)}`;
  const isCurrent = ({ cell, version, commit: own }: LoggedRun): boolean =>
    version === versions.get(cell) ||
    (own !== undefined && commit !== undefined && version === shallowVersions?.get(cell));
  const changed = log.runs.find((run) => run.night === night && !isCurrent(run));
  return changed && `the program or the options of ${changed.cell} have changed`;
}
