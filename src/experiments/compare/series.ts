import { TARGETS } from '../../targets/index.ts';
import { splitVersion } from '../../targets/install/catalog.ts';
import { countRequiredPorts } from '../../clusters/local/ports.ts';
import { systemClock } from '../../harness/system-clock.ts';
import { createPairMembers } from './pair-controller.ts';
import { EXIT, type ExitCode } from '../../lib/exit-codes.ts';
import { exitCodeOf } from '../../lib/failure-message.ts';
import { toRunError } from '../../report/text/print-failure.ts';
import type { RunHooks } from '../run/record.ts';
import { type PerformRunFunction, performRun, resolveRunFlags } from '../run/run.ts';
import type { MeasuredRun } from './comparison-report.ts';
import {
  INTERRUPT_MESSAGE,
  createBenchControl,
  createPairView,
  createRunView,
  type ProgressLabel,
  sendSeriesProgress,
} from './live.ts';
import { readMeasuredRun } from './measured-run.ts';
import { isLagMetric, isThroughputMetric, type MetricDefinition } from './metrics.ts';
import { makeRandom } from '../../lib/prng.ts';
import { type ExperimentControl, sendStart, sendProgress, nestControl } from '../control.ts';
import {
  type GivenOptions,
  pickOptions,
  omitOptions,
  mergeOptions,
  type RunFlags,
} from '../../lib/options/values.ts';
import { optionsToArgs, parseRunArgs } from '../../lib/options/command-line.ts';
import { addMaelstromDefaults } from '../../plan/implied-options.ts';
import {
  type BenchTemplate,
  createBenchTemplate,
  listBenchWarnings,
  loadFlagsToArgs,
  pickLoadFlags,
  refuseLoadInVariant,
} from './bench-load.ts';
import type { LoadFlags } from '../bench/load-flags.ts';
import { runComparedBench } from '../bench/bench.ts';
import { removeStoredKeys } from '../remove-keys/remove-keys.ts';
import { createTopologyPrinter, recordFootprint } from '../guards/footprint.ts';
import { planSoleWorkload, type RunPlan, listPlanWarnings } from '../../plan/run-plan.ts';
import type { RunPurpose } from '../../plan/purpose.ts';

interface PlannedPairRun {
  /** 0 is the reference variant and 1 the candidate. */
  readonly variant: 0 | 1;
  /** Both runs of a pair use the same seed, so they get the same operations and faults. */
  readonly seed: string;
}

type FaultAndMetricFlags = Pick<
  RunFlags,
  'target' | 'nemesis' | 'schedule' | 'workload' | 'dryRun'
> &
  LoadFlags & {
    readonly metric?: string;
    readonly variant?: readonly string[];
  };

/** The command line of `gong compare` or `gong sweep`, which both perform a series of runs. */
export interface SeriesCommandLine<Flags extends FaultAndMetricFlags = FaultAndMetricFlags> {
  readonly flags: Flags;
  /** The whole command line without `gong`. */
  readonly argv: readonly string[];
  /** The options of a run that the user has set. */
  readonly options: GivenOptions;
  /** Replaces `performRun` in tests. */
  readonly perform?: PerformRunFunction | undefined;
}

/** The validated options of a variant. Its runs differ only in seed and results directory. */
export interface VariantRunOptions {
  readonly options: GivenOptions;
  readonly flags: RunFlags;
  readonly config: RunPlan;
  /** Present with the load of a benchmark. `flags` and `config` then describe its canary clients. */
  readonly bench?: BenchTemplate;
}

export function listVariantWarnings(variants: readonly VariantRunOptions[]): readonly string[] {
  const ofLoad = variants.flatMap(({ bench }) => (bench ? listBenchWarnings(bench) : []));
  return [...listPlanWarnings(...variants.map(({ config }) => config)), ...new Set(ofLoad)];
}

/** Returns the command line, without `gong`, that performs one run of a variant. */
export function templateToArgs({ options, bench }: VariantRunOptions): readonly string[] {
  if (bench === undefined) return ['run', ...optionsToArgs(options)];
  const { operations, connections, measuredMs, workloadFile, own, knee } = bench.config;
  // A benchmark has other defaults than a comparison.
  const load = {
    ...bench.flags,
    ...((workloadFile ?? own) === undefined && {
      operations: operations.map(({ name }) => name).join(),
    }),
    // A number would keep a search from adding connections.
    ...(knee?.connectionsMax === undefined && { connections: connections.join() }),
  };
  const others = { duration: `${measuredMs}ms`, ...omitOptions(options, ['nemesis']) };
  return ['bench', ...loadFlagsToArgs(load), ...optionsToArgs(others)];
}

/** @param words - the arguments of a variant, as the user wrote them */
export async function createRunTemplate(
  request: SeriesCommandLine,
  shared: readonly GivenOptions[],
  words: readonly string[] = [],
): Promise<VariantRunOptions> {
  refuseLoadInVariant(words);
  const options = mergeOptions(...shared, parseRunArgs(words));
  const load = pickLoadFlags(request.flags);
  if (load !== undefined) {
    const bench = await createBenchTemplate(load, options, request.flags.dryRun === true);
    return { options, bench, flags: bench.config.runFlags, config: bench.config.run };
  }
  const flags = resolveRunFlags({ options });
  const config = await planSoleWorkload({ ...flags, seed: '0' }, { purpose: 'comparison' });
  return { options, flags, config };
}

/** A series applies these options itself instead of passing them on to its runs. */
const UNFORWARDED_OPTIONS = ['set', 'seed', 'resultsDir', 'dryRun', 'json', 'open'] as const;

/**
 * Returns the layers of options common to all variants. The sweep id depends on their order.
 *
 * @param seconds - the default duration of a run without faults
 */
export function listSharedOptions(
  request: SeriesCommandLine,
  settings: readonly string[],
  seconds = 5,
): readonly GivenOptions[] {
  if (pickLoadFlags(request.flags) !== undefined)
    return [omitOptions(request.options, UNFORWARDED_OPTIONS), { set: settings }];
  const { target, nemesis, schedule, metric = '' } = request.flags;
  // Use the shortest duration that fits the faults: many short runs beat a few long ones.
  const planned = nemesis === 'none' ? seconds : Math.max(12, 6 * nemesis.split(',').length);
  const duration = `${schedule === undefined ? planned : 30}s`;
  // Throughput can be compared only in a closed loop.
  const isHeavy = TARGETS.get(splitVersion(target).target)?.().isHeavy === true;
  const isDistant =
    request.options.rtt !== undefined ||
    request.flags.variant?.some((one) => /\s--rtt\b/.test(one));
  // With round trips, the default clients could not sustain the default rate.
  const open =
    isDistant === true ? { rate: '30/s', concurrency: '30' } : { rate: isHeavy ? '30/s' : '200/s' };
  const rate = isThroughputMetric(metric) ? {} : open;
  const given = omitOptions(addMaelstromDefaults(request.options), UNFORWARDED_OPTIONS);
  const first = ['duration', 'rate', 'verbose'] as const;
  const forwarded = [pickOptions(given, first), omitOptions(given, first)];
  return [{ html: false }, { duration, ...rate }, ...forwarded, { set: settings }];
}

export interface SeriesRunSpec extends Pick<MeasuredRun, 'variant' | 'pair' | 'seed'> {
  readonly template: VariantRunOptions;
  readonly resultsDir: string;
}

/** Performs and measures the runs of a series. */
export class SeriesRunner {
  readonly control: ExperimentControl;
  readonly #perform: PerformRunFunction;
  readonly #metrics: readonly MetricDefinition[];
  /** The directories of the runs whose data sets are to be removed from a running cluster. */
  readonly #loaded: string[] = [];
  /** The plans of the runs are not shown, but the user must see which servers get the login. */
  readonly #onPlanned: (plan: RunPlan) => void;

  constructor(
    request: SeriesCommandLine,
    control: ExperimentControl,
    metrics: readonly MetricDefinition[],
  ) {
    sendStart(control, INTERRUPT_MESSAGE);
    this.control = control;
    this.#perform = request.perform ?? performRun;
    this.#metrics = metrics;
    const print = createTopologyPrinter(control);
    this.#onPlanned = ({ system }) => print(system.topology?.summary ?? []);
  }

  /** Performs one run on a fresh cluster. If it throws, the error is printed and has no metrics. */
  measureRun(run: SeriesRunSpec, label: ProgressLabel): Promise<MeasuredRun> {
    const { template, seed, resultsDir } = run;
    if (template.bench === undefined)
      return this.#performAndMeasure(run, 'comparison', {
        view: createRunView(this.control, label),
      });
    // The probe must burden all variants alike.
    const measuresLag = this.#metrics.some(({ name }) => isLagMetric(name));
    const flags = { ...template.bench.flags, seed, resultsDir, measuresLag };
    const argv = [...templateToArgs(template), '--seed', seed];
    const control = createBenchControl(this.control, label);
    return this.#measure(run, async () => {
      if (this.#loaded.length > 0) await removeStoredKeys(this.#loaded.splice(0), {}, control);
      const result = await runComparedBench(flags, argv, control, this.#onPlanned);
      const { stays, isRemovable } = recordFootprint(template.config.system, false) ?? {};
      if (stays === true && isRemovable === true && result.exit === EXIT.pass)
        this.#loaded.push(result.directory);
      return result;
    });
  }

  /** Performs two runs at once, each on a fresh cluster. Returns them in the given order. */
  async measureSimultaneously(
    [first, second]: readonly [SeriesRunSpec, SeriesRunSpec],
    label: ProgressLabel,
  ): Promise<readonly [MeasuredRun, MeasuredRun]> {
    const {
      durationNs,
      workloads: [{ load }],
    } = first.template.config;
    const onPhase = (phase: string): void => sendSeriesProgress(this.control, label, phase);
    onPhase('starting the clusters');
    const viewOf = createPairView(this.control, label);
    const members = createPairMembers({
      clock: systemClock(),
      random: makeRandom(first.seed).fork('turns'),
      durationNs,
      ratePerSecond: load.ratePerSecond,
      // With --rate, --metric rate means the achieved share of that rate.
      measuresThroughput: !isThroughputMetric(this.#metrics[0]?.name ?? ''),
      onPhase,
    });
    const perform = (run: SeriesRunSpec, i: 0 | 1): Promise<MeasuredRun> => {
      const { loadController, leave } = members[i];
      // A sweep runs its reference beside a second copy.
      const scope = `${run.variant}-${first.variant === second.variant ? i : 0}`;
      const hooks = { view: viewOf(i), loadController };
      return this.#performAndMeasure(run, 'pair', hooks, scope).finally(leave);
    };
    const template = withSeparatePorts(second.template, first.template.config);
    const runs = await Promise.all([perform(first, 0), perform({ ...second, template }, 1)]);
    sendProgress(this.control, []);
    return runs;
  }

  #performAndMeasure(
    run: SeriesRunSpec,
    purpose: RunPurpose,
    hooks: RunHooks,
    moduleScope?: string,
  ): Promise<MeasuredRun> {
    const { template, seed, resultsDir } = run;
    const unrecorded = {
      resultsDir,
      ...(moduleScope !== undefined && { moduleScope }),
      ...(isLagMetric(this.#metrics[0]?.name ?? '') && { measuresLag: true }),
    };
    const request = {
      options: { ...template.options, seed },
      unrecorded,
      purpose,
      hooks: { ...hooks, onPlanned: this.#onPlanned },
    };
    return this.#measure(run, () => this.#perform(request, nestControl(this.control)));
  }

  async #measure(
    { variant, pair, seed }: SeriesRunSpec,
    perform: () => Promise<{ readonly exit: ExitCode; readonly directory?: string }>,
  ): Promise<MeasuredRun> {
    const unmeasured = (exit: ExitCode, why: string | null): MeasuredRun => {
      const unknown = { directory: null, startedAt: null };
      return { variant, pair, seed, ...unknown, exit, kept: null, values: {}, why };
    };
    try {
      const { exit, directory } = await perform();
      if (directory === undefined) return unmeasured(exit, null);
      return await readMeasuredRun(directory, { variant, pair }, this.#metrics, exit);
    } catch (error) {
      this.control.onEvent({ type: 'error', error });
      const { code, what } = toRunError(error);
      return unmeasured(exitCodeOf(error), `${code} ${what}`);
    }
  }

  /** Returns whether a run counts. After a signal, only a violation or a crash still does. */
  shouldKeepRun({ exit }: MeasuredRun): boolean {
    return !this.control.signal.aborted || exit === EXIT.violation || exit === EXIT.nodeCrashed;
  }
}

/** If both clusters have the same `--base-port`, the second one takes the ports after the first. */
function withSeparatePorts(template: VariantRunOptions, first: RunPlan): VariantRunOptions {
  const { basePort, nodes, spares } = first.system;
  if (basePort === undefined || basePort !== template.config.system.basePort) return template;
  const next = String(basePort + countRequiredPorts(nodes + spares));
  return { ...template, options: { ...template.options, basePort: next } };
}

/**
 * Returns the two runs of a pair in random order. With a fixed order, a machine that slows down
 * over time would always penalize the second variant. Pair numbers start at 1.
 */
export function planRunPair(
  seed: string,
  number: number,
): readonly [PlannedPairRun, PlannedPairRun] {
  const pairSeed = `${seed}-${number}`;
  const [first = 0, second = 1] = makeRandom(pairSeed)
    .fork('order')
    .shuffle([0, 1] as const);
  return [
    { variant: first, seed: pairSeed },
    { variant: second, seed: pairSeed },
  ];
}
