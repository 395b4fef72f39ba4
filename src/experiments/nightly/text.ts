import { plural } from '../../lib/text.ts';
import { SELF_TEST_SEED_COUNT } from './simulated.ts';
import { exitCodeName } from '../../report/index.ts';
import { clopperPearsonInterval } from '../../analysis/statistics/proportion.ts';
import { EXIT } from '../../lib/exit-codes.ts';
import { toneOfExit } from '../../report/text/exit.ts';
import { formatCommit } from './commit.ts';
import type { CombinationResult, NightlyFinding, NightlyResult } from './result.ts';
import { describeSubject } from '../../report/subject-facts.ts';

/** Returns the state of a finding. In JSON, a reopened one is `new`. */
export function labelState({
  state,
  reopened,
}: NightlyFinding): 'new' | 'reopened' | 'recurring' | undefined {
  return state === 'new' && reopened ? 'reopened' : state;
}

/** Whether a run or a trial has passed. */
function hasTestedAnything({ cells, hunts = [], reasons }: NightlyResult): boolean {
  const hasPassedRun = ({ cell, runs }: CombinationResult): boolean => {
    const failed = reasons.filter(({ subject }) => subject === cell);
    // A retried run has no reason of its own, so the reasons also count the runs.
    const counted = failed.find((one) => one.runs !== undefined)?.runs?.of ?? runs;
    return (
      counted >
      failed.reduce(
        (sum, one) => sum + (one.exit === EXIT.thresholdBroken ? 0 : (one.runs?.count ?? runs)),
        0,
      )
    );
  };
  const plain = cells.filter(({ cell }) => !hunts.some((one) => one.cell === cell));
  return hunts.some(({ trials }) => trials.passed > 0) || plain.some(hasPassedRun);
}

/** Returns a headline such as `2 findings (1 new, 1 recurring), 1 fixed`. */
export function describeFindingCount(result: NightlyResult): string {
  const { findings, absentFindings = [], cells, exit, blind } = result;
  const count = (all: readonly (string | undefined)[], ...labels: readonly string[]) =>
    labels.flatMap((label) => {
      const { length } = all.filter((one) => one === label);
      return length === 0 ? [] : `${length} ${label}`;
    });
  const seen = count(findings.map(labelState), 'new', 'reopened', 'recurring').join(', ');
  const [open, unchanged] = ['not yet confirmed as fixed', 'did not recur on the same code'];
  const absent = absentFindings.map(({ state, passedOn }) =>
    state !== 'open' ? state : passedOn === 'same' ? unchanged : open,
  );
  const withoutFinding =
    cells.length === 0 && exit === EXIT.pass
      ? 'nothing to do'
      : !hasTestedAnything(result)
        ? 'could not test'
        : blind !== null
          ? 'proved nothing'
          : toneOfExit(exit) === 'doubt'
            ? 'could not test everything'
            : exit === EXIT.pass
              ? 'nothing found'
              : exitCodeName(exit);
  const head =
    findings.length === 0
      ? withoutFinding
      : plural(findings.length, 'finding') + (seen && ` (${seen})`);
  return [head, ...count(absent, 'fixed', open, unchanged)].join(', ');
}

export function describeCommit({ commit }: NightlyResult): string | undefined {
  return commit && `Commit ${formatCommit(commit)}.`;
}

export function describeNightlyTotals({ exit, seconds, cells: all }: NightlyResult): string {
  const runs = all.reduce((sum, cell) => sum + cell.runs, 0);
  const ran = all.filter((cell) => cell.runs > 0).length;
  return (
    `${plural(runs, 'run')} covering ${ran} of ${plural(all.length, 'combination')} in ` +
    `${formatElapsedSeconds(seconds)}; exit ${exit}, ${exitCodeName(exit)}.`
  );
}

/** Describes each store crash in a self-test. The lines are also JUnit test case names. */
export function describeSelfTestCrashes({ controlCrashes = [] }: NightlyResult): readonly string[] {
  return controlCrashes.map(
    ({ cell, seed, crash = 'a node crashed', directory = 'no directory' }) =>
      `Crash in a self-test run of ${cell}, seed ${seed}: ${crash} (${directory})`,
  );
}

export function describePrograms({ programs = [] }: NightlyResult): readonly string[] {
  return programs.map(
    (program) =>
      `Target ${program.target}: ${describeSubject({ target: program.target, program }).line}`,
  );
}

/** Describes how many planted bugs the self-tests detected, and the limits of that result. */
export function describeSelfTests(result: NightlyResult): string {
  const { exit, controls, earlierControls: earlier, findings, blind, cells: own } = result;
  if (own.length === 0 && exit === EXIT.pass)
    return 'Nothing to do: the suite has fewer combinations than shards.';
  if (blind !== null) return `This nightly run proved nothing: ${blind}.`;
  const { planted, found } = controls;
  if (planted === 0) {
    const limits = describeSelfTestCaveats(result);
    if (findings.length > 0)
      return ['The findings show that the suite can detect a bug.', ...limits].join(' ');
    if (limits.length > 0) return limits.join(' ');
    return 'No bug was planted, so the detection rate of this nightly run is unknown.';
  }
  const passedPrefix = exit === EXIT.pass ? 'Passed. ' : '';
  const all = { count: found + earlier.found, of: planted + earlier.planted };
  const over = earlier.planted === 0 ? '' : `; over all nightly runs ${all.count} of ${all.of}`;
  const { low, high } = clopperPearsonInterval(all);
  const interval = `detection rate ${Math.round(low * 100)} to ${Math.round(high * 100)} %, 95 % confidence interval`;
  return [
    `${passedPrefix}Self-tests detected ${found} of ${plural(planted, 'planted bug')}${over} (${interval}).`,
    ...describeSelfTestCaveats(result),
  ].join(' ');
}

function describeSelfTestCaveats(result: NightlyResult): readonly string[] {
  const { controls, clientControls, maskedControls = 0 } = result;
  const { simulated = [], controlCrashes = [] } = result;
  const crashed = `The store crashed in ${plural(controlCrashes.length, 'self-test run')}, which a bug in the client cannot explain. Such a run counts as neither detected nor missed.`;
  const inClient = clientControls?.planted ?? 0;
  const which =
    inClient === controls.planted
      ? 'Every bug was'
      : `${inClient} of the ${controls.planted} ${inClient === 1 ? 'was' : 'were'}`;
  const client = `${which} planted in the client, which tests recording and checking but not the store's failover.`;
  const simulator = `A simulated self-test searches up to ${SELF_TEST_SEED_COUNT} seeds for its planted bug.`;
  const masked = `Not counted: ${plural(maskedControls, 'self-test run')} whose violations were excused as known failures. The suite would miss a real bug of this kind.`;
  return [
    ...(inClient > 0 ? [client] : []),
    ...(simulated.length > 0 && inClient < controls.planted ? [simulator] : []),
    ...(maskedControls > 0 ? [masked] : []),
    ...(controlCrashes.length > 0 ? [crashed] : []),
  ];
}

/** Returns the sentence that introduces the reproduction command of a finding. */
export function describeReproduction(again: NightlyFinding['again']): string {
  if (again === null) return 'No command to reproduce this finding is available.';
  const { runs, failed, otherFindings = 0, how } = again;
  const others = `${plural(otherFindings, 'run')} had another finding`;
  if (runs === 0 && otherFindings > 0)
    return `Reproduction ${how} is undecided, because ${others}:`;
  if (runs === 0)
    return 'The time budget ended before a reproduction was attempted. To attempt one, run:';
  const rest = otherFindings > 0 ? `; a further ${others}` : '';
  return failed > 0
    ? `Reproduced in ${failed} of ${runs} runs ${how}${rest}:`
    : `Not reproduced in ${plural(runs, 'run')} ${how}${rest}:`;
}

export function formatElapsedSeconds(seconds: number): string {
  return seconds < 120 ? `${seconds} s` : `${Math.round(seconds / 60)} min`;
}
