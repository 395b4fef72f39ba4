import { PassThrough } from 'node:stream';
import { stripVTControlCharacters } from 'node:util';
import type { ExperimentControl, ExperimentEvent } from '../../experiments/control.ts';
import { type RecordedRun, recordRun, type RunContext } from '../../experiments/run/record.ts';
import {
  performRun,
  type RunExitAndDirectory,
  type RunRequest,
} from '../../experiments/run/run.ts';
import { FakeData } from '../../harness/testing/fake-data.ts';
import { FakeStore } from '../../harness/testing/fake-store.ts';
import { SimulatedClock } from '../../harness/testing/simulated-clock.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import type { GivenOptions } from '../../lib/options/values.ts';
import type { ClusterKind } from '../../plan/cluster-kinds/kind.ts';
import { loadSystem } from '../../plan/load-system.ts';
import { revisePlan } from '../../plan/run-plan.ts';
import { UserCodeBoundary } from '../../targets/file/user-code.ts';
import { ScratchProject } from '../testing/scratch-project.ts';
import type { Setup } from './setups.ts';
import {
  adaptTarget,
  countNodes,
  declarePromise,
  formatTargetFile,
  TARGET_NAME,
} from './target.ts';

const PIPE = new PassThrough();

/** The working directory of one setup. It gives each run a new store, and collects what Gong prints. */
export class SimulatedProject extends ScratchProject implements ExperimentControl {
  readonly setup: Setup;
  readonly signal: AbortSignal = new AbortController().signal;
  readonly #stores: FakeStore[] = [];
  text = '';

  constructor(setup: Setup) {
    super();
    this.setup = setup;
  }

  readonly onEvent = (event: ExperimentEvent): void => {
    if (event.type === 'error') this.text += `${String(event.error)}\n`;
    if (event.type !== 'text' && event.type !== 'note') return;
    const { text } = event;
    this.text += `${stripVTControlCharacters(typeof text === 'string' ? text : text(PIPE))}\n`;
  };

  get hasStarted(): boolean {
    return this.#stores.length > 0;
  }

  /** The most answers of one run that differed from those of the twin without the bug. */
  get differences(): number {
    return Math.max(0, ...this.#stores.map(({ data }) => data.differences));
  }

  /** Like `differences`, up to the first crash of each run. */
  get differencesBeforeCrash(): number {
    const counts = this.#stores.map(({ data }) => data.differencesBeforeCrash ?? data.differences);
    return Math.max(0, ...counts);
  }

  declarePromise(): GivenOptions {
    return declarePromise(this.setup, (entries) => this.writeJson('known.json', entries));
  }

  /** Returns a file for the commands that plan their runs themselves. */
  writeTargetFile(): string {
    return this.write(`${TARGET_NAME}.mjs`, formatTargetFile(this.setup));
  }

  /** Adds the standard output and error to `text`, for a command that prints by itself. */
  captureOutput(): Disposable {
    const restores = new DisposableStack();
    for (const stream of [process.stdout, process.stderr]) {
      const write = stream.write.bind(stream);
      restores.defer(() => void (stream.write = write));
      stream.write = (text) => Boolean((this.text += String(text)));
    }
    return restores;
  }

  /** Like `performRun`. */
  perform({ options, hooks, ...request }: RunRequest): Promise<RunExitAndDirectory> {
    const simulation = this.#createSimulation();
    const own = { resultsDir: this.root, ...options, html: false };
    const run = performRun({ ...request, options: own, hooks: { ...hooks, simulation } }, this);
    return simulation.clock.drive(run, { isRepeatable: true });
  }

  /** Like `recordRun`, beside a task that only waits. */
  async recordBeside(context: RunContext, taskNs: number): Promise<RecordedRun> {
    const simulation = this.#createSimulation();
    const { clock } = simulation;
    const system = await loadSystem(context.plan.inputs.flags, simulation);
    const plan = revisePlan(context.plan, { system });
    const hooks = { ...context.hooks, simulation, beside: () => clock.sleep(taskNs) };
    return clock.drive(recordRun({ ...context, plan, clock, hooks }), { isRepeatable: true });
  }

  #createSimulation(): { readonly clock: SimulatedClock; readonly clusterKind: ClusterKind } {
    const { topology, conduct } = this.setup;
    const [clock, nodeCount] = [new SimulatedClock(), countNodes(this.setup)];
    const store = new FakeStore(clock, nodeCount);
    store.latencyNs = conduct.latencyNs;
    store.data = new FakeData(clock, conduct);
    const code = new UserCodeBoundary(`./${TARGET_NAME}.mjs`, undefined, {
      nowMs: () => clock.now() / MILLISECOND,
      schedule: (act, delayMs) => clock.schedule(act, Math.ceil(delayMs * MILLISECOND)),
    });
    const startsNodes = topology === 'single' || topology === 'consensus';
    const clusterKind: ClusterKind = {
      name: 'memory',
      flag: 'the simulation',
      about: 'a store in memory',
      capabilities: new Set(
        startsNodes ? ['processes', 'restarts', 'links', 'bandwidth', 'clients'] : [],
      ),
      startsNodes,
      runsLocalPrograms: false,
      nodeCount,
      describe: (nodes) => `${nodes} in memory`,
      loadTarget: async () => ({
        target: adaptTarget(this.setup, store, code),
        uncaughtError: () => code.uncaughtError,
      }),
      launch: async () => {
        this.#stores.push(store);
        return store.baseCluster();
      },
    };
    return { clock, clusterKind };
  }
}
