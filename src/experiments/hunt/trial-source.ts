import { defined } from '../../lib/assert.ts';
import { SECOND } from '../../lib/duration.ts';
import { makeRandom, type SeededRandomGenerator } from '../../lib/prng.ts';
import { parseClusterLog } from '../../results/cluster-log.ts';
import { splitSetting } from '../run/flag-values.ts';
import type { ReplayOptions } from '../run/replay-file.ts';
import {
  DEFAULT_FAULTS_AT_ONCE,
  faultTimeUnitNs,
  type ScheduleLimits,
  type TrialFault,
} from './schedules.ts';
import { ScheduleSearch } from './search.ts';
import type { ClusterChoice, SearchSpace, WorkloadChoice } from './space.ts';
import { listClusterStates, measureFailoverNs } from './states.ts';
import { durationForFaults, type Trial, type TrialResult } from './trial.ts';

/** The time for the faults of a trial, in failover times. Some bugs need a long sequence. */
const TRIAL_LENGTH_UNITS = [12, 12, 24];
/** Most trials have few faults, so that a failure is readable even if it is too rare to shrink. */
const SHORT_TRIALS = { faultsMax: 8, first: 60, laterLongShare: 0.25 };
const TRIAL_WITHOUT_FAULTS_DURATION = '5s';
/** The first trial holds a fault on the leader for at least this long, and until an election. */
const FAILOVER_FAULT = { atNs: SECOND, durationNs: 3 * SECOND };
/** A store may stall for this many failover times, and long enough for reconnection backoffs. */
const PROGRESS_TIMEOUT = { failovers: 15, leastNs: 10 * SECOND };
/** A restart of a heavy target takes longer than its failover. */
const HEAVY_TARGET_UNIT_NS = 3 * SECOND;
/** The assumed failover time of a store for which Gong has no measurement. */
const UNKNOWN_FAILOVER_NS = 2 * SECOND;
/**
 * An open loop keeps writing to both the old and the new leader, and leaves CPU for other trials.
 * At the lower rate, some clients are still free when the first requests time out.
 */
const OPEN_LOOP = { probability: 0.8, rates: [100, 100, 300], clients: 150, costlyClients: 24 };
const CLOSED_LOOP_CLIENTS_PER_NODE = [2, 6];
const READ_SHARES = [0.2, 0.5, 0.9];
/** At a lower rate, the highest read share would leave too few writes. */
const READ_HEAVY_RATE_MIN = 200;
const SESSIONS_PROBABILITY = 0.5;
const OPTIONAL_SETTINGS_PROBABILITY = 0.45;

export interface TrialSourceOptions extends Partial<Pick<ScheduleLimits, 'faultDuration'>> {
  readonly space: SearchSpace;
  readonly seed: string;
  /** The user's options, which every trial uses. */
  readonly options: ReplayOptions;
  readonly faultsAtOnce?: number | undefined;
}

/** Draws the trials of a hunt, and adapts to the results of earlier ones. */
export class TrialSource {
  readonly #options: TrialSourceOptions;
  readonly #search = new ScheduleSearch();
  /** Each group of workloads is used once before any repeats. */
  #deck: SearchSpace['workloads'][number][] = [];
  #failoverNs: number | undefined;
  #okPerSecond: number | undefined;
  #drawn = 0;

  constructor(options: TrialSourceOptions) {
    this.#options = options;
  }

  /** The measured time from a fault on the leader to the next election. */
  get failoverNs(): number | undefined {
    return this.#failoverNs;
  }

  get stateCount(): number {
    return this.#search.stateCount;
  }

  /** @param lengthNsMax - the longest time for the faults; a trial may need more to fit one fault */
  drawTrial(lengthNsMax: number): Trial {
    const { space, options } = this.#options;
    const number = ++this.#drawn;
    const seed = `${this.#options.seed}-${number}`;
    const random = makeRandom(seed).fork('trial');
    const isFirst = number === 1;
    const cluster = isFirst
      ? defined(space.clusters[0], 'no cluster')
      : random.pick(space.clusters);
    const choice = this.#drawWorkload(isFirst, random);
    const { target, workload, readMode, clusterKind } = choice.config;
    const measuring = isFirst ? planFailoverFault(cluster) : undefined;
    const faults = measuring ?? this.#drawFaults(cluster, lengthNsMax, random);
    const mayUseSessions = !isFirst && target.hasSessions === true;
    const drawn: ReplayOptions = {
      ...(clusterKind.startsNodes && { nodes: String(cluster.nodes) }),
      workload: workload.name,
      readMode,
      ...(mayUseSessions && random.float() < SESSIONS_PROBABILITY && { sessions: true }),
      ...(choice.hasDocumentedAnomalies && { allowDocumented: true }),
      duration: faults.length === 0 ? TRIAL_WITHOUT_FAULTS_DURATION : durationForFaults(faults),
      ...this.#drawLoad(cluster.nodes, isFirst, random),
      ...(options.protocolChecks !== false && {
        progressTimeout: `${this.#progressTimeoutSeconds()}s`,
      }),
    };
    const isLowRate =
      Number.parseFloat(options.rate ?? drawn.rate ?? 'Infinity') < READ_HEAVY_RATE_MIN;
    const readShare = random.pick(isLowRate ? READ_SHARES.slice(0, -1) : READ_SHARES);
    const set = this.#drawSettings(choice, isFirst ? undefined : readShare, random);
    return {
      options: { ...drawn, ...options, ...(set.length > 0 && { set }), seed },
      faults,
      // Faults with exact timing drift, so only a sequence guarantees that they never overlap.
      isExact: measuring === undefined && !this.#mustNotOverlap(cluster),
    };
  }

  /** Records the result of a trial, and returns the number of new cluster states. */
  learn({ faults, options }: Trial, { record }: TrialResult): number {
    if (record === undefined) return 0;
    this.#failoverNs ??= measureFailoverNs(record.faults);
    if (options.rate === undefined) this.#okPerSecond ??= record.load?.startedPerSecond;
    const states = listClusterStates(parseClusterLog(record.paths.cluster));
    return this.#search.remember(faults, states).length;
  }

  #mustNotOverlap({ faults }: ClusterChoice): boolean {
    const { faultsAtOnce } = this.#options;
    if (faultsAtOnce !== undefined) return faultsAtOnce === 1;
    return faults.some(({ isRestricted }) => isRestricted);
  }

  #drawWorkload(isFirst: boolean, random: SeededRandomGenerator): WorkloadChoice {
    const { workloads } = this.#options.space;
    if (this.#deck.length === 0) {
      this.#deck = isFirst
        ? [...random.shuffle(workloads.slice(1)), ...workloads.slice(0, 1)]
        : random.shuffle(workloads);
    }
    const group = defined(this.#deck.pop(), 'the target supports no workload');
    if (isFirst) return defined(group[0], 'the group is empty');
    // Read modes alternate, in another order in each round of the workloads.
    const modes = [...Map.groupBy(group, ({ config }) => config.readMode).values()];
    const round = Math.floor((this.#drawn - 1) / workloads.length);
    const turn = ((this.#drawn - 1) % workloads.length) + round;
    return random.pick(modes[turn % modes.length] ?? group);
  }

  #drawFaults(
    cluster: ClusterChoice,
    lengthNsMax: number,
    random: SeededRandomGenerator,
  ): readonly TrialFault[] {
    const { faultsAtOnce = DEFAULT_FAULTS_AT_ONCE, faultDuration } = this.#options;
    const { isHeavy = false } = this.#options.space.base.target;
    const failoverNs = this.#failoverNs ?? this.#declaredFailoverNs();
    const unitNs = Math.max(faultTimeUnitNs(failoverNs), isHeavy ? HEAVY_TARGET_UNIT_NS : 0);
    const lengthNs = Math.min(lengthNsMax, random.pick(TRIAL_LENGTH_UNITS) * unitNs);
    const endNs = Math.max(lengthNs, SECOND + (faultDuration?.maxNs ?? unitNs));
    const limits = {
      faults: cluster.faults,
      unitNs,
      endNs,
      endNsMax: lengthNsMax,
      faultsAtOnce: this.#mustNotOverlap(cluster) ? 1 : faultsAtOnce,
      faultDuration,
    };
    const isLong = this.#drawn > SHORT_TRIALS.first && random.float() < SHORT_TRIALS.laterLongShare;
    return this.#search
      .drawSchedule(limits, random)
      .slice(0, isLong ? undefined : SHORT_TRIALS.faultsMax);
  }

  #declaredFailoverNs(): number | undefined {
    const { target, explicitSettings } = this.#options.space.base;
    const settings = target.resolveSettings({ ...this.#commonSettings(), ...explicitSettings });
    return target.electionTimeoutNsMax?.(settings);
  }

  #progressTimeoutSeconds(): number {
    const known = [this.#failoverNs, this.#declaredFailoverNs()].flatMap((ns) => ns ?? []);
    const failoverNs = known.length === 0 ? UNKNOWN_FAILOVER_NS : Math.max(...known);
    const timeoutNs = Math.max(PROGRESS_TIMEOUT.leastNs, PROGRESS_TIMEOUT.failovers * failoverNs);
    return Math.ceil(timeoutNs / SECOND);
  }

  #drawLoad(nodes: number, isFirst: boolean, random: SeededRandomGenerator): ReplayOptions {
    const { probability, rates, costlyClients } = OPEN_LOOP;
    const { hasCostlyClients = false, isHeavy = false } = this.#options.space.base.target;
    const clients = hasCostlyClients ? costlyClients : OPEN_LOOP.clients;
    // The first trial measures the throughput, which limits later rates.
    if (isFirst || isHeavy || random.float() >= probability)
      return {
        concurrency: String(Math.max(4, nodes * random.pick(CLOSED_LOOP_CLIENTS_PER_NODE))),
      };
    const rate = Math.max(
      50,
      Math.min(random.pick(rates), Math.round(this.#okPerSecond ?? Infinity)),
    );
    return { concurrency: String(clients), rate: `${rate}/s` };
  }

  /** Running nodes have their own settings. */
  #commonSettings(): Readonly<Record<string, string>> {
    const { target, clusterKind } = this.#options.space.base;
    return this.#withoutUserSettings(clusterKind.startsNodes ? target.huntSettings?.always : {});
  }

  /** The settings of a group depend on each other, so a user's value replaces the whole group. */
  #withoutUserSettings(
    group: Readonly<Record<string, string>> = {},
  ): Readonly<Record<string, string>> {
    const { explicitSettings } = this.#options.space.base;
    return Object.keys(group).some((name) => name in explicitSettings) ? {} : group;
  }

  /** @param readShare - undefined for the first trial, which varies no setting */
  #drawSettings(
    { config }: WorkloadChoice,
    readShare: number | undefined,
    random: SeededRandomGenerator,
  ): readonly string[] {
    const { target, workload, clusterKind } = config;
    const common = this.#commonSettings();
    const { always = {}, sometimes = [] } = target.huntSettings ?? {};
    const groups = (readShare === undefined || !clusterKind.startsNodes ? [] : sometimes)
      // A variation of the common settings may not suit the user's values.
      .filter((group) => Object.keys(group).every((name) => name in always === name in common))
      .filter(() => random.float() < OPTIONAL_SETTINGS_PROBABILITY)
      .map((group) => this.#withoutUserSettings(group));
    const hasReadShare = workload.settings?.some(({ name }) => name === 'readShare') === true;
    const settings = new Map([
      ...[common, ...groups].flatMap((group) => Object.entries(group)),
      ...(hasReadShare && readShare !== undefined
        ? [['workload.readShare', String(readShare)] as const]
        : []),
      ...(this.#options.options.set ?? []).map(splitSetting),
    ]);
    return Array.from(settings, ([name, value]) => `${name}=${value}`);
  }
}

/** Returns a schedule that deposes the leader once, if the faults allow that. */
function planFailoverFault({ faults }: ClusterChoice): readonly TrialFault[] | undefined {
  const candidates = faults.filter(({ hitsLeader, shape }) => hitsLeader && shape === 'leader');
  // A partitioned leader keeps running, so this fault can also show stale reads.
  const fault = candidates.find(({ effects }) => effects.includes('cuts-links')) ?? candidates[0];
  return fault && [{ kind: fault.kind, shape: fault.shape, ...FAILOVER_FAULT, seed: '1' }];
}
