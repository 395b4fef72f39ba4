import { defined } from '../../lib/assert.ts';
import { MILLISECOND, parseDuration, SECOND } from '../../lib/duration.ts';
import { EXIT } from '../../lib/exit-codes.ts';
import { makeRandom, type SeededRandomGenerator } from '../../lib/prng.ts';
import { parseClusterLog } from '../../results/cluster-log.ts';
import { readRunSites } from '../../results/storage-coverage.ts';
import { classifyRunExit } from '../outcome/run-class.ts';
import type { ReplayOptions } from '../../plan/replay-file.ts';
import {
  describeMeans,
  dropExcusingFaults,
  dropRepairingFaults,
  type MeansOptions,
} from './means.ts';
import { listPerformedTurns, listPlannedTurns } from './performed-turns.ts';
import { QuietTimeBudget } from './quiet-time-budget.ts';
import { chainRounds, type DrawnRounds } from './round-chain.ts';
import { drawScenarioRound, type Round, type RoundRequest } from './rounds.ts';
import { leaseSteps } from './scenarios/clock-step.ts';
import { listScenarios, orderScenarios } from './scenarios/index.ts';
import type { ScenarioMeans } from './scenarios/scenario.ts';
import { DEFAULT_FAULTS_AT_ONCE, faultTimeUnitNs, isDisconnect, needsFilter } from './schedules.ts';
import { ScheduleSearch } from './search.ts';
import {
  addTestedPoints,
  hasUntestedSites,
  rememberSites,
  type SiteMemory,
} from './site-memory.ts';
import type { ClusterChoice, JobLimits, WorkloadChoice } from './space.ts';
import { listClusterStates } from './states.ts';
import { StoreProfile } from './store-profile.ts';
import { TimeAllowance } from './time-allowance.ts';
import { type Claim, TimeShares } from './time-shares.ts';
import {
  contentionKey,
  DENSE_TRIALS,
  DISCONNECT_TRIALS,
  type HuntState,
  LATE_NS,
  modeKey,
  prefersScenarios,
  QUICK,
  STORAGE_TRIALS,
  TRIAL_KINDS,
  type TrialKind,
} from './trial-kinds.ts';
import { drawClientOptions } from './trial-load.ts';
import { drawTrialOptions, type TrialDraft } from './trial-options.ts';
import { listRounds } from './trial-rounds.ts';
import { findCommonSettings, WRITING_READ_SHARE } from './trial-settings.ts';
import { type Trial, TRIAL_WITHOUT_FAULTS_NS, type TrialResult } from './trial.ts';
import { NO_TURNS, type TurnRecord } from './turn-record.ts';
import { type TakenTurn, type TurnKey, Turns } from './turns.ts';
import { drawWorkloadMix, type WorkloadMix, type WorkloadRequest } from './workload-rotation.ts';
import { sumLoads } from '../../plan/run-plan.ts';

/** The time for the faults of a trial grows with the failover time up to this limit. */
const TRIAL_LENGTH_NS_MAX = 120 * SECOND;
/** A trial takes the rest of the budget if that is at most this multiple of its length. */
const LAST_TRIAL_LENGTHS_MAX = 1.35;
/** Scenarios scale their times to at least this failover time, which probes can still resolve. */
const SCENARIO_FAILOVER_NS_MIN = 200 * MILLISECOND;
/** A restart of a heavy target takes longer than its failover. */
const HEAVY_TARGET_UNIT_NS = 3 * SECOND;
/**
 * The additions to a trial, and the time that they get for each second of faults. Only a long period
 * without faults lets timers expire, and shows a stall that starts late.
 */
const ADDITIONS = { audit: 0.25, 'quiet end': 0.06 };
/** A kind of trial with less of its allowance left waits until no other kind has anything to do. */
const ALLOWANCE_NS_MIN = 5 * SECOND;
/** One of this many trials need not write several keys at once, so that the other workloads have their turns. */
const FREE_MIX_PERIOD = 4;

export interface TrialSourceOptions extends MeansOptions {
  readonly seed: string;
  /** The user's options, which every trial uses. */
  readonly options: ReplayOptions;
  readonly budgetNs: number;
  readonly jobs: JobLimits;
  /** The record of the hunts that this one continues. */
  readonly turns?: TurnRecord | undefined;
  /** Lets the hunts that continue one record start at different places; see `Turns`. */
  readonly turnOffset?: number | undefined;
}

/** A kind of trial that has something to do. */
interface Candidate extends Claim {
  readonly kind: TrialKind;
  readonly cluster: ClusterChoice;
  readonly state: HuntState;
  /** See `TimeAllowance.findLeftNs`. */
  readonly allowedNs: number;
}

/** The turns of a trial that has not ended. Those in `certain` do not depend on its rounds. */
interface PlannedTurns {
  readonly kind: TrialKind;
  readonly taken: readonly TakenTurn[];
  readonly certain: readonly TurnKey[];
}

/** Draws the trials of a hunt from `TRIAL_KINDS`, and adapts to the results of earlier ones. */
export class TrialSource {
  readonly #options: TrialSourceOptions;
  readonly #earlier: TurnRecord;
  readonly #search: ScheduleSearch;
  readonly #profile: StoreProfile;
  readonly #turns: Turns;
  readonly #shares: TimeShares;
  readonly #allowance: TimeAllowance<Trial>;
  readonly #quietTimes = new QuietTimeBudget();
  readonly #planned = new WeakMap<Trial, PlannedTurns>();
  readonly #provenKinds = new Set<string>();
  /** The violations of each workload. With `--keep-going`, one that recurs ends a trial before the others have been tested. */
  readonly #violations = new Map<string, number>();
  #sites: SiteMemory;
  /** The trials under the system call filter that found sites, found none, and did not start. */
  readonly #filtered = { withSites: 0, withoutSites: 0, unstarted: 0 };
  /** Whether a single node has shown that it cannot serve. */
  #needsPeers = false;
  /** Whether the clients have shown that they do not work through a proxy. */
  #bypassesProxy = false;
  #drawn = 0;

  constructor(options: TrialSourceOptions) {
    const { turns: earlier = NO_TURNS, turnOffset, space } = options;
    const { target, explicitSettings } = space.base.system;
    const settings = target.resolveSettings({
      ...findCommonSettings(space.base.system),
      ...explicitSettings,
    });
    this.#options = options;
    this.#earlier = earlier;
    this.#profile = new StoreProfile(target.electionTimeoutNsMax?.(settings), earlier.store);
    this.#turns = new Turns(earlier, turnOffset);
    this.#shares = new TimeShares(earlier.creditsNs);
    this.#allowance = new TimeAllowance(options.jobs.min * options.budgetNs);
    this.#sites = earlier.sites;
    // Consecutive dense rounds take the kinds of fault in turn.
    this.#search = new ScheduleSearch(3 * this.#turns.count(['trials', DENSE_TRIALS.name]));
  }

  /** The measured time from a fault on the leader to the next election. */
  get failoverNs(): number | undefined {
    return this.#profile.failoverNs;
  }

  /** See `ScenarioMeans.failsOver`. */
  get failsOver(): boolean | undefined {
    return this.#options.space.base.system.target.hasLeader === true
      ? undefined
      : this.#profile.failsOver;
  }

  /** See `ScenarioMeans.isTiered`. */
  get isTiered(): boolean {
    return this.#describeMeans(defined(this.#options.space.clusters[0], 'no cluster')).isTiered;
  }

  /** Why storage faults cannot test the store, if the trials have shown that. */
  get storageObstacle(): string | undefined {
    const { withSites, withoutSites, unstarted } = this.#filtered;
    if (withSites > 0) return undefined;
    if (withoutSites > 0) return 'the store changed no file below its data directory';
    return unstarted > 1 ? 'the store does not start under the system call filter' : undefined;
  }

  get stateCount(): number {
    return this.#search.stateCount;
  }

  /** @param searchNs - the search time of this hunt so far */
  toRecord(searchNs: number): TurnRecord {
    return {
      ...this.#turns.toRecord(),
      searchNs: this.#earlier.searchNs + searchNs,
      creditsNs: this.#shares.creditsNs,
      sites: this.#sites,
      store: this.#profile.measurements,
    };
  }

  /** @param leftNs - the rest of the budget; a trial may need more to fit one fault */
  drawTrial(leftNs: number): Trial {
    const seed = `${this.#options.seed}-${++this.#drawn}`;
    const random = makeRandom(seed).fork('trial');
    const candidates = this.#listCandidates(leftNs, random);
    const allowed = candidates.filter(({ allowedNs }) => allowedNs >= ALLOWANCE_NS_MIN);
    const shared = allowed.filter(({ share }) => share !== QUICK);
    const quick = allowed.filter(({ share }) => share === QUICK);
    const spent = candidates
      .filter((one) => !allowed.includes(one))
      .map((one) => ({ ...one, allowedNs: Infinity }));
    const due = this.#shares.order(shared, this.#scale(DENSE_TRIALS));
    for (const candidate of [...quick, ...due, ...spent]) {
      const fillNsMax = quick.length > this.#options.jobs.min ? 0 : leftNs;
      const draft = this.#draft(candidate, { seed, leftNs, fillNsMax, random });
      if (draft === undefined) continue;
      if (shared.includes(candidate))
        this.#shares.spend(shared, candidate.name, draft.rounds.lengthNs);
      return this.#complete(candidate, draft, random);
    }
    throw new Error('no kind of trial is usable');
  }

  #listCandidates(leftNs: number, random: SeededRandomGenerator): readonly Candidate[] {
    const { space, budgetNs } = this.#options;
    const searchNs = this.#earlier.searchNs + Math.max(0, budgetNs - leftNs);
    const standard = defined(space.clusters[0], 'no cluster');
    const single = space.clusters.find(({ nodes }) => nodes === 1 && standard.nodes > 1);
    // The scenarios have their first turns in the default cluster.
    const isSizeOpen =
      searchNs > 0 && !prefersScenarios(this.#describeState(standard, false, searchNs));
    const sized = random.pick(space.clusters.filter((one) => one !== single));
    return TRIAL_KINDS.flatMap((kind) => {
      const { name, isSingleNode = false, notBeforeNs = 0 } = kind;
      const alone = this.#needsPeers ? undefined : single;
      const mayVary = isSizeOpen && this.#turns.count(['trials', name]) > 0;
      const chosen = isSingleNode ? alone : mayVary ? sized : standard;
      if (chosen === undefined || searchNs < notBeforeNs) return [];
      const cluster = this.#dropFutileFaults(chosen, kind);
      const state = this.#describeState(cluster, isSingleNode, searchNs);
      const share = kind.share(state);
      const allowedNs = this.#findAllowedNs(kind, standard, searchNs);
      return share > 0 ? { name, share, kind, cluster, state, allowedNs } : [];
    });
  }

  /** Only storage trials are shortened. A scenario must not lose its first turn, and later the shares suffice. */
  #findAllowedNs(kind: TrialKind, { nodes, faults }: ClusterChoice, searchNs: number): number {
    // A single node, or a hunt for nothing but storage faults, has little else to test.
    if (nodes === 1 || faults.every(needsFilter)) return Infinity;
    const leftNs = this.#allowance.findLeftNs(nameGroup(kind));
    if (kind.isStorage) return leftNs;
    return searchNs < LATE_NS && leftNs + kind.lengthNs / 2 <= 0 ? 0 : Infinity;
  }

  #describeState(cluster: ClusterChoice, isSingleNode: boolean, searchNs: number): HuntState {
    const { space, faultDuration } = this.#options;
    const choices = space.workloads.flat();
    const means = this.#describeMeans(cluster);
    const usable = listScenarios(space.base).filter(
      (one) => faultDuration === undefined && one.findMissingMeans(means) === undefined,
    );
    return {
      turns: this.#turns,
      means,
      scenarios: orderScenarios(usable, means),
      isSingleNode,
      isLate: searchNs >= LATE_NS,
      readModes: [...new Set(choices.map(({ system }) => system.readMode))],
      workloads: choices.map(({ workload }) => workload.name),
      hasUntestedSites: hasUntestedSites(this.#sites),
      hasOwnTimes: faultDuration === undefined,
    };
  }

  #describeMeans(cluster: ClusterChoice, mix?: WorkloadMix): ScenarioMeans {
    return describeMeans(cluster, this.#options, this.failsOver, mix);
  }

  /** Returns undefined if the kind has no round that fits the rest of the budget. */
  #draft(
    candidate: Candidate,
    {
      seed,
      leftNs,
      fillNsMax,
      random,
    }: { seed: string } & Pick<RoundRequest, 'leftNs' | 'fillNsMax' | 'random'>,
  ): TrialDraft | undefined {
    const { kind, state, share, allowedNs } = candidate;
    const { options, space } = this.#options;
    // A store with tiers has no failover to measure, and its first trials choose their own load.
    const isFirst = this.#drawn === 1 && this.#earlier.searchNs === 0 && !state.means.isTiered;
    const turn = this.#turns.count(['trials', kind.name]);
    const mix = this.#drawMix(candidate, isFirst, random);
    const client = drawClientOptions(this.#profile, mix, isFirst, random);
    if (kind.purpose === 'contention') {
      const { lengthNs } = kind;
      const rounds = { ...WITHOUT_FAULTS, load: 'writes', isWriting: true, lengthNs } as const;
      const own = {
        purpose: 'contention',
        audit: options.audit ?? false,
        quietNs: lengthNs,
      } as const;
      return leftNs < lengthNs ? undefined : { ...candidate, ...own, seed, mix, client, rounds };
    }
    const stallNs = (parseDuration(client.progressTimeout ?? '') ?? 0) + SECOND;
    const isQuiet =
      kind === DENSE_TRIALS &&
      leftNs > 3 * stallNs &&
      this.#shares.creditNs('quiet end') >= stallNs;
    // Every second trial of a kind omits the faults that activate an excuse, if it has others.
    const omitsExcuses = share !== QUICK && turn % 2 === 0;
    const omitsRepairs = turn % 2 === (kind.startsWithoutRepairs ? 0 : 1);
    const plain = omitsRepairs ? dropRepairingFaults(candidate.cluster) : candidate.cluster;
    const clusters = new Set([
      ...(omitsExcuses ? [dropExcusingFaults(plain, mix)] : []),
      plain,
      candidate.cluster,
    ]);
    for (const cluster of clusters) {
      const reservedNs = this.#quietTimes.offer(mix, cluster.faults, leftNs) ?? 0;
      // The first trial must reach every node, however short the budget is.
      const timeNs = isFirst
        ? Math.max(leftNs - reservedNs, 2 * kind.lengthNs)
        : leftNs - reservedNs - (isQuiet ? stallNs : 0);
      const request = {
        ...this.#describeRounds(candidate, cluster, mix, timeNs),
        turn,
        fillNsMax,
        random,
      };
      const drawn = kind.draw(request, state);
      if (drawn.length === 0 && (kind !== DENSE_TRIALS || cluster !== candidate.cluster)) continue;
      const rounds = chainRounds(isFirst ? drawn : this.#addLeaseSteps(drawn, request), {
        context: request.context,
        leftNs: Math.min(allowedNs, leftNs - reservedNs),
        isQuick: share === QUICK,
        areFaultsNamed: space.nemesis !== undefined,
        provenKinds: this.#provenKinds,
      });
      const hasFaults = rounds.faults.length > 0;
      const quietNs = !hasFaults ? TRIAL_WITHOUT_FAULTS_NS : isQuiet ? stallNs : 0;
      const { auditNs } = request;
      // The first turns of the scenarios go before a further audit.
      const isAuditDue =
        share !== QUICK &&
        !prefersScenarios(state) &&
        rounds.lengthNs + quietNs + auditNs <= leftNs &&
        this.#shares.creditNs('audit') >= auditNs;
      const audit = options.audit ?? (rounds.needsAudit || isAuditDue);
      const wanted = this.#choosePurpose(candidate);
      const isOwn =
        wanted === 'reads' ||
        wanted === 'fill' ||
        (wanted === 'commits' && mix[0].workload.writesSeveralKeys);
      const purpose = isFirst ? 'calibration' : isOwn ? wanted : 'faults';
      const lengthNs = hasFaults ? rounds.lengthNs : quietNs;
      for (const [name, part] of Object.entries(ADDITIONS)) this.#shares.add(name, part * lengthNs);
      if (audit) this.#shares.add('audit', -auditNs);
      if (isQuiet) this.#shares.add('quiet end', -stallNs);
      const used = cluster.faults.filter((one) =>
        rounds.faults.some(({ kind: name }) => name === one.kind),
      );
      const quietTimeNs = this.#quietTimes.offer(mix, used, leftNs);
      this.#quietTimes.spend(quietTimeNs ?? 0, lengthNs);
      return {
        seed,
        cluster,
        mix,
        client,
        rounds: { ...rounds, lengthNs },
        purpose,
        audit,
        quietNs,
        quietTimeNs,
      };
    }
    return undefined;
  }

  #choosePurpose({ kind, state }: Pick<Candidate, 'kind' | 'state'>): WorkloadRequest['purpose'] {
    if (kind.purpose === 'commits' || kind.purpose === 'reads' || kind.purpose === 'fill')
      return kind.purpose;
    // Every second trial of a kind that needs many writes has the other workloads too.
    const needsWrites = kind.purpose === 'writes' || kind.purpose === 'overwrites';
    if (!needsWrites || this.#turns.count(['trials', kind.name]) % 2 === 1) return 'any';
    return kind.isStorage && state.means.isTiered ? 'commits' : kind.purpose;
  }

  #drawMix(
    { kind, state, share }: Candidate,
    isFirst: boolean,
    random: SeededRandomGenerator,
  ): WorkloadMix {
    const { space, options } = this.#options;
    const turns = this.#turns;
    const subject = kind.findSubject(state);
    const modes = turns.order(state.readModes, (mode) => modeKey('trials', mode));
    const [readMode = ''] = isFirst
      ? state.readModes
      : turns.order(modes, (mode) => modeKey(subject, mode));
    const isFree = kind.purpose === 'contention' || this.#drawn % FREE_MIX_PERIOD === 0;
    const leads =
      kind.purpose === 'transactions' || (state.means.isTiered && kind.purpose !== 'contention');
    const countViolations = ({ workload }: WorkloadChoice): number =>
      isFree && share !== QUICK ? 0 : (this.#violations.get(workload.name) ?? 0);
    const request = {
      transactions: leads ? 'first' : isFree ? 'in-turn' : 'included',
      purpose: isFirst ? 'calibration' : this.#choosePurpose({ kind, state }),
      readMode,
      clients: options.concurrency === undefined ? undefined : sumLoads(space.base).concurrency,
      order: (choices: readonly WorkloadChoice[]) =>
        turns
          .order(choices, (one) => workloadKey(kind, one))
          .toSorted((a, b) => countViolations(a) - countViolations(b)),
    } as const;
    return drawWorkloadMix(space, request, random);
  }

  /** The workload `lease` needs its scenario in every trial. */
  #addLeaseSteps(rounds: readonly Round[], request: RoundRequest): readonly Round[] {
    const { space, faultDuration } = this.#options;
    const isUsable =
      faultDuration === undefined &&
      listScenarios(space.base).includes(leaseSteps) &&
      leaseSteps.findMissingMeans(request.context) === undefined;
    const steps = isUsable
      ? drawScenarioRound(leaseSteps, request, { turn: 0, isPlain: true })
      : undefined;
    return steps !== undefined && steps.isExact === (rounds[0] ?? steps).isExact
      ? [steps, ...rounds]
      : rounds;
  }

  /** Takes the turns of a trial. */
  #complete({ kind, state }: Candidate, draft: TrialDraft, random: SeededRandomGenerator): Trial {
    const lacksLeader = state.means.isTiered && state.means.failsOver === false;
    const context = { ...this.#options, profile: this.#profile, turns: this.#turns, lacksLeader };
    const { options, turns: ofSettings } = drawTrialOptions(draft, context, random);
    const { faults, isExact, rounds = [] } = draft.rounds;
    const trial = {
      kind: kind.name,
      options,
      faults: addTestedPoints(faults, this.#sites),
      isExact,
      rounds,
      ...(draft.purpose === 'contention' && { isContended: true }),
      ...(draft.quietTimeNs !== undefined && { quietTimeNs: draft.quietTimeNs }),
    };
    const { readMode } = draft.mix[0].system;
    const subjects = new Set([
      'trials',
      kind.findSubject(state),
      ...rounds.flatMap((name) => name ?? []),
    ]);
    const certain: TurnKey[] = [
      ['trials', kind.name],
      ...Array.from(subjects, (one) => modeKey(one, readMode)),
      ...draft.mix.map((one) => workloadKey(kind, one)),
      ...ofSettings,
    ];
    const taken = this.#turns.take([...certain, ...listPlannedTurns(trial, state)]);
    this.#planned.set(trial, { kind, taken, certain });
    this.#allowance.begin(trial, nameGroup(kind), draft.rounds.lengthNs);
    return trial;
  }

  /** Records the result of a trial, and returns the number of new cluster states. */
  learn(trial: Trial, result: TrialResult): number {
    const { record, exit, workloads } = result;
    const { kind, taken, certain } = defined(this.#planned.get(trial), 'the trial was not drawn');
    const isSingleNode = kind.isSingleNode === true;
    const performed = [
      ...certain.map((key) => ({
        key,
        isTested: hasResult(workloads.find(({ name }) => name === key[1]) ?? result),
      })),
      ...listPerformedTurns(trial, result, { isSingleNode }),
    ];
    this.#turns.settle(taken, performed, Date.now());
    this.#allowance.end(trial, result.seconds * SECOND);
    for (const { name } of workloads.filter((one) => one.exit === EXIT.violation))
      this.#violations.set(name, (this.#violations.get(name) ?? 0) + 1);
    this.#needsPeers ||= isSingleNode && !hasResult(result);
    this.#bypassesProxy ||=
      kind === DISCONNECT_TRIALS &&
      !hasResult(result) &&
      !this.#provenKinds.has(trial.faults[0]?.kind ?? '');
    if (record === undefined) return 0;
    const events = parseClusterLog(record.paths.cluster);
    // A pass shows that each kind with an injected and required fault had an effect.
    for (const { fault, kind: name, outcome } of exit === EXIT.pass ? record.faults : []) {
      // The faults of an audit are not in the plan.
      const isRequired = trial.faults[fault] !== undefined && !trial.faults[fault].isOptional;
      if (outcome === 'injected' && isRequired) this.#provenKinds.add(name);
    }
    this.#profile.learn(record, workloads, trial, events);
    const sites = record.statistics && readRunSites(record);
    if (sites !== undefined) {
      this.#filtered[sites.sites.length > 0 ? 'withSites' : 'withoutSites']++;
      // The points of an inconclusive trial have not been tested.
      const points = classifyRunExit(exit) === 'inconclusive' ? {} : sites.points;
      this.#sites = rememberSites(
        this.#sites,
        { ...sites, points },
        kind === STORAGE_TRIALS || kind.purpose === 'fill',
      );
    } else if (record.storage !== undefined) this.#filtered.unstarted++;
    const before = this.#search.stateCount;
    for (const { scenario, planned, span } of listRounds(trial, record)) {
      // A scenario has its own variations.
      const parent = scenario === undefined ? planned : [];
      if (span !== undefined) this.#search.remember(parent, listClusterStates(events, span));
    }
    this.#search.remember([], listClusterStates(events));
    return this.#search.stateCount - before;
  }

  get #unitNs(): number {
    const { isHeavy = false } = this.#options.space.base.system.target;
    const unitNs = faultTimeUnitNs(this.#profile.expectedFailoverNs);
    return Math.max(unitNs, isHeavy ? HEAVY_TARGET_UNIT_NS : 0);
  }

  #scale({ lengthNs }: TrialKind): number {
    return Math.min(TRIAL_LENGTH_NS_MAX, lengthNs * Math.max(1, this.#unitNs / SECOND));
  }

  /** A hunt for nothing but storage faults keeps them, and then proves nothing. */
  #dropFutileFaults(cluster: ClusterChoice, kind: TrialKind): ClusterChoice {
    const mayDisconnect =
      this.#options.space.nemesis !== undefined ||
      (kind === DISCONNECT_TRIALS && !this.#bypassesProxy);
    const usable = cluster.faults.filter((one) => mayDisconnect || !isDisconnect(one));
    const unfiltered = usable.filter((one) => !needsFilter(one));
    const isFutile = this.storageObstacle !== undefined && unfiltered.length > 0;
    return { ...cluster, faults: isFutile ? unfiltered : usable };
  }

  #describeRounds(
    { kind, allowedNs }: Candidate,
    cluster: ClusterChoice,
    mix: WorkloadMix,
    leftNs: number,
  ): Omit<RoundRequest, 'turn' | 'fillNsMax' | 'random'> {
    const { faultsAtOnce = DEFAULT_FAULTS_AT_ONCE, faultDuration, space, options } = this.#options;
    const means = this.#describeMeans(cluster, mix);
    const [unitNs, normalNs] = [this.#unitNs, this.#scale(kind)];
    const { okPerSecond, startupNs = 0, auditNs, noiseMax } = this.#profile.measurements;
    const isLast = leftNs <= LAST_TRIAL_LENGTHS_MAX * normalNs;
    const limits = {
      faults: cluster.faults,
      unitNs,
      endNs: Math.min(allowedNs, isLast ? leftNs : Math.min(normalNs, leftNs / 2)),
      faultsAtOnce: means.mayOverlap ? faultsAtOnce : 1,
      faultDuration,
    };
    const failoverNs =
      space.base.system.target.isHeavy === true
        ? unitNs
        : Math.max(SCENARIO_FAILOVER_NS_MIN, this.#profile.expectedFailoverNs ?? unitNs);
    const writesPerSecond = okPerSecond && (1 - WRITING_READ_SHARE) * okPerSecond;
    return {
      context: { ...means, limits, failoverNs, startupNs, writesPerSecond, noiseMax },
      leftNs,
      auditNs:
        options.audit === false ? 0 : (auditNs ?? (2 * cluster.nodes + 1) * (unitNs + SECOND)),
      isSingleNode: kind.isSingleNode === true,
      turns: this.#turns,
      search: this.#search,
    };
  }
}

const nameGroup = ({ isStorage, name }: TrialKind): string => (isStorage ? 'storage' : name);

const hasResult = ({ exit }: Pick<TrialResult, 'exit'>): boolean =>
  ['passed', 'failed'].includes(classifyRunExit(exit));

const WITHOUT_FAULTS: Omit<DrawnRounds, 'load' | 'isWriting' | 'lengthNs'> = {
  faults: [],
  isExact: true,
  rounds: [],
  needsAudit: false,
  hasClassic: false,
};

function workloadKey({ purpose }: TrialKind, { workload: { name } }: WorkloadChoice): TurnKey {
  return purpose === 'contention' ? contentionKey(name) : ['workloads', name];
}
