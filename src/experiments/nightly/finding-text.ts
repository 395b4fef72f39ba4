import { plural } from '../../lib/text.ts';
import type { Block } from '../../report/result-page.ts';
import { ASSUMED_COMMITS, listBisectCommands } from './bisection.ts';
import { formatCommit } from './commit.ts';
import type { AbsentFinding } from './finding-states.ts';
import type { NightlyFinding } from './result.ts';
import { formatElapsedSeconds, labelState } from './text.ts';
import type { NightAndCommit } from './tracked-findings.ts';

/** Returns `2026-12-31 (commit 0123456789ab)`. The name of a nightly run starts with its date. */
function formatNight({ night, commit }: NightAndCommit): string {
  const date = night.replace(/^(\d{4})(\d\d)(\d\d)T.*/s, '$1-$2-$3');
  return commit === undefined ? date : `${date} (commit ${formatCommit(commit)})`;
}

const STATE_TITLES = { new: 'New', reopened: 'Reopened', recurring: 'Recurring' };

/** Returns `New: DIAGNOSIS`, or else the name. The results of earlier versions have no state. */
export function titleFinding(finding: NightlyFinding): string {
  const [state, title] = [labelState(finding), finding.diagnosis?.title ?? finding.name];
  return state === undefined ? title : `${STATE_TITLES[state]}: ${title}`;
}

export function describeLife({
  state,
  since,
  lastWithout,
  reopened,
}: NightlyFinding): string | undefined {
  if (since === undefined) return undefined;
  if (reopened)
    return `Reopened on ${formatNight(since)}. It was first seen on ${formatNight(reopened.firstSeen)}, and confirmed as fixed on ${formatNight(reopened.fixed)}.`;
  const first = `${state === 'new' ? 'New on' : 'First seen on'} ${formatNight(since)}.`;
  if (!lastWithout) return `${first} No earlier search of this store has passed.`;
  const isSame = since.commit !== undefined && since.commit.id === lastWithout.commit?.id;
  return `${first} The last nightly run without it was on ${formatNight(lastWithout)}${isSame ? ', with the same commit' : ''}.`;
}

export function buildBisection({ bisection, since }: NightlyFinding): readonly Block[] {
  if (!bisection) return [];
  const { commits, seconds, build } = bisection;
  const range =
    commits === null
      ? `if there are ${ASSUMED_COMMITS} commits`
      : `for ${plural(commits, 'commit')}`;
  const caveats = [
    ...(build === null
      ? ['If the store needs a build, add --build COMMAND, or set build in the suite.']
      : []),
    ...(since?.commit?.hasChanges === true
      ? ['The cause may also be among the local changes.']
      : []),
  ];
  return [
    [
      `Finding the commit takes about ${formatElapsedSeconds(seconds)} ${range}, plus the builds.`,
      ...caveats,
    ].join(' '),
    { type: 'command', command: listBisectCommands(bisection) },
  ];
}

const UNCOUNTED_PASS_TEXTS = {
  same: 'It did not recur on the same code. Only passes after a change can confirm a fix',
  other:
    'It did not recur, but only passes on a descendant of the failing commit can confirm a fix',
};

export function describeAbsence({
  name,
  title,
  passedOn,
  state,
  since,
  passes,
  passesToConfirm,
  why,
}: AbsentFinding): string {
  const count = plural(passes, 'time');
  const details = {
    fixed:
      passes === 0
        ? 'Its seed has passed in the simulator.'
        : `Its replay has passed ${count} in a row, which confirms a fix with 95 % confidence.`,
    open:
      (passedOn === 'same' || passedOn === 'other'
        ? UNCOUNTED_PASS_TEXTS[passedOn]
        : passesToConfirm === null
          ? 'Its replay has never failed, so no pass confirms a fix'
          : `Its replay has passed ${passes} of the ${passesToConfirm} times that confirm a fix`) +
      (why === null ? '.' : `; ${why}.`),
    expected: 'Its replay still has the violation, which is now excused.',
    unconfirmed: `It is no longer replayed, because ${why}.`,
  };
  return `${title === undefined ? '' : `${title}. `}${name}. First seen on ${formatNight(since)}. ${details[state]}`;
}
