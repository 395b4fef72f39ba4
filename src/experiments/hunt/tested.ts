import { evidence } from '../../../nemesis/index.ts';
import type { InjectedFault } from '../../contracts/evidence.ts';
import type { FaultRecord } from '../../contracts/fault-record.ts';
import type { OmittedRequest } from '../../contracts/absent-keys.ts';
import { isInjectedFault } from '../../harness/faults/schedule-file.ts';
import { wasEffective } from '../../harness/gates/faults.ts';
import { hasMissedData } from '../../harness/gates/stored-data.ts';
import { nemeses } from '../../../nemesis/index.ts';
import { EXIT } from '../../lib/exit-codes.ts';
import type { LoadedRunDirectory } from '../../report/index.ts';
import { type AuditOmission, type AuditRound, hasChangedLeader } from '../../results/audit.ts';
import {
  measureSiteCoverage,
  readRunSites,
  type RunSites,
} from '../../results/storage-coverage.ts';
import {
  type HuntResult,
  type LoggedTrial,
  LONGER_SEARCH,
  type ScenarioTurn,
  type UntestedFault,
} from './result.ts';
import { HUNT_SCENARIOS, listScenarios } from './scenarios/index.ts';
import { findScenarioObstacle, type MeansOptions } from './means.ts';
import { listRounds } from './trial-rounds.ts';
import type { Trial, TrialResult } from './trial.ts';
import { listUndrawnFaults, listUsableKinds } from './untested.ts';

/** A trial passes if one fault of each kind shows its evidence, so the others may have had no effect. */
export function selectEffectiveFaults(
  faults: readonly FaultRecord[],
  record: LoadedRunDirectory | undefined,
): readonly InjectedFault[] {
  return faults
    .filter(isInjectedFault)
    .filter((one) => wasEffective(one, { faults: [], evidence }))
    .filter((one) => !hasMissedData(one, record?.gateFailures ?? []));
}

/** Judges each scenario that started. One of its rounds must have reached the goal. */
export function judgeScenarios(
  trial: Trial,
  record: LoadedRunDirectory | undefined,
): readonly ScenarioTurn[] {
  return Array.from(
    Map.groupBy(judgeScenarioRounds(trial, record), ({ name }) => name),
    ([name, own]) => ({ name, hasReachedGoal: own.some((one) => one.hasReachedGoal) }),
  );
}

/** Judges each round of a scenario that started by its own faults. */
export function judgeScenarioRounds(
  trial: Trial,
  record: LoadedRunDirectory | undefined,
): readonly ScenarioTurn[] {
  const { audit, snapshots = [] } = record ?? {};
  return listRounds(trial, record).flatMap(({ scenario: name, records }, round) => {
    const scenario = HUNT_SCENARIOS.find((one) => one.name === name);
    const hasStarted = round === 0 || records.some(({ outcome }) => outcome !== 'skipped');
    if (scenario === undefined || !hasStarted) return [];
    // The operations of the store only accompany a scenario.
    const faults = selectEffectiveFaults(records, record).filter(({ shape }) => shape !== 'custom');
    const hasReachedGoal = scenario.hasReachedGoal({ faults, audit, snapshots });
    return { name: scenario.name, hasReachedGoal };
  });
}

/** Collects what the passed trials of a hunt have tested. */
export class PassedTrials {
  readonly #workloads: Record<string, number> = {};
  readonly #faults: Record<string, number> = {};
  readonly #audits = { changedLeader: 0, restarted: 0 };
  readonly #ineffectiveKinds = new Set<string>();
  readonly #interrupted = new Set<string>();
  readonly #sites: RunSites[] = [];
  readonly #unobservedFiles = new Set<string>();
  readonly #omissions = new Map<string, AuditOmission>();
  #effectiveFaults = 0;
  #hasOnlyGrown = true;
  /** Undefined until a trial has tested absent keys. */
  #omittedRequests: readonly OmittedRequest[] | undefined;

  record({ options }: Trial, { record, workloads }: TrialResult): void {
    const count = (counts: Record<string, number>, name = ''): void => {
      counts[name] = (counts[name] ?? 0) + 1;
    };
    const names = workloads.length > 1 ? workloads.map(({ name }) => name) : [options.workload];
    for (const name of names) count(this.#workloads, name);
    const effective = selectEffectiveFaults(record?.faults ?? [], record);
    this.#effectiveFaults += effective.length;
    for (const { kind } of record?.faults.filter(isInjectedFault) ?? []) {
      if (effective.some((one) => one.kind === kind)) count(this.#faults, kind);
      else this.#ineffectiveKinds.add(kind);
    }
    const sites = record && readRunSites(record);
    if (sites !== undefined) this.#sites.push(sites);
    this.#hasOnlyGrown &&= record?.storage?.hasOnlyGrown !== false;
    for (const file of record?.storage?.unobservedFiles ?? []) this.#unobservedFiles.add(file);
    const { rounds = [], omitted = [] } = record?.audit ?? {};
    const hasRound = (isWanted: (round: AuditRound) => boolean): number =>
      Number(rounds.some((round) => round.reads > 0 && isWanted(round)));
    this.#audits.changedLeader += Number(
      record?.audit !== undefined && hasChangedLeader(record.audit),
    );
    this.#audits.restarted += hasRound(({ isAfterRestart }) => isAfterRestart);
    for (const one of omitted)
      if (!this.#omissions.has(one.step)) this.#omissions.set(one.step, one);
    for (const { manifest, outcome } of workloads.map((one) => one.record)) {
      if (manifest?.config['absentKeys'] !== true) continue;
      const own = outcome?.omittedRequests ?? [];
      this.#omittedRequests = (this.#omittedRequests ?? own).filter(({ request }) =>
        own.some((one) => one.request === request),
      );
    }
  }

  /** Records a trial that the end of the search interrupted. */
  recordInterruption({ rounds = [] }: Trial): void {
    for (const scenario of rounds) if (scenario !== undefined) this.#interrupted.add(scenario);
  }

  summarize(
    trialLog: readonly LoggedTrial[],
    options: MeansOptions,
    {
      storageObstacle,
      failsOver,
    }: { readonly storageObstacle: string | undefined; readonly failsOver: boolean | undefined },
  ): Required<
    Pick<
      HuntResult,
      | 'workloads'
      | 'faults'
      | 'effectiveFaults'
      | 'scenarios'
      | 'audits'
      | 'untestedFaults'
      | 'untestedWorkloads'
      | 'omittedRequests'
      | 'storage'
    >
  > {
    const modes = new Set(options.space.workloads.flat().map(({ system }) => system.readMode));
    const scenarios = listScenarios(options.space.base).map((scenario) => {
      const own = trialLog.flatMap(({ exit, readMode, scenarios: turns = [] }) =>
        turns
          .filter(({ name }) => name === scenario.name)
          .map((turn) => ({ ...turn, exit, readMode })),
      );
      const reached = own.filter(
        ({ exit, hasReachedGoal }) => exit === EXIT.pass && hasReachedGoal,
      );
      const obstacle = findScenarioObstacle(scenario, options, failsOver) ?? null;
      const { name } = scenario;
      const wasInterrupted = this.#interrupted.has(name);
      const isUnobservable =
        scenario.needsSnapshot && options.space.base.system.target.snapshots === undefined;
      const counts = { trials: own.length, reached: reached.length };
      return {
        name,
        ...counts,
        reachedByMode: Object.fromEntries(
          modes
            .values()
            .map((mode) => [mode, reached.filter(({ readMode }) => readMode === mode).length]),
        ),
        wasInterrupted,
        obstacle,
        ...(isUnobservable && { isUnobservable }),
      };
    });
    const { space } = options;
    const drawable = new Set(space.clusters.flatMap(listUsableKinds));
    const needsFiles = (kind: string): boolean =>
      ['storage', 'disks'].includes(nemeses.get(kind)?.requires ?? '');
    const notReached = Array.from(drawable, (kind): UntestedFault => ({
      kind,
      isSurvived: true,
      remedy:
        (needsFiles(kind) ? storageObstacle : undefined) ??
        (this.#ineffectiveKinds.has(kind)
          ? 'injected, but without an observed effect'
          : trialLog.some(({ faults }) => kind in faults)
            ? 'injected only in trials that did not pass'
            : LONGER_SEARCH),
    }));
    const untestedFaults = [...notReached, ...listUndrawnFaults(space)].filter(
      ({ kind }) => this.#faults[kind] === undefined,
    );
    const names = new Set(space.workloads.flat().map(({ workload }) => workload.name));
    const audits = { ...this.#audits, omitted: [...this.#omissions.values()] };
    const storage =
      this.#sites.length === 0
        ? null
        : {
            ...measureSiteCoverage(this.#sites),
            unobservedFiles: [...this.#unobservedFiles],
            hasOnlyGrown: this.#hasOnlyGrown && this.#sites.some(({ sites }) => sites.length > 0),
          };
    return {
      workloads: this.#workloads,
      faults: this.#faults,
      effectiveFaults: this.#effectiveFaults,
      scenarios,
      audits,
      untestedFaults,
      untestedWorkloads: [...names].filter((name) => this.#workloads[name] === undefined),
      omittedRequests: this.#omittedRequests ?? [],
      storage,
    };
  }
}
