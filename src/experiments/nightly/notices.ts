/** States what a nightly run does not know. A notice changes neither the exit code nor the headline. */
import { plural } from '../../lib/text.ts';
import { type Commit, formatCommit, isSameCode } from './commit.ts';
import { groupRunsByFinding } from './findings.ts';
import type { NightlyLog } from './log.ts';
import type { NightlyStartOrEndEntry } from './log-line.ts';
import { decideNightlyOutcome } from './outcome.ts';
import { listUnfinishedNights } from './resume.ts';
import { EXIT } from '../../lib/exit-codes.ts';

const MISSING_LOG_NOTICE =
  'No log of an earlier nightly run was found, so no earlier finding was replayed. Unless this is the first night, restore nights/log.jsonl.';

/** Reports a missing log, and the unfinished nightly runs, whose failures may be in no summary. */
export function describeEarlierNights(
  { runs, marks }: Pick<NightlyLog, 'runs' | 'marks'>,
  mark: Pick<NightlyStartOrEndEntry, 'night' | 'suite' | 'shard'>,
): readonly string[] {
  const others = marks.filter(({ suite, night }) => suite === mark.suite && night !== mark.night);
  if (others.length === 0) return [MISSING_LOG_NOTICE];
  return listUnfinishedNights(others, mark).flatMap(({ night }) => {
    const own = runs.filter((run) => run.night === night);
    const { exit, reasons } = decideNightlyOutcome(own, []);
    if (exit === EXIT.pass) return [];
    const found = groupRunsByFinding(own).map(({ name }) => name);
    const commit = own.findLast((run) => run.exit !== EXIT.pass)?.commit;
    const on = commit === undefined ? '' : ` on commit ${formatCommit(commit)}`;
    const result =
      found.length > 0 ? `found ${found.join('; ')}` : `had exit code ${exit}: ${reasons[0]?.text}`;
    return `The unfinished nightly run ${night}${on} ${result}. Its runs do not count for this one.`;
  });
}

/** @param skipped - see `ResolvedSuite.skipped` */
export function describeSkipped(skipped: readonly string[]): readonly string[] {
  const [first, ...others] = skipped;
  const more = others.length === 0 ? '' : `, and ${plural(others.length, 'more part')}`;
  return first === undefined ? [] : [`A part of the suite was NOT TESTED (${first})${more}.`];
}

/** The store may have been built before, so Gong cannot tell which runs the change has affected. */
export function describeChangedCheckout(
  before: Commit | undefined,
  after: Commit | undefined,
): readonly string[] {
  if (before === undefined || after === undefined || isSameCode(before, after)) return [];
  const change =
    before.id === after.id ? 'Tracked files changed' : `HEAD moved to ${after.id.slice(0, 12)}`;
  return [`${change} during this nightly run, so its later runs may have tested other code.`];
}
