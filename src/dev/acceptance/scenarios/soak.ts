import { statSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { runPaths } from '../../../results/paths.ts';
import type { JudgeVerdict } from '../../../results/verdict.ts';
import { createTempDirectory, GONG_PROGRAM, gong, startProcess } from '../gong.ts';
import { awaitParts } from '../concurrency.ts';
import { pollPeakMemory } from '../peak-memory.ts';
import { must, type Scenario, type ScenarioContext } from '../scenario.ts';

const TARGET_FILE = fileURLToPath(new URL('../../testing/durable-target.ts', import.meta.url));
const MEMORY_RATIO_MAX = 1.3;
const VERDICT_SECONDS_MAX = 15;
const STOP_SECONDS_MAX = 60;
const RATE_PER_SECOND_MIN = 2000;
/** The requested rate leaves room for the time in which the node is down. */
const LOAD_FLAGS = '--rate 2500/s --nemesis kill --nemesis-interval 30s --fault-duration 1..2s';
/** An epoch has about 150 transactions. */
const SHORT_FLAGS = '--concurrency 4 --budget 60s,512KiB';

interface SoakRun {
  readonly directory: string;
  readonly verdict: JudgeVerdict;
  readonly okPerSecond: number;
  readonly endedEarly: { readonly type: string; readonly atNs: number } | null;
  readonly peakBytes: number;
}

type RunFunction = (flags: string, exit: number) => Promise<SoakRun>;

export const soak: Scenario = {
  name: 'soak',
  promise:
    `with kills, a run of 30 minutes needs at most ${MEMORY_RATIO_MAX} times the memory of one of 3 ` +
    'minutes; in epochs, a late commit passes, and a late violation or a loss of old keys is found',
  isLengthy: true,
  measures: 'limits',
  async run(context) {
    await using results = await createTempDirectory();
    const run: RunFunction = async (flags, exit) => {
      const args = ['run', '--target', TARGET_FILE, '--results-dir', results.path, '--json'];
      const started = startProcess([GONG_PROGRAM, ...args, ...flags.split(' ')], {
        id: context.id,
        exit,
      });
      const peakBytes = await pollPeakMemory(started);
      const { notes, statistics, ...json } = JSON.parse((await started.ended).stdout);
      must(notes.length === 0, notes.join('\n'));
      return { ...json, okPerSecond: statistics.okPerSecond, peakBytes };
    };
    const workloads = context.isShort ? [] : ['register', 'set', 'list-append'];
    await awaitParts(workloads.map((workload) => checkFlatMemory(run, workload, context)));
    await checkLateCommits(run, context);
    await checkLateViolations(run, context);
  },
};

function transactionFlags({ isShort }: ScenarioContext): string {
  return `--workload list-append ${isShort ? SHORT_FLAGS : `${LOAD_FLAGS} --budget 60s,64MiB`}`;
}

async function checkLateCommits(run: RunFunction, context: ScenarioContext): Promise<void> {
  const { isShort, id, log } = context;
  // A late commit arrives after the keys of its epoch were read. The disk limit ends the short run,
  // so that it has several epochs at any speed.
  const flags = isShort
    ? '--duration 10m --max-disk 3MiB --set lateEvery=50 --set lateBy=400'
    : '--duration 3m --set lateEvery=1000 --set lateBy=40000';
  const { directory, verdict } = await run(`${transactionFlags(context)} ${flags}`, 0);
  const epochs = verdict.transactions?.epochs;
  must(epochs !== undefined && epochs.total > 1, 'the run had no epochs');
  must(epochs.checked === epochs.total, `the coverage is ${JSON.stringify(epochs)}`);
  must(verdict.crashed > 0, 'no transaction has an unknown outcome');
  const whole = JSON.parse((await gong(['check', directory, '--json'], { id, exit: 0 })).stdout);
  must(whole.transactions.epochs === undefined, 'gong check did not check the history as a whole');
  must(whole.operations === verdict.operations, 'the epochs do not have every transaction');
  log(`late commits pass, with the coverage ${JSON.stringify(epochs)}`);
}

async function checkLateViolations(run: RunFunction, context: ScenarioContext): Promise<void> {
  const { isShort, limit } = context;
  const flags = `${transactionFlags(context)} --duration 10m --stop-on-violation`;
  // Keys are forgotten only after their epoch was checked.
  const flaws = isShort ? ['loseAfter=1000'] : ['loseAfter=300000', 'forgetAfter=100000'];
  for (const flaw of flaws) {
    const { verdict, endedEarly, okPerSecond } = await run(`${flags} --set ${flaw}`, 1);
    must(verdict.transactions?.epochs !== undefined, `${flaw}: the run had no epochs`);
    must(endedEarly?.type === 'violation', `${flaw}: the run was not stopped`);
    // A transaction has 1.25 writes on average.
    const lateSeconds = (verdict.completed - Number(flaw.split('=')[1]) / 1.25) / okPerSecond;
    limit(`${flaw}: seconds from the first loss to the stop`, lateSeconds, {
      max: STOP_SECONDS_MAX,
    });
  }
}

async function checkFlatMemory(
  run: RunFunction,
  workload: string,
  { log, limit }: ScenarioContext,
): Promise<void> {
  const peaks: number[] = [];
  for (const duration of ['3m', '30m']) {
    const flags = `--workload ${workload} ${LOAD_FLAGS} --duration ${duration}`;
    const { directory, okPerSecond, peakBytes } = await run(flags, 0);
    const paths = runPaths(directory);
    const seconds = (statSync(paths.verdict).mtimeMs - statSync(paths.history).mtimeMs) / 1e3;
    log(
      `${workload} for ${duration}: ${Math.round(okPerSecond)} operations/s, ` +
        `${(peakBytes / 1e6).toFixed(0)} MB, verdict after ${seconds.toFixed(1)} s`,
    );
    limit(`${workload}: operations/s`, okPerSecond, { min: RATE_PER_SECOND_MIN });
    limit(`${workload}: seconds until the verdict`, seconds, { max: VERDICT_SECONDS_MAX });
    peaks.push(peakBytes);
  }
  const [short = 0, long = Infinity] = peaks;
  must(long <= MEMORY_RATIO_MAX * short, `${workload}: the memory grew from ${short} to ${long}`);
}
