import { formatDuration, MILLISECOND, SECOND } from '../../../lib/duration.ts';
import type { Scenario, ScheduledFault, ScheduledOperation } from '../scenario.ts';
import type { ShrinkCandidateGenerator, FailingRun, ShrinkPass } from './candidate.ts';
import { variantsWithFewerNodes, withoutLastSpareNode } from './nodes.ts';
import { simplifyProfile } from './profile.ts';
import {
  mapScriptedOperations,
  removeTimeInterval,
  listScheduleTimestamps,
  roundSchedule,
} from './time.ts';
import { pinVictimsToOneNode } from './victims.ts';

/** The passes that remove the most come first, which makes later runs cheap. */
export const SHRINK_PASSES: readonly ShrinkPass[] = [
  truncateAtViolation,
  keepScheduleSuffix,
  proposeFewerFaults,
  removeTimeIntervals,
  convertLoadToScript,
  proposeFewerOperations,
  proposeFewerNodes,
  removeIdleGaps,
  proposeShorterFaults,
  reduceClientLoad,
  simplifyProfile,
  resetUnusedLoadSettings,
  pinVictimsToOneNode,
];

/** The cosmetic passes, which run once at the end because further shrinking would undo them. */
export const FINAL_SHRINK_PASSES: readonly ShrinkPass[] = [proposeRoundedTimes];

/** Removes everything that is scheduled after the violation. */
function* truncateAtViolation(best: () => FailingRun): ShrinkCandidateGenerator {
  const { scenario, result } = best();
  const { violation, verdict, clientsBeganNs } = result;
  if (violation === undefined || verdict !== undefined) {
    yield* proposeShorterDurations(best);
    return;
  }
  const durationNs = Math.max(MILLISECOND, Math.ceil(violation.atNs - clientsBeganNs));
  if (durationNs >= scenario.durationNs) return;
  yield {
    what: 'end the run at the violation',
    scenario: truncateScenario(scenario, durationNs),
    isSimpler: true,
  };
}

/** The budget for the seeds of one suffix, in units of a full run. */
const SUFFIX_SEARCH_COST_RUNS_MAX = 12;
/** The fixed overhead of every run: the first election and the time after the last heal. */
const RUN_SETUP_AND_RECOVERY_MS = 1500;
const SEEDS_PER_SUFFIX_MAX = 300;

/**
 * Keeps only a suffix of the schedule, since early events rarely matter. The suffix is effectively
 * a new run, so many seeds are tried.
 */
function* keepScheduleSuffix(best: () => FailingRun): ShrinkCandidateGenerator {
  for (const ms of [250, 500, 1000, 2000, 4000, 8000, 16_000]) {
    const { scenario, result } = best();
    if (result.violation === undefined) return;
    const endNs = Math.min(scenario.durationNs, result.violation.atNs - result.clientsBeganNs);
    const fromNs = Math.max(0, endNs - ms * MILLISECOND);
    if (fromNs < scenario.durationNs / 4) return;
    const wholeMs = RUN_SETUP_AND_RECOVERY_MS + scenario.durationNs / MILLISECOND;
    const isTaken = yield {
      what: `keep only the last ${ms} ms of the schedule`,
      scenario: removeTimeInterval(scenario, { fromNs: 0, toNs: fromNs }),
      seeds: Math.min(
        SEEDS_PER_SUFFIX_MAX,
        Math.ceil((SUFFIX_SEARCH_COST_RUNS_MAX * wholeMs) / (RUN_SETUP_AND_RECOVERY_MS + ms)),
      ),
    };
    if (isTaken) return;
  }
}

/** Shortens a run whose violation is found only by the history check at the end. */
function* proposeShorterDurations(best: () => FailingRun): ShrinkCandidateGenerator {
  for (const share of [1 / 16, 1 / 8, 1 / 4, 1 / 2, 3 / 4, 7 / 8, 15 / 16]) {
    const { scenario } = best();
    const durationNs = Math.ceil(scenario.durationNs * share);
    if (
      yield { what: `keep ${share} of the run`, scenario: truncateScenario(scenario, durationNs) }
    )
      return;
  }
}

function truncateScenario(scenario: Scenario, durationNs: number): Scenario {
  const begins = ({ atNs }: { readonly atNs: number }): boolean => atNs < durationNs;
  return {
    ...scenario,
    durationNs,
    faults: scenario.faults.filter(begins).map((fault) => ({
      ...fault,
      durationNs: Math.min(fault.durationNs, durationNs - fault.atNs),
    })),
    load: mapScriptedOperations(scenario, (operations) => operations.filter(begins)),
  };
}

function* proposeFewerFaults(best: () => FailingRun): ShrinkCandidateGenerator {
  yield* removeItemsByBisection<ScheduledFault>('faults', {
    list: () => best().scenario.faults,
    having: (faults) => ({ ...best().scenario, faults }),
  });
}

/** Replaces the workload with its recorded operations, so that single ones can be removed. */
function* convertLoadToScript(best: () => FailingRun): ShrinkCandidateGenerator {
  const { scenario, result } = best();
  if (scenario.load.operations !== undefined) return;
  const operations = result.history.flatMap(
    ({ type, time, node, f, key, value }): readonly ScheduledOperation[] => {
      const atNs = time - result.clientsBeganNs;
      if (type !== 'invoke' || node === undefined || atNs >= scenario.durationNs) return [];
      return [{ atNs, node, f, ...(key === undefined ? {} : { key }), value }];
    },
  );
  const load = { ...scenario.load, operations };
  // This removes nothing by itself, but it enables later passes and is worth trying with other
  // seeds.
  yield {
    what: 'script the operations',
    scenario: { ...scenario, load },
    isSimpler: true,
    share: 0.5,
  };
}

function* proposeFewerOperations(best: () => FailingRun): ShrinkCandidateGenerator {
  yield* removeItemsByBisection<ScheduledOperation>('operations', {
    list: () => best().scenario.load.operations ?? [],
    having: (operations) => ({ ...best().scenario, load: { ...best().scenario.load, operations } }),
  });
}

/**
 * Removes list items by the complement step of ddmin (Zeller & Hildebrandt 2002): all items, then
 * halves, down to single items.
 */
function* removeItemsByBisection<T>(
  what: string,
  of: { readonly list: () => readonly T[]; readonly having: (list: readonly T[]) => Scenario },
): ShrinkCandidateGenerator {
  for (let size = of.list().length; size >= 1; size = size === 1 ? 0 : Math.ceil(size / 2)) {
    // Start from the end, where a removal changes the least.
    let end = of.list().length;
    while (end > 0) {
      const list = of.list();
      const start = Math.max(0, end - size);
      const rest = [...list.slice(0, start), ...list.slice(end)];
      const gone = list.length - rest.length;
      yield {
        what: `remove ${gone} ${what}`,
        scenario: of.having(rest),
        share: gone / list.length / 2,
      };
      end = start;
    }
  }
}

/** Removes equal time intervals from the schedule, from halves down to 1/32. */
function* removeTimeIntervals(best: () => FailingRun): ShrinkCandidateGenerator {
  for (let parts = 2; parts <= 32; parts *= 2) {
    const lengthNs = Math.ceil(best().scenario.durationNs / parts);
    if (lengthNs < 10 * MILLISECOND) return;
    let fromNs = 0;
    while (fromNs < best().scenario.durationNs) {
      const { scenario } = best();
      const toNs = Math.min(fromNs + lengthNs, scenario.durationNs);
      const isTaken = yield {
        what: `remove ${formatDuration(toNs - fromNs)} from the schedule`,
        scenario: removeTimeInterval(scenario, { fromNs, toNs }),
        share: fractionOfRunRemoved(toNs - fromNs, scenario),
      };
      if (!isTaken) fromNs += lengthNs;
    }
  }
}

/** Gaps are not shrunk while the schedule has more boundaries than this. */
const GAP_PASS_TIMESTAMPS_MAX = 60;

/** Removes all, most or half of each gap between two scheduled events. */
function* removeIdleGaps(best: () => FailingRun): ShrinkCandidateGenerator {
  for (let at = listScheduleTimestamps(best().scenario).length - 1; at > 0; at--) {
    for (const kept of [0, 0.1, 0.5]) {
      const { scenario } = best();
      const times = listScheduleTimestamps(scenario);
      if (times.length > GAP_PASS_TIMESTAMPS_MAX) return;
      const [fromNs, toNs] = [times[at - 1], times[at]];
      if (fromNs === undefined || toNs === undefined || toNs - fromNs < MILLISECOND) break;
      const keptNs = Math.ceil((toNs - fromNs) * kept);
      const isTaken = yield {
        what: `shorten an idle gap of ${formatDuration(toNs - fromNs)}`,
        scenario: removeTimeInterval(scenario, { fromNs: fromNs + keptNs, toNs }),
        share: fractionOfRunRemoved(toNs - fromNs - keptNs, scenario),
      };
      if (isTaken) break;
    }
  }
}

function* proposeShorterFaults(best: () => FailingRun): ShrinkCandidateGenerator {
  for (let at = best().scenario.faults.length - 1; at >= 0; at--) {
    for (const share of [0.1, 0.5, 0.8]) {
      const { scenario } = best();
      const fault = scenario.faults[at];
      if (fault === undefined || fault.durationNs < 10 * MILLISECOND) break;
      const durationNs = Math.ceil(fault.durationNs * share);
      const faults = scenario.faults.with(at, { ...fault, durationNs });
      yield { what: 'shorten a fault', scenario: { ...scenario, faults } };
    }
  }
}

/** Reduces the concurrency and rate of a load that could not be scripted. */
function* reduceClientLoad(best: () => FailingRun): ShrinkCandidateGenerator {
  const { load } = best().scenario;
  if (load.operations !== undefined) return;
  for (const concurrency of [1, 2, Math.ceil(load.concurrency / 2)]) {
    const { scenario } = best();
    if (concurrency >= scenario.load.concurrency) break;
    const fewer = { ...scenario, load: { ...scenario.load, concurrency } };
    if (yield { what: `use ${concurrency} clients`, scenario: fewer }) break;
  }
  for (const share of [0.1, 0.5]) {
    const { scenario } = best();
    const { ratePerSecond } = scenario.load;
    if (ratePerSecond === null || ratePerSecond < 1) break;
    const slower = { ...scenario.load, ratePerSecond: ratePerSecond * share };
    if (yield { what: 'lower the request rate', scenario: { ...scenario, load: slower } }) break;
  }
}

function* proposeFewerNodes(best: () => FailingRun): ShrinkCandidateGenerator {
  while ((best().scenario.spares ?? 0) > 0) {
    const scenario = withoutLastSpareNode(best().scenario);
    if (!(yield { what: 'remove a spare node', scenario })) break;
  }
  const { nodes } = best().scenario;
  // Try three nodes first: two is an unusual cluster size, and a single node has no peers.
  for (const count of [3, 2, 1, 4, 5, 6]) {
    if (count >= nodes || count >= best().scenario.nodes) continue;
    for (const scenario of variantsWithFewerNodes(best().scenario, count)) {
      const share = (nodes - count) / nodes;
      if (yield { what: `use ${count} nodes`, scenario, share }) break;
    }
  }
}

/** Resets the load settings that scripted operations make irrelevant. */
function* resetUnusedLoadSettings(best: () => FailingRun): ShrinkCandidateGenerator {
  const { scenario } = best();
  const { workload, operations } = scenario.load;
  if (operations === undefined) return;
  const plain = { concurrency: 1, keyOps: 100, values: null, settings: {}, ratePerSecond: null };
  const load = { workload, ...plain, deadlineNs: SECOND, operations };
  if (JSON.stringify(load) === JSON.stringify(scenario.load)) return;
  yield { what: 'reset the load settings', scenario: { ...scenario, load }, isSimpler: true };
}

/** Rounds the scheduled times for readability. */
function* proposeRoundedTimes(best: () => FailingRun): ShrinkCandidateGenerator {
  for (const unitNs of [10 * MILLISECOND, MILLISECOND]) {
    const { scenario } = best();
    const isRound = (ns: number): boolean => ns % unitNs === 0;
    if (listScheduleTimestamps(scenario).every(isRound)) return;
    const rounded = roundSchedule(scenario, unitNs);
    if (yield { what: 'round the times', scenario: rounded, isSimpler: true }) return;
  }
}

/** Returns the fraction of a run that removing `cutNs` of its schedule saves. */
function fractionOfRunRemoved(cutNs: number, { durationNs }: Scenario): number {
  return cutNs / (durationNs + RUN_SETUP_AND_RECOVERY_MS * MILLISECOND);
}
