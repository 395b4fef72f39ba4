import { reproductionRate } from '../hunt/shrink.ts';
import { formatCommit, isOtherCode } from './commit.ts';
import { joinHuntCoverage } from './hunt-coverage.ts';
import { chooseDiagnosis } from './findings.ts';
import type { PlantedBugDetectionCounts } from './detection-rate.ts';
import { decideOutcome, type FailureReason, makeInfraFailureReason } from '../outcome/outcome.ts';
import {
  listTestedPrograms,
  type NightlyFinding,
  type MergeableNightlyResult,
  sortNewFirst,
  withWorstExitCode,
} from './result.ts';
import { describeFailure, mayBeOneFinding, type ScopedFailure } from './tracked-findings.ts';
import { defined } from '../../lib/assert.ts';
import { EXIT } from '../../lib/exit-codes.ts';
import type { Shard } from '../../lib/shard.ts';

/**
 * Combines shards into the result that a single machine would have reported.
 *
 * @param shards - distinct shards of one suite; not empty
 * @param night - the name of the merged nightly run
 */
export function joinShards(
  shards: readonly MergeableNightlyResult[],
  night: string,
): MergeableNightlyResult {
  const { suite, shard } = defined(shards[0], 'there is no shard to join');
  const combinations = shards.find((each) => each.combinations.length > 0)?.combinations ?? [];
  const missing = missingShards(shards, shard).map(
    (each) => `shard ${formatShard(each)} is missing, so its combinations have no results`,
  );
  const { exit, reasons } = decideOutcome(
    [],
    [...shards.flatMap(attributeReasonsToShard), ...missing.map(makeInfraFailureReason)],
  );
  // Every shard has the hunts.
  const cells = new Map(
    Array.from(
      Map.groupBy(
        shards.flatMap((each) => each.cells),
        ({ cell }) => cell,
      ),
      ([cell, own]) => {
        const runs = own.reduce((sum, one) => sum + one.runs, 0);
        const lastAt =
          own
            .flatMap((one) => one.lastAt ?? [])
            .toSorted()
            .at(-1) ?? null;
        const joined = { cell, runs, exit: null, why: null, lastAt };
        return [
          cell,
          (own.length === 1 ? own[0] : undefined) ??
            withWorstExitCode(joined, { exit, reasons, excused: [] }),
        ];
      },
    ),
  );
  const names = [...new Set([...combinations, ...cells.keys()])];
  const seen = shards.flatMap((each) => each.findings);
  const findings = joinFindings(seen);
  const blind = shards.flatMap((each) =>
    each.blind === null ? [] : [`on shard ${formatShard(each.shard)} ${each.blind}`],
  );
  // Each shard has a part of the runs of a hunt.
  const { durability } = decideOutcome(
    shards
      .flatMap((each) => each.durability ?? [])
      .map((one) => ({ subject: one.subject, exit: EXIT.pass, durability: one })),
  );
  // Only `--force` joins such shards. Their result belongs to no single commit.
  const commits = shards.flatMap(({ commit }) => commit ?? []);
  const isMixed = commits.some((one) => commits.some((other) => isOtherCode(one, other)));
  return {
    schema: 1,
    night,
    suite,
    startedAt: shards.map(({ startedAt }) => startedAt).toSorted()[0] ?? '',
    exit,
    reasons,
    excused: shards.flatMap(({ excused }) => excused),
    ...(durability && { durability }),
    seconds: shards.reduce((sum, { seconds }) => sum + seconds, 0),
    findings,
    controls: sumDetections(shards.map(({ controls }) => controls)),
    clientControls: sumDetections(shards.flatMap(({ clientControls }) => clientControls ?? [])),
    maskedControls: shards.reduce((sum, { maskedControls = 0 }) => sum + maskedControls, 0),
    controlCrashes: shards.flatMap(({ controlCrashes = [] }) => controlCrashes),
    // All shards plan from the same log, so the largest count includes the others.
    earlierControls: shards
      .map(({ earlierControls }) => earlierControls)
      .reduce((a, b) => (b.planted > a.planted ? b : a)),
    blind: blind.length === 0 || findings.length > 0 ? null : blind.join('; '),
    cells: names.map(
      (cell) => cells.get(cell) ?? { cell, runs: 0, exit: null, why: null, lastAt: null },
    ),
    problems: [...missing, ...new Set(shards.flatMap(({ problems }) => problems))],
    shard: { index: 1, count: 1 },
    programs: listTestedPrograms(shards.flatMap(({ programs = [] }) => programs)),
    commit: isMixed ? undefined : commits[0],
    notices: [
      ...(isMixed ? [describeMixedCommits(shards)] : []),
      ...new Set(shards.flatMap(({ notices = [] }) => notices)),
    ],
    absentFindings: shards
      .flatMap(({ absentFindings = [] }) => absentFindings)
      .filter(
        ({ id, name }) => !seen.some((one) => (id && one.id ? one.id === id : one.name === name)),
      ),
    hunts: joinHuntCoverage(shards.flatMap(({ hunts = [] }) => hunts)),
    combinations: names,
    simulated: names.flatMap((id) =>
      shards.flatMap(({ simulated }) => simulated.filter(({ cell }) => cell === id)),
    ),
  };
}

export function formatShard({ index, count }: Shard): string {
  return `${index}/${count}`;
}

function describeMixedCommits(shards: readonly MergeableNightlyResult[]): string {
  const each = shards.flatMap(({ shard, commit }) =>
    commit === undefined ? [] : `${formatCommit(commit)} (shard ${formatShard(shard)})`,
  );
  return `The shards tested different code: ${each.join(', ')}.`;
}

function attributeReasonsToShard({
  reasons,
  shard,
}: MergeableNightlyResult): readonly FailureReason[] {
  const name = `shard ${formatShard(shard)}`;
  return reasons.map((reason) => ({ ...reason, subject: reason.subject ?? name }));
}

function sumDetections(all: readonly PlantedBugDetectionCounts[]): PlantedBugDetectionCounts {
  return {
    planted: all.reduce((sum, { planted }) => sum + planted, 0),
    found: all.reduce((sum, { found }) => sum + found, 0),
  };
}

function missingShards(
  shards: readonly MergeableNightlyResult[],
  { count }: Shard,
): readonly Shard[] {
  const there = new Set(shards.map(({ shard }) => shard.index));
  return Array.from({ length: count }, (_, i) => ({ index: i + 1, count })).filter(
    ({ index }) => !there.has(index),
  );
}

/** Shards agree on the id of an earlier finding. Only its cause tells whether they share a new one. */
function groupFindings(all: readonly NightlyFinding[]): readonly (readonly NightlyFinding[])[] {
  const identify = ({ name, cause, runs: [run] }: NightlyFinding): ScopedFailure => ({
    finding: name,
    ...(run && describeFailure(run)),
    cause,
  });
  const isEarlier = ({ state, reopened }: NightlyFinding): boolean =>
    state === 'recurring' || !!reopened;
  const areOne = (one: NightlyFinding, other: NightlyFinding): boolean =>
    one.id !== undefined && other.id !== undefined && isEarlier(one) && isEarlier(other)
      ? one.id === other.id
      : mayBeOneFinding(identify(one), identify(other));
  const groups: NightlyFinding[][] = [];
  for (const finding of all) {
    const group = groups.find((alike) => alike.every((one) => areOne(one, finding)));
    if (group === undefined) groups.push([finding]);
    else group.push(finding);
  }
  return groups;
}

/** Merges the findings of one cause, and keeps the command with the highest reproduction rate. */
function joinFindings(all: readonly NightlyFinding[]): readonly NightlyFinding[] {
  const joined = groupFindings(all)
    .map((alike): NightlyFinding => {
      const [again = null] = alike
        .flatMap((finding) => finding.again ?? [])
        .toSorted((a, b) => reproductionRate(b) - reproductionRate(a));
      const text = alike.find((finding) => finding.sentence !== null)?.sentence ?? null;
      const runs = alike.flatMap((finding) => finding.runs);
      // Shards that share a log see the finding of the first one as recurring.
      const [life] = sortNewFirst(alike.filter(({ state }) => state !== undefined));
      const bisection = alike.find((finding) => finding.bisection)?.bisection ?? null;
      return {
        ...life,
        ...(life && { bisection }),
        name: (life ?? alike[0])?.name ?? '',
        sentence: text,
        diagnosis: chooseDiagnosis(runs),
        runs,
        again,
      };
    })
    .toSorted((a, b) => b.runs.length - a.runs.length);
  return sortNewFirst(joined);
}
