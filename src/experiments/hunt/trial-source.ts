import { lookUpEffects } from '../../../nemesis/index.ts';
import { leaseTtlNs } from '../../../workloads/lease.ts';
import { wasFaultInjected } from '../../analysis/anomalies/excuses.ts';
import { needsOf } from '../../analysis/checks/table.ts';
import { nameNodes } from '../../clusters/launch-request.ts';
import type { FaultRecord } from '../../contracts/fault-record.ts';
import { listReplaceableNodes } from '../../harness/faults/goal.ts';
import { defined } from '../../lib/assert.ts';
import { MILLISECOND, parseDuration, SECOND } from '../../lib/duration.ts';
import { makeRandom, type SeededRandomGenerator } from '../../lib/prng.ts';
import { assignRoles, listBackendRoles } from '../../lib/roles.ts';
import { parseClusterLog } from '../../results/cluster-log.ts';
import { readRunSites, type RunSites } from '../../results/storage-coverage.ts';
import { classifyRunExit } from '../outcome/run-class.ts';
import { hasFixedPrimary } from '../run/audit-plan.ts';
import type { ReplayOptions } from '../run/replay-file.ts';
import { AuditShare } from './audit-share.ts';
import { CONTENDED_ROUNDS, ContentionTurns } from './contention.ts';
import { type DrawnRounds, type RoundRequest, RoundPlanner } from './rounds.ts';
import {
  DEFAULT_FAULTS_AT_ONCE,
  faultTimeUnitNs,
  isKill,
  isPartition,
  isPause,
  needsFilter,
  type ScheduleLimits,
} from './schedules.ts';
import { ScheduleSearch } from './search.ts';
import { addTestedPoints } from './site-memory.ts';
import type { ClusterChoice, JobLimits, SearchSpace, WorkloadChoice } from './space.ts';
import { leaseSteps } from './scenarios/clock-step.ts';
import { listScenarios, orderScenarios } from './scenarios/index.ts';
import type { HuntScenario, ScenarioMeans } from './scenarios/scenario.ts';
import { listClusterStates } from './states.ts';
import { StoreProfile } from './store-profile.ts';
import {
  chooseContendedLoad,
  drawClientOptions,
  drawKeyOperations,
  drawLoad,
} from './trial-load.ts';
import { listRounds } from './trial-rounds.ts';
import {
  countRetainedWrites,
  drawSettings,
  findCommonSettings,
  SettingTurns,
  WRITING_READ_SHARE,
} from './trial-settings.ts';
import {
  durationForFaults,
  type Trial,
  TRIAL_WITHOUT_FAULTS_NS,
  type TrialResult,
} from './trial.ts';
import { hasMarkers, type WorkloadMix, WorkloadRotation } from './workload-rotation.ts';

/** The time for the faults of a trial. */
const TRIAL_LENGTH = { units: 25, leastNs: 30 * SECOND, mostNs: 120 * SECOND };
/** A trial takes the rest of the budget if that is at most this multiple of its length. */
const LAST_TRIAL_LENGTHS_MAX = 1.35;
/** Scenarios scale their times to at least this failover time, which probes can still resolve. */
const SCENARIO_FAILOVER_NS_MIN = 200 * MILLISECOND;
/** A single node waits for the first cycle of scenarios for at most this long. */
const SINGLE_NODE_DELAY_NS_MAX = 120 * SECOND;
/** A restart of a heavy target takes longer than its failover. */
const HEAVY_TARGET_UNIT_NS = 3 * SECOND;

export interface TrialSourceOptions extends Partial<Pick<ScheduleLimits, 'faultDuration'>> {
  readonly space: SearchSpace;
  readonly seed: string;
  /** The user's options, which every trial uses. */
  readonly options: ReplayOptions;
  readonly faultsAtOnce?: number | undefined;
  readonly budgetNs: number;
  readonly jobs: JobLimits;
}

type CommonOptions = Pick<TrialSourceOptions, 'space' | 'faultsAtOnce' | 'faultDuration'>;

function mustNotOverlap({ faults }: ClusterChoice, { faultsAtOnce }: CommonOptions): boolean {
  if (faultsAtOnce !== undefined) return faultsAtOnce === 1;
  return faults.some(({ isRestricted }) => isRestricted);
}

/** Returns the named faults that an audit can use. A crash point allows the kill that it counts as. */
function listAuditFaults(named: string, { faults }: ClusterChoice): string {
  const canUse = faults.some((one) => isPartition(one) || isPause(one) || isKill(one));
  const crashes = faults.filter(
    ({ requires, isBeforeLoad }) => requires === 'storage' && !isBeforeLoad,
  );
  const kills = new Set(crashes.flatMap(({ countsAs }) => countsAs ?? []));
  return [...(canUse ? [named] : []), ...kills].join(',') || 'none';
}

/** The user may have named only some faults because the store does not survive the others. */
function toAuditOptions(
  audit: boolean,
  { nemesis }: SearchSpace,
  cluster: ClusterChoice,
): ReplayOptions {
  const isLimited = audit && nemesis !== undefined;
  return { audit, ...(isLimited && { auditFaults: listAuditFaults(nemesis, cluster) }) };
}

function countReplaceableNodes(target: SearchSpace['base']['target'], count: number): number {
  const nodes = nameNodes(count, target.servers);
  const roles = assignRoles(target.roles, { nodes });
  return listReplaceableNodes({ voters: nodes, roles }).length;
}

function measureLeaseNs(workloads: readonly WorkloadChoice[]): number | undefined {
  const { config } = workloads.find((one) => needsOf(one.config.workload).needsLeaseTerms) ?? {};
  if (config?.promise.leases === undefined) return undefined;
  return leaseTtlNs(config.load) + config.promise.leases.toleranceNs;
}

function describeMeans(
  cluster: ClusterChoice,
  options: CommonOptions,
  workloads: readonly WorkloadChoice[] = [],
): ScenarioMeans {
  return {
    leaseNs: measureLeaseNs(workloads),
    ...cluster,
    // A delay of all links would overlap every other fault.
    ...(options.faultsAtOnce === 1 && { delayKind: undefined }),
    replaceableNodes: countReplaceableNodes(options.space.base.target, cluster.nodes),
    hasLeader: options.space.base.target.hasLeader === true,
    hasFixedPrimary: hasFixedPrimary(options.space.base.target),
    mayOverlap: !mustNotOverlap(cluster, options),
    backends: listBackendRoles(options.space.base.target.roles),
    isService: options.space.base.target.servers !== undefined,
    retainedWrites: countRetainedWrites(options.space.base),
  };
}

/** Returns why the hunt cannot use a scenario, if it cannot. */
export function findScenarioObstacle(
  scenario: HuntScenario,
  options: CommonOptions,
): string | undefined {
  const cluster = defined(options.space.clusters[0], 'no cluster');
  const missing = scenario.findMissingMeans(
    describeMeans(cluster, options, options.space.workloads.flat()),
  );
  if (missing !== undefined) return `needs ${missing}`;
  return options.faultDuration && 'omit --fault-duration';
}

/** Draws the trials of a hunt, and adapts to the results of earlier ones. */
export class TrialSource {
  readonly #options: TrialSourceOptions;
  readonly #search = new ScheduleSearch();
  readonly #profile: StoreProfile;
  readonly #rounds: RoundPlanner;
  /** A single node has its own cycle of scenarios, because no replica hides a write that it loses. */
  readonly #singleNodeRounds: RoundPlanner;
  readonly #settings = new SettingTurns();
  readonly #workloads: WorkloadRotation;
  readonly #contention: ContentionTurns;
  readonly #audits: AuditShare;
  /** The sites of the trials that ran under the system call filter. */
  readonly #sites: RunSites[] = [];
  readonly #provenKinds = new Set<string>();
  /** Each cluster is used once before any repeats. */
  #clusters: ClusterChoice[] = [];
  /** Whether a single node has shown that it cannot serve. */
  #needsPeers = false;
  #hasTriedSingleNode = false;
  #filteredStartFailures = 0;
  #drawn = 0;
  /** Contended trials alternate with the others, so the number of a trial cannot select half of those. */
  #omitsExcusingFaults = false;

  constructor(options: TrialSourceOptions) {
    this.#options = options;
    this.#profile = new StoreProfile(this.#declaredFailoverNs());
    const { base } = options.space;
    const usable = listScenarios(base).filter((one) => !findScenarioObstacle(one, options));
    const scenarios = orderScenarios(usable, countRetainedWrites(base));
    this.#rounds = new RoundPlanner(scenarios, this.#search);
    this.#singleNodeRounds = new RoundPlanner(scenarios, this.#search);
    const clients =
      options.options.concurrency === undefined ? undefined : options.space.base.load.concurrency;
    this.#workloads = new WorkloadRotation(options.space, clients);
    this.#contention = new ContentionTurns(options.space, clients);
    this.#audits = new AuditShare(options.budgetNs * options.jobs.min);
  }

  /** The measured time from a fault on the leader to the next election. */
  get failoverNs(): number | undefined {
    return this.#profile.failoverNs;
  }

  /** Why storage faults cannot test the store, if the trials have shown that. */
  get storageObstacle(): string | undefined {
    if (this.#sites.some(({ sites }) => sites.length > 0)) return undefined;
    if (this.#sites.length > 0) return 'the store changed no file below its data directory';
    return this.#filteredStartFailures > 1
      ? 'the store does not start under the system call filter'
      : undefined;
  }

  get stateCount(): number {
    return this.#search.stateCount;
  }

  /** @param leftNs - the rest of the budget; a trial may need more to fit one fault */
  drawTrial(leftNs: number): Trial {
    const { space, options } = this.#options;
    const number = ++this.#drawn;
    const seed = `${this.#options.seed}-${number}`;
    const random = makeRandom(seed).fork('trial');
    const isFirst = number === 1;
    const defaultCluster = this.#dropFutileFaults(defined(space.clusters[0], 'no cluster'));
    const elapsedNs = this.#options.budgetNs - leftNs;
    const contended = isFirst ? undefined : this.#contention.draw(elapsedNs, leftNs, random);
    if (contended !== undefined)
      return this.#planContendedTrial(contended, defaultCluster, seed, random);
    const defaultMeans = describeMeans(defaultCluster, this.#options);
    const isNewCycle = this.#rounds.renewAgenda(defaultMeans, random);
    const sized = (isFirst ? undefined : this.#drawCluster(leftNs, random)) ?? defaultCluster;
    const planner = this.#findPlanner(sized.nodes);
    const means = planner === this.#rounds ? defaultMeans : describeMeans(sized, this.#options);
    if (planner !== this.#rounds) planner.renewAgenda(means, random);
    const purpose = planner.isWritingNext(means) ? 'writes' : 'any';
    const mix = this.#workloads.draw(isFirst ? 'calibration' : purpose, random);
    this.#omitsExcusingFaults = !this.#omitsExcusingFaults;
    const cluster = this.#omitsExcusingFaults ? dropExcusingFaults(sized, mix) : sized;
    const { progressTimeout, ...client } = drawClientOptions(this.#profile, mix, isFirst, random);
    // Only a long period without faults lets timers expire, and shows a stall that starts late.
    const stallNs = (parseDuration(progressTimeout ?? '') ?? 0) + SECOND;
    const isQuiet = isNewCycle && this.#rounds.cycle % 2 === 1 && leftNs > 3 * stallNs;
    const quietNs = isQuiet && !isFirst ? stallNs : 0;
    const auditNs = this.#audits.measuredNs ?? (2 * cluster.nodes + 1) * (this.#unitNs + SECOND);
    const request = this.#describeRounds(cluster, mix, leftNs, quietNs);
    const drawnRounds = planner.draw(
      { ...request, auditNs: options.audit === false ? 0 : auditNs },
      random,
    );
    const { faults, isExact, rounds, needsAudit: isUrgent } = drawnRounds;
    const lengthNs = faults.length === 0 ? TRIAL_WITHOUT_FAULTS_NS : drawnRounds.lengthNs + quietNs;
    // The scenarios of the first cycle go before a further audit.
    const isDeferred = planner.prefersScenarios(means);
    const hasTime = isUrgent || (!isDeferred && lengthNs + auditNs <= leftNs);
    const audit =
      options.audit ??
      this.#audits.admit({ seed, lengthNs, auditNs: hasTime ? auditNs : Infinity, isUrgent });
    const load = isFirst || (isQuiet && drawnRounds.load === 'any') ? 'closed' : drawnRounds.load;
    const sessions = options.sessions ?? client.sessions;
    const drawn: ReplayOptions = {
      ...(space.base.clusterKind.startsNodes && { nodes: String(cluster.nodes) }),
      ...client,
      duration: durationForFaults(faults, { audit }, faults.length === 0 ? lengthNs : quietNs),
      ...drawLoad(this.#profile, { nodes: cluster.nodes, sessions }, mix, load, random),
      ...(!isFirst && mix.some(hasMarkers) && { keyOps: drawKeyOperations(mix, load, random) }),
      ...(options.protocolChecks !== false && progressTimeout && { progressTimeout }),
      ...toAuditOptions(audit, space, cluster),
    };
    return {
      options: this.#completeOptions(
        { ...drawn, seed },
        mix,
        isFirst ? undefined : drawnRounds,
        random,
      ),
      faults: addTestedPoints(faults, this.#sites),
      isExact,
      rounds,
    };
  }

  #planContendedTrial(
    mix: WorkloadMix,
    cluster: ClusterChoice,
    seed: string,
    random: SeededRandomGenerator,
  ): Trial {
    const { space, options: given } = this.#options;
    const { faults, isExact, rounds, lengthNs } = CONTENDED_ROUNDS;
    const { progressTimeout: _, ...client } = drawClientOptions(this.#profile, mix, false, random);
    const drawn = {
      ...(space.base.clusterKind.startsNodes && { nodes: String(cluster.nodes) }),
      ...client,
      ...chooseContendedLoad(mix),
      duration: durationForFaults(faults, {}, lengthNs),
      ...toAuditOptions(given.audit ?? false, space, cluster),
      seed,
    };
    const options = this.#completeOptions(drawn, mix, CONTENDED_ROUNDS, random);
    return { options, faults, isExact, rounds, isContended: true };
  }

  /**
   * Adds the settings and the user's options.
   *
   * @param rounds - undefined for the first trial
   */
  #completeOptions(
    drawn: ReplayOptions & { readonly seed: string },
    mix: WorkloadMix,
    rounds: DrawnRounds | undefined,
    random: SeededRandomGenerator,
  ): ReplayOptions {
    const { options } = this.#options;
    const rate = Number.parseFloat(options.rate ?? drawn.rate ?? 'Infinity');
    const later = rounds && { ...rounds, rate, turns: this.#settings };
    const workloads = this.#options.space.workloads.flat().map(({ config }) => config.workload);
    const set = drawSettings(mix, options, later, random, workloads);
    const { set: _given, ...fixed } = options;
    const { seed, ...others } = drawn;
    return { ...others, ...fixed, ...(set.length > 0 && { set }), seed };
  }

  /** Records the result of a trial, and returns the number of new cluster states. */
  learn(trial: Trial, { record, exit, workloads }: TrialResult): number {
    const { options } = trial;
    const events = record === undefined ? [] : parseClusterLog(record.paths.cluster);
    this.#audits.learn(options.seed, events);
    const hasResult = ['passed', 'failed'].includes(classifyRunExit(exit));
    this.#needsPeers ||= options.nodes === '1' && !hasResult;
    if (record === undefined) return 0;
    if (classifyRunExit(exit) === 'passed') this.#recordProvenKinds(trial, record.faults);
    this.#profile.learn(record, workloads, options);
    const sites = record.statistics && readRunSites(record);
    if (sites !== undefined) this.#sites.push(sites);
    else if (record.storage !== undefined) this.#filteredStartFailures++;
    const before = this.#search.stateCount;
    for (const { scenario, planned, records, span } of listRounds(trial, record)) {
      const wasSkipped = records.length > 0 && records.every((one) => one.outcome === 'skipped');
      if (scenario !== undefined && wasSkipped)
        this.#findPlanner(Number(options.nodes)).postpone(scenario);
      // A scenario has its own variations.
      if (span !== undefined)
        this.#search.remember(
          scenario === undefined ? planned : [],
          listClusterStates(events, span),
        );
    }
    this.#search.remember([], listClusterStates(events));
    return this.#search.stateCount - before;
  }

  /** A pass shows that each kind with an injected and required fault had an effect. */
  #recordProvenKinds({ faults }: Trial, records: readonly FaultRecord[]): void {
    for (const { fault, kind, outcome } of records) {
      // The faults of an audit are not in the plan.
      const isRequired = faults[fault] !== undefined && faults[fault].isOptional !== true;
      if (outcome === 'injected' && isRequired) this.#provenKinds.add(kind);
    }
  }

  get #unitNs(): number {
    const { isHeavy = false } = this.#options.space.base.target;
    const unitNs = faultTimeUnitNs(this.#profile.expectedFailoverNs);
    return Math.max(unitNs, isHeavy ? HEAVY_TARGET_UNIT_NS : 0);
  }

  #findPlanner(nodes: number): RoundPlanner {
    const isSmaller = nodes === 1 && this.#options.space.clusters[0]?.nodes !== 1;
    return isSmaller ? this.#singleNodeRounds : this.#rounds;
  }

  /** Returns undefined while the first cycle of scenarios needs the default cluster. */
  #drawCluster(leftNs: number, random: SeededRandomGenerator): ClusterChoice | undefined {
    const { clusters } = this.#options.space;
    const single = clusters.slice(1).find(({ nodes }) => nodes === 1);
    const isDue =
      this.#rounds.cycle > 0 || this.#options.budgetNs - leftNs >= SINGLE_NODE_DELAY_NS_MAX;
    if (single !== undefined && isDue && !this.#hasTriedSingleNode) {
      this.#hasTriedSingleNode = true;
      return this.#dropFutileFaults(single);
    }
    if (this.#rounds.cycle === 0) return undefined;
    if (this.#clusters.length === 0) this.#clusters = random.shuffle(clusters);
    const drawn = this.#clusters.pop();
    const cluster = drawn?.nodes === 1 && this.#needsPeers ? clusters[0] : drawn;
    return this.#dropFutileFaults(defined(cluster, 'no cluster'));
  }

  /** A hunt for nothing but storage faults keeps them, and then proves nothing. */
  #dropFutileFaults(cluster: ClusterChoice): ClusterChoice {
    const faults = cluster.faults.filter((one) => !needsFilter(one));
    return this.storageObstacle !== undefined && faults.length > 0
      ? { ...cluster, faults }
      : cluster;
  }

  /** @param quietNs - the part of the trial that has no faults */
  #describeRounds(
    cluster: ClusterChoice,
    mix: WorkloadMix,
    leftNs: number,
    quietNs: number,
  ): Omit<RoundRequest, 'auditNs'> {
    const { faultsAtOnce = DEFAULT_FAULTS_AT_ONCE, faultDuration, space } = this.#options;
    const means = describeMeans(cluster, this.#options, mix);
    const unitNs = this.#unitNs;
    const { expectedFailoverNs = unitNs, okPerSecond, startupNs = 0 } = this.#profile;
    const { units, leastNs, mostNs } = TRIAL_LENGTH;
    const normalNs = Math.min(mostNs, Math.max(leastNs, units * unitNs));
    const lengthNs =
      leftNs <= LAST_TRIAL_LENGTHS_MAX * normalNs ? leftNs : Math.min(normalNs, leftNs / 2);
    const limits: ScheduleLimits = {
      faults: cluster.faults,
      unitNs,
      endNs: lengthNs - quietNs,
      faultsAtOnce: means.mayOverlap ? faultsAtOnce : 1,
      faultDuration,
    };
    const failoverNs =
      space.base.target.isHeavy === true
        ? unitNs
        : Math.max(SCENARIO_FAILOVER_NS_MIN, expectedFailoverNs);
    const writesPerSecond = okPerSecond && (1 - WRITING_READ_SHARE) * okPerSecond;
    return {
      context: { ...means, limits, failoverNs, startupNs, writesPerSecond },
      leftNs,
      needed: means.leaseNs === undefined || this.#drawn === 1 ? undefined : leaseSteps,
      isCalibration: this.#drawn === 1,
      mayUseFilter: this.#drawn % 3 === 2,
      areFaultsNamed: space.nemesis !== undefined,
      provenKinds: this.#provenKinds,
    };
  }

  #declaredFailoverNs(): number | undefined {
    const { base } = this.#options.space;
    const given = { ...findCommonSettings(base), ...base.explicitSettings };
    return base.target.electionTimeoutNsMax?.(base.target.resolveSettings(given));
  }
}

/** One such fault would excuse the violations of the whole trial, whatever their cause. */
function dropExcusingFaults(cluster: ClusterChoice, mix: WorkloadMix): ClusterChoice {
  const excusing = mix.flatMap(({ excusingFaults }) => excusingFaults);
  const faults = cluster.faults.filter((one) => !wasFaultInjected(excusing, [one]));
  const { delayKind: kind = '' } = cluster;
  const delay = { kind, shape: 'all', effects: lookUpEffects({ kind, shape: 'all' }) };
  return {
    ...cluster,
    faults,
    ...(wasFaultInjected(excusing, [delay]) && { delayKind: undefined }),
  };
}
