import type { SeededRandomGenerator } from '../../lib/prng.ts';
import { chooseLargeShare } from '../../targets/large-values/sender.ts';
import { splitSetting } from '../../plan/flags/flag-values.ts';
import { readLocalRelease } from '../../plan/named-version.ts';
import type { ReplayOptions } from '../../plan/replay-file.ts';
import type { DrawnRounds } from './round-chain.ts';
import { crashLoop } from './scenarios/crash-series.ts';
import type { SearchSpace, WorkloadChoice } from './space.ts';
import { drawTransactionSettings, type TransactionMix } from './transaction-mix.ts';
import type { TurnKey, Turns } from './turns.ts';
import type { WorkloadMix } from './workload-rotation.ts';
import { needsOf } from '../../analysis/checks/table.ts';
import { FILL_SETTING, type Workload } from '../../contracts/workload.ts';
import { findLongestRoundTripNs } from '../../contracts/round-trips.ts';
import { selectSettings } from '../../plan/shared-run.ts';
import type { SystemUnderTest } from '../../plan/system.ts';

type Settings = Readonly<Record<string, string>>;

interface LaterTrial extends DrawnRounds {
  readonly rate: number;
  readonly turns: Turns;
  readonly transactions: TransactionMix;
  /** The value of `workload.fillMiB`, or 0. */
  readonly fillMiB: number;
}

export const WRITING_READ_SHARE = 0.2;
const READ_SHARES = [0.2, 0.5, 0.9];
/** At a lower rate for each workload, the highest read share would leave too few writes. */
const READ_HEAVY_RATE_MIN = 200;
/** Several times the usual thresholds for a checkpoint or a flush, which range from 4 to 64 MiB. */
const FILL_MIB = 256;
const FILL_NAME = `workload.${FILL_SETTING.name}`;
const OPTIONAL_SETTINGS_PROBABILITY = 0.45;
/** An election timeout should span ten round trips, and its randomization may double it. */
const ELECTION_ROUND_TRIPS_MIN = 20;

/** A workload has had each group of optional settings after two turns. The group `{}` counts its turns. */
function settingKey({ workload }: WorkloadChoice, group: Settings): TurnKey {
  return ['variants', `${workload.name} ${JSON.stringify(group)}`];
}

/** Returns the most that one trial writes to fill its nodes. In a hunt, the user's setting applies to these trials only. */
export function readFillMiB({ base }: SearchSpace): number {
  const given = base.workloads.flatMap(({ load }) => load.settings?.[FILL_SETTING.name] ?? []);
  return given[0] ?? FILL_MIB;
}

/** Running nodes have their own settings. */
export function findCommonSettings(base: SystemUnderTest): Settings {
  const { target, clusterKind } = base;
  if (!clusterKind.startsNodes) return {};
  const always = withoutUserSettings(base, target.huntSettings?.always);
  return { ...(suitsRoundTrips(base, always) && always), ...findShortLogSettings(base) };
}

/** An election timeout that the hunt has shortened too much would stall a correct store. */
function suitsRoundTrips(
  { target, explicitSettings, roundTrips }: SystemUnderTest,
  group: Settings,
): boolean {
  if (roundTrips === undefined) return true;
  const timeoutNs = (added: Settings): number =>
    target.electionTimeoutNsMax?.(target.resolveSettings({ ...added, ...explicitSettings })) ??
    Infinity;
  const neededNs = ELECTION_ROUND_TRIPS_MIN * findLongestRoundTripNs(roundTrips);
  return timeoutNs(group) >= Math.min(neededNs, timeoutNs({}));
}

/** Returns `SnapshotTraits.retainedWrites` under the settings of a hunt. */
export function countRetainedWrites(base: SystemUnderTest): number {
  const isShortened = Object.keys(findShortLogSettings(base)).length > 0;
  return isShortened ? 0 : (base.target.snapshots?.retainedWrites ?? 0);
}

/** Gong knows the release in advance only if it chooses the program and its settings. */
function findShortLogSettings(base: SystemUnderTest): Settings {
  const { name, snapshots, huntSettings } = base.target;
  if (!base.clusterKind.runsLocalPrograms || huntSettings === undefined) return {};
  if (snapshots === undefined || !('shortenLog' in snapshots)) return {};
  const release = readLocalRelease(name, base.namedVersion);
  return release === undefined ? {} : withoutUserSettings(base, snapshots.shortenLog(release));
}

/** The settings of a group depend on each other, so a user's value replaces the whole group. */
function withoutUserSettings(
  { explicitSettings }: SystemUnderTest,
  group: Settings = {},
): Settings {
  return Object.keys(group).some((name) => name in explicitSettings) ? {} : group;
}

/** A trial would be refused if its settings took away the promise that its workload checks. */
function keepsLeasePromise(
  { system: { target, settings, readMode, nodes }, workload }: WorkloadChoice,
  group: Settings,
): boolean {
  if (needsOf(workload).needsLeaseTerms !== true) return true;
  const context = { settings: { ...settings, ...group }, readMode, nodes, controlsNodes: true };
  return target.promises(context).leases !== undefined;
}

/**
 * Returns the values of `--set` for a trial, and the turns that they take.
 *
 * @param trial - undefined for the first trial, which keeps the default read share and draws no optional setting
 * @param workloads - all workloads of the hunt
 */
export function drawSettings(
  mix: WorkloadMix,
  given: ReplayOptions,
  trial: LaterTrial | undefined,
  random: SeededRandomGenerator,
  workloads: readonly Workload[],
): { readonly set: readonly string[]; readonly turns: readonly TurnKey[] } {
  const { system } = mix[0];
  const { target, clusterKind } = system;
  const common = findCommonSettings(system);
  const { always = {}, sometimes = [] } = target.huntSettings ?? {};
  const isWriting = trial?.isWriting === true;
  // One of the groups may make snapshots frequent, but Gong cannot know which.
  const probability = isWriting && trial.hasClassic ? 1 : OPTIONAL_SETTINGS_PROBABILITY;
  const hasHad = (one: WorkloadChoice, group: Settings): boolean =>
    (trial?.turns.count(settingKey(one, group)) ?? 0) > 0;
  const isOverdue = (group: Settings): boolean =>
    mix.some((one) => hasHad(one, {}) && !hasHad(one, group));
  const drawn = (trial === undefined || !clusterKind.startsNodes ? [] : sometimes)
    // A variation of the common settings may not suit the user's values.
    .filter((group) => Object.keys(group).every((name) => name in always === name in common))
    .filter((group) => random.float() < probability || isOverdue(group));
  const turns = trial && sometimes.length > 0 ? [{}, ...drawn] : [];
  const groups = drawn
    .map((group) => withoutUserSettings(system, group))
    .filter((group) => mix.every((one) => keepsLeasePromise(one, group)));
  const mayReadMostly = trial?.load === 'any' && trial.rate >= READ_HEAVY_RATE_MIN * mix.length;
  const readShares = mayReadMostly ? READ_SHARES : READ_SHARES.slice(0, -1);
  const mostlyReads = trial?.transactions === 'reads';
  const readShare = isWriting
    ? WRITING_READ_SHARE
    : random.pick(mostlyReads ? READ_SHARES.slice(-1) : readShares);
  // A series of crashes would interrupt every test of a large value.
  const isInSeries = trial?.rounds?.includes(crashLoop.name) === true;
  const [largeShare] = (isInSeries ? [] : mix).flatMap(
    (one) => chooseLargeShare({ ...one.system, ...one }, workloads) ?? [],
  );
  const ofWorkloads = {
    ...(trial && { ...drawWorkloadSettings(mix, random), 'workload.readShare': String(readShare) }),
    ...(trial &&
      drawTransactionSettings(
        mix,
        { mix: trial.transactions, isClassic: trial.hasClassic },
        random,
      )),
    ...(largeShare !== undefined && { 'workload.largeShare': String(largeShare) }),
  };
  const settings = new Map([
    ...[common, ...groups, ofWorkloads].flatMap((group) => Object.entries(group)),
    ...(given.set ?? []).map(splitSetting),
  ]);
  settings.delete(FILL_NAME);
  if (largeShare !== undefined && trial?.fillMiB) settings.set(FILL_NAME, String(trial.fillMiB));
  const all = Array.from(settings, ([name, value]) => `${name}=${value}`);
  return {
    set: selectSettings(
      all,
      mix.map((one) => one.workload),
    ),
    turns: turns.flatMap((group) => mix.map((one) => settingKey(one, group))),
  };
}

function drawWorkloadSettings(mix: WorkloadMix, random: SeededRandomGenerator): Settings {
  const settings = mix.flatMap(({ workload }) => workload.settings ?? []);
  return Object.fromEntries(
    settings.flatMap(({ name, huntValues }) =>
      huntValues === undefined ? [] : [[`workload.${name}`, String(random.pick(huntValues))]],
    ),
  );
}
