import { readFileSync } from 'node:fs';
import { onTestFinished } from 'vitest';
import type { HistoryEvent } from '../../../checker/index.ts';
import { nemeses } from '../../../nemesis/index.ts';
import { register } from '../../../workloads/register.ts';
import type { InjectedFault } from '../../contracts/evidence.ts';
import type { PlannedFault } from '../../contracts/nemesis.ts';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import type { ClusterFinding } from '../../results/cluster-log.ts';
import type { RunPaths } from '../../results/paths.ts';
import { isReservedClient } from '../../results/reserved-clients.ts';
import { createRunDir } from '../../results/run-dir.ts';
import type { UncheckedRunResult, SessionOptions } from '../run-options.ts';
import { FakeStore } from './fake-store.ts';
import { IDLE_RUN_HOOKS } from './idle-hooks.ts';
import { SimulatedClock } from './simulated-clock.ts';
import type { SoleWorkloadOptions } from './sole-workload.ts';
import { executeRun } from '../run.ts';
import { defined } from '../../lib/assert.ts';

type HistoryLine = HistoryEvent & {
  readonly process: number;
  readonly key: string;
  readonly node: string;
};

export interface FakeRunResult extends UncheckedRunResult {
  readonly faults: readonly InjectedFault[];
  readonly store: FakeStore;
  readonly paths: RunPaths;
  readonly findings: readonly ClusterFinding[];
  readonly history: readonly HistoryLine[];
  /** The events of the reserved clients. */
  readonly reserved: readonly HistoryLine[];
}

type OptionsChange = (store: FakeStore, clock: SimulatedClock) => Partial<SessionOptions>;

/** Plans a fault from its name, such as `kill:leader`, and its times in seconds. */
export function planFault(
  name: string,
  at: number,
  length: number,
  more: Partial<PlannedFault> = {},
): PlannedFault {
  const [kind = '', shape = ''] = name.split(':');
  return { kind, shape, atNs: at * SECOND, durationNs: length * SECOND, seed: name, ...more };
}

/** Executes a run of ten simulated seconds on a `FakeStore` with five nodes. */
export async function executeOnFakeStore(
  plan: readonly PlannedFault[],
  change: OptionsChange,
): Promise<
  Pick<FakeRunResult, 'store' | 'paths' | 'findings'> & { results: readonly UncheckedRunResult[] }
> {
  const project = new ScratchProject();
  onTestFinished(() => project[Symbol.dispose]());
  const location = { resultsDir: project.root, suite: 'run', seed: '7', startedAt: new Date() };
  const paths = await createRunDir(location);
  const clock = new SimulatedClock();
  const store = new FakeStore(clock, 5);
  store.latencyNs = 40 * MILLISECOND;
  const findings: ClusterFinding[] = [];
  const options: SoleWorkloadOptions = {
    ...IDLE_RUN_HOOKS,
    seed: '7',
    target: store.createFakeTarget(),
    settings: {},
    readMode: 'linearizable',
    up: async () => store.cluster(),
    workload: register,
    load: { concurrency: 10, keyOps: 50, values: undefined, ratePerSecond: undefined },
    nemeses,
    plan,
    durationNs: 10 * SECOND,
    paths,
    clock,
    signal: new AbortController().signal,
    onFinding: (finding) => void findings.push(finding),
    ...change(store, clock),
  };
  const results = await clock.drive(executeRun({ workloads: [options], ...options }));
  return { results, store, paths, findings };
}

/** Like `executeOnFakeStore`, for one workload, whose history it also reads. */
export async function runOnFakeStore(
  plan: readonly PlannedFault[],
  change: OptionsChange = () => ({}),
): Promise<FakeRunResult> {
  const { results, store, paths, findings } = await executeOnFakeStore(plan, change);
  const result = defined(results[0], 'the workload has no result');
  const lines = readFileSync(paths.history, 'utf8').trimEnd().split('\n');
  const history = lines.map((line): HistoryLine => JSON.parse(line));
  const reserved = history.filter(({ process }) => isReservedClient(process));
  const faults = result.faults as readonly InjectedFault[];
  return { ...result, faults, store, paths, findings, history, reserved };
}
