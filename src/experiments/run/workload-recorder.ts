import { startRunJudge } from '../../analysis/checks/index.ts';
import type { LiveHistoryChecker } from '../../analysis/judge/live-checker.ts';
import type { EstablishedViolation } from '../../analysis/judge/live-judge.ts';
import type { Clock } from '../../contracts/clock.ts';
import type { Target } from '../../contracts/target.ts';
import type { OmittedRequest } from '../../contracts/absent-keys.ts';
import type { WorkloadOptions } from '../../harness/run-options.ts';
import { getOrCreate } from '../../lib/get-or-create.ts';
import type { RunPlan } from '../../plan/run-plan.ts';
import { adaptTargetToWorkload, type WorkloadPlan } from '../../plan/workloads.ts';
import type { ClusterFinding } from '../../results/cluster-log.ts';
import { describeOmittedRequest } from '../../results/omitted-requests.ts';
import type { RunPaths } from '../../results/paths.ts';
import { locateWorkload } from '../../results/workloads.ts';
import { AbsentKeyProbe } from '../../targets/absent-key-probe.ts';
import { LargeValueSender } from '../../targets/large-values/sender.ts';

export interface WorkloadRecorderPorts {
  readonly paths: RunPaths;
  readonly clock: Clock;
  /** Prints a note, and adds it to the result of the run. */
  readonly note: (text: string) => void;
  readonly onViolation?: ((violation: EstablishedViolation) => void) | undefined;
  /** See `startRunJudge`. */
  readonly usesThreads: boolean;
}

/** The only workload of a run has the run's own directory. */
export function locateWorkloadOfPlan(
  ofRun: RunPaths,
  { workloads }: RunPlan,
  { workload }: WorkloadPlan,
): RunPaths {
  return workloads.length === 1 ? ofRun : locateWorkload(ofRun.root, workload.name);
}

/** The checker and the findings of one workload, while the run is executed. Disposal ends the checker. */
export class WorkloadRecorder implements AsyncDisposable {
  readonly paths: RunPaths;
  readonly findings: ClusterFinding[] = [];
  /** Complete after `finish`. */
  readonly omittedRequests: OmittedRequest[] = [];
  readonly #run: RunPlan;
  readonly #ports: WorkloadRecorderPorts;
  readonly #owned = new AsyncDisposableStack();
  /** By their settings. A revised plan keeps its checker unless it needs another check. */
  readonly #checkers = new Map<string, LiveHistoryChecker>();
  readonly #largeValues: LargeValueSender;
  #absentKeyProbe: AbsentKeyProbe | undefined;
  #workload: WorkloadPlan;
  #checker: LiveHistoryChecker;

  constructor(run: RunPlan, workload: WorkloadPlan, ports: WorkloadRecorderPorts) {
    const { paths, clock, note } = ports;
    this.paths = paths;
    this.#run = run;
    this.#ports = ports;
    this.#workload = workload;
    this.#checker = this.#findChecker();
    this.#largeValues = new LargeValueSender(
      { ...workload, target: run.system.target },
      { seed: run.seed, now: () => clock.now(), note },
    );
  }

  get workload(): WorkloadPlan {
    return this.#workload;
  }

  get checker(): LiveHistoryChecker {
    return this.#checker;
  }

  /** Replaces the plan of the workload, which must not have started. */
  adopt(revised: WorkloadPlan): void {
    this.#workload = revised;
    this.#checker = this.#findChecker();
  }

  /** @param target - the target that all workloads of the run share */
  toHarnessOptions(target: Target): WorkloadOptions {
    const { absentKeys, load, allowance } = this.#workload;
    const now = (): number => this.#ports.clock.now();
    const probe = absentKeys?.isProbed
      ? new AbsentKeyProbe({ ...absentKeys, ...allowance, values: load.values, now })
      : undefined;
    this.#absentKeyProbe = probe;
    const absentKeyRequests = probe?.understood ?? absentKeys?.requests;
    const adapted = adaptTargetToWorkload(target, this.#workload);
    return {
      ...this.#workload,
      load: { ...load, ...(absentKeyRequests && { absentKeyRequests }) },
      target: this.#largeValues.wrapTarget(probe?.wrapTarget(adapted) ?? adapted),
      paths: this.paths,
      judge: this.#checker,
      onFinding: (finding) => void this.findings.push(finding),
    };
  }

  /** Returns the lines that the run's log gets after the load. */
  finish(): readonly string[] {
    const { absentKeys, workload } = this.#workload;
    this.omittedRequests.push(
      ...(absentKeys?.omitted ?? []),
      ...(this.#absentKeyProbe?.finish() ?? []),
    );
    for (const one of this.omittedRequests)
      this.#ports.note(`note: ${workload.name} did not test ${describeOmittedRequest(one)}`);
    return this.#largeValues.finish();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#owned.disposeAsync();
  }

  #findChecker(): LiveHistoryChecker {
    const { model, isolation, allow, workload, stopOnViolation: isWatching } = this.#workload;
    const { paths, clock, note, usesThreads, onViolation } = this.#ports;
    const settings = {
      model,
      isolation,
      allow,
      check: workload.check,
      hasModel: workload.lacksModel !== true,
      hasOneKey: workload.polling !== undefined,
    };
    const limits = { memoryBytesMax: this.#run.rules.budget.memoryBytes, now: () => clock.now() };
    return getOrCreate(this.#checkers, JSON.stringify([settings, isWatching]), () =>
      this.#owned.use(
        startRunJudge(paths.history, settings, {
          isWatching,
          note,
          usesThreads,
          onViolation,
          ...limits,
        }),
      ),
    );
  }
}
