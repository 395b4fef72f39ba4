import { Tally } from '../../analysis/statistics/operation-counts.ts';
import type { Figures } from './load/figures.ts';
import type { Knee } from './load/knee.ts';
import { TIMEOUT_NS } from './load/ledger.ts';
import { systemClock } from '../../harness/system-clock.ts';
import type { Manifest } from '../../results/manifest.ts';
import { coloured } from '../../report/text/coloured.ts';
import { EXIT, type ExitCode } from '../../lib/exit-codes.ts';
import { openRunDir, type Parts, runAndJudge } from '../run/run.ts';
import { describeDefect } from '../run/text.ts';
import type { RunView } from '../run/view.ts';
import { onSignals } from '../../lib/processes/signals.ts';
import { type BenchConfig, type BenchFlags, readBenchConfig } from './config.ts';
import { measureAll } from './measure-all.ts';
import { report } from './report.ts';
import { describeBench, describeStep } from './text.ts';

const SUITE = 'bench';

const log = (text: string): void => void process.stderr.write(text);

/** The progress of the checked clients is not shown, since they only accompany the load. */
const VIEW: RunView = {
  say: log,
  progress: () => {},
  stage(stage) {
    if (stage === 'up') log('starting the cluster\n');
  },
  close: () => {},
};

/** Runs `gong bench`: measures throughput and latency, and checks linearizability. */
export async function benchVerb(flags: BenchFlags, argv: readonly string[]): Promise<ExitCode> {
  const config = await readBenchConfig(flags);
  const { run, runFlags } = config;
  const plan = describeDefect(run, argv) + coloured(describeBench(config), process.stderr);
  if (flags.dryRun === true) {
    log(plan);
    if (flags.json === true) process.stdout.write(`${JSON.stringify(settingsOf(config))}\n`);
    return EXIT.pass;
  }
  using signals = onSignals(
    'stopping and saving results (interrupt again to exit immediately)',
    log,
  );
  const paths = await openRunDir(run, {
    flags: runFlags,
    argv,
    startedAt: new Date(),
    suite: SUITE,
    settings: settingsOf(config),
  });
  log(plan);
  const clock = systemClock();
  const figures: Figures[] = [];
  const knees: Knee[] = [];
  const load = {
    config,
    paths,
    clock,
    log,
    unmeasured: new Tally(TIMEOUT_NS),
    onFigures(one: Figures) {
      figures.push(one);
      log(describeStep(one));
    },
    onKnee: (knee: Knee) => void knees.push(knee),
  };
  const parts: Parts = {
    config: run,
    paths,
    signals,
    clock,
    view: VIEW,
    hooks: {
      nemeses: new Map(),
      beside: (cluster, signal) => measureAll(load, cluster, signal),
    },
  };
  const outcome = await runAndJudge(parts);
  const measured = {
    figures,
    knees,
    unmeasured: load.unmeasured.counts(),
    canaries: config.canaryCounts(),
  };
  return await report({ ...parts, flags, bench: config, outcome, measured });
}

/** Returns the benchmark settings that the manifest records in addition to the run flags. */
function settingsOf(config: BenchConfig): Manifest['config'] {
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
