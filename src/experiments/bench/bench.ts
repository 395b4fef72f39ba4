import { OperationCounter } from '../../analysis/statistics/operation-counts.ts';
import { OPERATION_TIMEOUT_NS } from './load/ledger.ts';
import { systemClock } from '../../harness/system-clock.ts';
import type { Manifest } from '../../results/manifest.ts';
import { formatForTerminal } from '../../report/text/terminal.ts';
import { EXIT, type ExitCode } from '../../lib/exit-codes.ts';
import { createRunDirWithManifest, type RunContext, executeAndCheckRun } from '../run/run.ts';
import { formatPlantedBugWarning } from '../run/text.ts';
import type { RunProgressDisplay } from '../run/view.ts';
import { installShutdownHandlers } from '../../lib/processes/signals.ts';
import { type BenchConfig, type BenchFlags, readBenchConfig } from './config.ts';
import { runAllMeasurements } from './measure-all.ts';
import { reportBench } from './report.ts';
import { describeBenchPlan } from './text.ts';
import type { BenchResultsAccumulator } from './load/matrix.ts';

const log = (text: string): void => void process.stderr.write(text);

/** The progress of the checked clients is not shown, since they only accompany the load. */
const QUIET_PROGRESS_VIEW: RunProgressDisplay = {
  print: log,
  progress: () => {},
  stage(stage) {
    if (stage === 'up') log('starting the cluster\n');
  },
  close: () => {},
};

export async function runBench(flags: BenchFlags, argv: readonly string[]): Promise<ExitCode> {
  const config = await readBenchConfig(flags);
  const { run, runFlags } = config;
  const plan =
    formatPlantedBugWarning(run, argv) +
    formatForTerminal(describeBenchPlan(config), process.stderr);
  if (flags.dryRun === true) {
    log(plan);
    if (flags.json === true)
      process.stdout.write(`${JSON.stringify(benchSettingsForManifest(config))}\n`);
    return EXIT.pass;
  }
  using signals = installShutdownHandlers(
    'stopping and saving results (interrupt again to exit immediately)',
    log,
  );
  const paths = await createRunDirWithManifest(run, {
    flags: runFlags,
    argv,
    startedAt: new Date(),
    suite: 'bench',
    settings: benchSettingsForManifest(config),
  });
  log(plan);
  const clock = systemClock();
  const measured: BenchResultsAccumulator = {
    figures: [],
    knees: [],
    unmeasured: new OperationCounter(OPERATION_TIMEOUT_NS),
  };
  const load = { config, paths, clock, log, ...measured };
  const runOptions: RunContext = {
    config: run,
    paths,
    signals,
    clock,
    view: QUIET_PROGRESS_VIEW,
    hooks: {
      nemeses: new Map(),
      beside: (cluster, signal) => runAllMeasurements(load, cluster, signal),
    },
  };
  const outcome = await executeAndCheckRun(runOptions);
  const counts = { unmeasured: measured.unmeasured.counts(), canaries: config.canaryCounts() };
  return await reportBench({
    ...runOptions,
    flags,
    bench: config,
    outcome,
    measured: { ...measured, ...counts },
  });
}

/** Returns the benchmark settings that the manifest records in addition to the run flags. */
function benchSettingsForManifest(config: BenchConfig): Manifest['config'] {
  const { operations, connections, data, measuredMs, ratePerSecond, knee } = config;
  return {
    duration: `${measuredMs}ms`,
    operations: operations.map(({ name }) => name),
    connections,
    ...data,
    rate: ratePerSecond === undefined ? null : `${ratePerSecond}/s`,
    knee: knee?.text ?? null,
    maxErrorRate: config.maxErrorRate,
  };
}
