import type { Commit } from './commit.ts';
import type {
  AbsentFinding,
  FindingLife,
  FindingStates,
  ReproductionCommand,
} from './finding-states.ts';
import { type HuntCoverage, listHuntCoverage } from './hunt-coverage.ts';
import { chooseDiagnosis, groupRunsByFinding } from './findings.ts';
import { isViolationOrCrashExit, type NightlyLog } from './log.ts';
import type { NightlyStartOrEndEntry, LoggedRun, TestedProgramWithTarget } from './log-line.ts';
import { EXIT } from '../../lib/exit-codes.ts';
import {
  type FailureReason,
  provedNothingReason,
  type OverallOutcome,
} from '../outcome/outcome.ts';
import { decideNightlyOutcome, abandonedTargetReasons } from './outcome.ts';
import { listSearches } from './searches.ts';
import { evaluateSelfTests, type SelfTestResults } from './self-test-results.ts';
import type { Shard } from '../../lib/shard.ts';

/** The output of `gong nightly --json` and the contents of `night.json`. */
export interface NightlyResult extends OverallOutcome, SelfTestResults {
  readonly schema: 1;
  readonly night: string;
  readonly suite: string;
  readonly startedAt: string;
  readonly seconds: number;
  readonly findings: readonly NightlyFinding[];
  readonly cells: readonly CombinationResult[];
  /** Descriptions of skipped combinations and abandoned targets. */
  readonly problems: readonly string[];
  /** Results of earlier versions lack this field and the following ones. */
  readonly shard?: Shard;
  /** All combinations of the suite, including those of other shards. */
  readonly combinations?: readonly string[];
  readonly simulated?: readonly SimulatedRunResult[];
  /** Up to 0.6.0: the passed search runs from before a change of the target, which do not count. */
  readonly supersededRuns?: number;
  readonly programs?: readonly TestedProgramWithTarget[];
  /** The state of the user's repository; absent outside a repository. */
  readonly commit?: Commit | undefined;
  /** The findings of earlier nightly runs that this one has not seen. */
  readonly absentFindings?: readonly AbsentFinding[];
  readonly hunts?: readonly HuntCoverage[];
}

/** The result of a simulated run, which is identical on every machine for the same seeds. */
export interface SimulatedRunResult {
  readonly cell: string;
  readonly seeds: string;
  readonly exit: number | null;
  /** A hash of all simulated events. */
  readonly digest: string | null;
  readonly finding: string | null;
  /** The command that reproduces the finding. */
  readonly again: string | null;
}

/** The results of earlier versions and of killed shards lack the fields of `FindingLife`. */
export interface NightlyFinding extends Partial<FindingLife> {
  readonly name: string;
  /** The explanation of the finding, from the first run that had it. */
  readonly sentence: string | null;
  /** Absent for a finding that is no violation of a history, and for the runs of earlier versions. */
  readonly diagnosis?: LoggedRun['diagnosis'];
  readonly runs: readonly LoggedRun[];
  /** The most reliable reproduction command; null if the run directory was deleted. */
  readonly again: ReproductionCommand | null;
}

export interface CombinationResult {
  readonly cell: string;
  /** The number of search runs in this nightly run. */
  readonly runs: number;
  /** The exit code of the combination's worst run; null if it did not run. */
  readonly exit: number | null;
  /** The reason why the worst run did not pass; null if it passed or a finding explains it. */
  readonly why: string | null;
  readonly lastAt: string | null;
}

export interface NightlySummaryInputs {
  readonly mark: Pick<NightlyStartOrEndEntry, 'night' | 'suite' | 'at'>;
  readonly shard: Shard;
  /** The names of the combinations of this shard, and of the whole suite. */
  readonly cells: readonly string[];
  readonly combinations: readonly string[];
  /** Combinations that cannot be run, each with the cause. */
  readonly leftOut: readonly string[];
  /** The reasons why the nightly run stopped before its budget was spent. */
  readonly problems: readonly FailureReason[];
  /** The reproduction command of each finding, by its id. */
  readonly repeats: ReadonlyMap<string, NightlyFinding['again']>;
  readonly states?: FindingStates | undefined;
  readonly commit?: Commit | undefined;
  readonly notices?: readonly string[];
}

/** A result with the fields that `gong merge` needs. */
export type MergeableNightlyResult = NightlyResult &
  Required<Pick<NightlyResult, 'shard' | 'combinations' | 'simulated'>>;

export function summarizeNightlyRun(
  log: Pick<NightlyLog, 'runs' | 'marks'>,
  context: NightlySummaryInputs,
): MergeableNightlyResult {
  const { mark, shard, cells, combinations, leftOut, problems } = context;
  const { night, suite } = mark;
  const { runs: all, marks } = log;
  const runs = all.filter((run) => run.night === night);
  const searches = runs.filter(({ purpose }) => purpose === 'search');
  const nights = new Set(marks.flatMap((each) => (each.suite === suite ? [each.night] : [])));
  const power = evaluateSelfTests(
    runs,
    all.filter((run) => run.night !== night && nights.has(run.night)),
  );
  // With more shards than combinations, some shards have nothing to run.
  const isIdle = cells.length > 0 && searches.length === 0;
  const unproved = isIdle ? 'no run was completed' : power.blind;
  const outcome = decideNightlyOutcome(runs, [
    ...problems,
    ...(unproved === null ? [] : [provedNothingReason(unproved)]),
  ]);
  const lastRuns = new Map(all.map((run) => [run.cell, run]));
  return {
    schema: 1,
    night,
    suite,
    startedAt: mark.at,
    ...outcome,
    seconds: Math.round(runs.reduce((sum, { seconds }) => sum + seconds, 0)),
    findings: listFindings(runs, context),
    ...power,
    // A resumed nightly run may include combinations that the suite no longer has.
    cells: [...new Set([...cells, ...searches.map(({ cell }) => cell)])].map((cell) => {
      const own = listSearches(runs.filter((run) => run.cell === cell));
      const lastAt = (own.at(-1) ?? lastRuns.get(cell))?.at ?? null;
      return withWorstExitCode({ cell, runs: own.length, exit: null, why: null, lastAt }, outcome);
    }),
    problems: [
      ...[...problems, ...abandonedTargetReasons(runs)].flatMap(({ exit, text }) =>
        exit === EXIT.interrupted || exit === EXIT.terminated ? [] : [text],
      ),
      ...leftOut,
    ],
    shard,
    combinations,
    simulated: simulatedRuns(searches, combinations),
    notices: context.notices ?? [],
    commit: context.commit ?? runs.at(-1)?.commit,
    absentFindings: context.states?.absent ?? [],
    hunts: listHuntCoverage(
      runs,
      all.filter((run) => run.night === night || nights.has(run.night)),
    ),
    programs: listTestedPrograms(searches.flatMap(({ program }) => program ?? [])),
  };
}

/** A run that did not start reports no version. It is listed only if no run of its target did. */
export function listTestedPrograms(
  all: readonly TestedProgramWithTarget[],
): readonly TestedProgramWithTarget[] {
  const known = new Set(all.flatMap(({ target, version }) => (version === null ? [] : [target])));
  const listed = all.filter(({ target, version }) => version !== null || !known.has(target));
  return [...new Map(listed.map((program) => [JSON.stringify(program), program])).values()];
}

/** Sets `exit` and `why` of a combination from the reasons of the nightly run. */
export function withWorstExitCode(
  cell: CombinationResult,
  outcome: OverallOutcome,
): CombinationResult {
  const worst = outcome.reasons.find(({ subject }) => subject === cell.cell);
  if (worst === undefined) return { ...cell, exit: cell.runs === 0 ? null : EXIT.pass, why: null };
  const { exit, text } = worst;
  return { ...cell, exit, why: isViolationOrCrashExit(exit) || text === '' ? null : text };
}

/** Lists the simulated runs in suite order, independent of the execution order. */
function simulatedRuns(
  searches: readonly LoggedRun[],
  combinations: readonly string[],
): readonly SimulatedRunResult[] {
  return combinations.flatMap((id) =>
    searches
      .flatMap(({ cell, seeds, exit, digest = null, finding = null, again = null }) =>
        cell === id && seeds !== undefined ? [{ cell, seeds, exit, digest, finding, again }] : [],
      )
      .toSorted((a, b) => Number.parseInt(a.seeds) - Number.parseInt(b.seeds)),
  );
}

function listFindings(
  all: readonly LoggedRun[],
  { repeats, states }: NightlySummaryInputs,
): readonly NightlyFinding[] {
  const findings = groupRunsByFinding(all, states?.tracked).map(({ name, tracked, runs }) => {
    const { id, cause } = tracked;
    const { again: replay, ...life } = states?.seen.get(id) ?? {};
    const command = runs.find(({ again }) => again !== undefined)?.again;
    const again =
      command === undefined
        ? ((replay && replay.runs > 0 && !repeats.get(id)?.runs ? replay : repeats.get(id)) ??
          replay ??
          null)
        : { command, how: 'in simulated time', failed: 1, runs: 1 };
    const sentence = (runs.find(({ finding }) => finding === name) ?? runs[0])?.sentence ?? null;
    return { name, cause, ...life, sentence, diagnosis: chooseDiagnosis(runs), runs, again };
  });
  return sortNewFirst(findings);
}

export function sortNewFirst(findings: readonly NightlyFinding[]): readonly NightlyFinding[] {
  return findings.toSorted(
    (a, b) => Number(a.state === 'recurring') - Number(b.state === 'recurring'),
  );
}
