// Measures the false-positive and detection rates of `comparePairs`: npm run bench:calibration
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { makeRandom } from '../../../lib/prng.ts';
import { exitOnSignals, createDataDirectory, RESULTS_DIR } from '../raft/bring-up.ts';
import { startProcess } from '../../../experiments/bench/load/server-process.ts';
import { evaluateGoals, simulateComparisons, type CalibrationResult } from './goals.ts';
import { measureRun } from './measured-run.ts';
import {
  type SlowdownLoadCombination,
  fromCsv,
  BACKGROUND_LOAD_KINDS,
  METRICS,
  PLANTED_SLOWDOWN_KINDS,
  type RecordedRun,
  toCsv,
} from './recorded-run.ts';
import { formatPercent } from '../../../lib/text.ts';
import { formatTable } from '../../../report/text/table.ts';

const HELP = `npm run bench:calibration -- [options]

  --minutes N    the duration of the recording (default 60)
  --csv FILE     the file for the recorded runs (default results/bench-calibration.csv)
  --replay       evaluate that file without recording
  --series N     the number of resampled series for each result (default 2000)
`;
const SLOWDOWN_FRACTION = 0.1;
/** The conditions alternate, so that machine noise affects all of them equally. */
const CALIBRATION_CONDITIONS: readonly SlowdownLoadCombination[] = PLANTED_SLOWDOWN_KINDS.flatMap(
  (planted) => BACKGROUND_LOAD_KINDS.map((machine) => ({ planted, machine })),
);

const { values } = parseArgs({
  options: {
    minutes: { type: 'string', default: '60' },
    csv: { type: 'string', default: path.join(RESULTS_DIR, 'bench-calibration.csv') },
    replay: { type: 'boolean', default: false },
    series: { type: 'string', default: '2000' },
    help: { type: 'boolean', default: false },
  },
});
const [minutes, series] = [Number(values.minutes), Number(values.series)];
if (values.help || !(minutes > 0 && series > 0)) {
  process.stdout.write(HELP);
  process.exit(values.help ? 0 : 64);
}

const print = (text: string): void => void process.stdout.write(`${text}\n`);

async function recordCalibrationRuns(): Promise<void> {
  using data = createDataDirectory('bench-calibration-');
  const directory = data.path;
  // The nodes of the first run fill the compile cache for all later runs.
  process.env['NODE_COMPILE_CACHE'] = path.join(directory, 'compiled');

  const runs: RecordedRun[] = [];
  const deadlineMs = performance.now() + 60_000 * minutes;
  const measure = (slowDown: number): ReturnType<typeof measureRun> =>
    measureRun({ directory: path.join(directory, 'nodes'), slowDown });
  await measure(0);
  for (let pair = 0; performance.now() < deadlineMs; pair++) {
    const condition = CALIBRATION_CONDITIONS[pair % CALIBRATION_CONDITIONS.length];
    if (condition === undefined) break;
    await using _neighbour =
      condition.machine === 'neighbour' ? await startNoisyNeighbour(directory) : undefined;
    const order = makeRandom(Math.random()).shuffle(['base', 'other'] as const);
    try {
      for (const variant of order) {
        const isSlower = variant === 'other' && condition.planted === 'slower';
        runs.push({
          ...condition,
          pair,
          variant,
          ...(await measure(isSlower ? SLOWDOWN_FRACTION : 0)),
        });
      }
    } catch (error) {
      // On an overloaded machine the cluster may lose its leader.
      process.stderr.write(`pair ${pair} does not count: ${String(error)}\n`);
    }
    writeFileSync(values.csv, toCsv(runs));
  }
}

function startNoisyNeighbour(directory: string): Promise<AsyncDisposable> {
  const program = fileURLToPath(new URL('./neighbour.ts', import.meta.url));
  return startProcess(process.execPath, [program], path.join(directory, 'neighbour.log'));
}

function formatRow(result: CalibrationResult): string[] {
  const { condition, metric, pairs, ratio, scatter, outcomes } = result;
  const shares = [scatter, outcomes.greater, outcomes.less, outcomes.same, outcomes.unknown];
  return [
    condition.planted,
    condition.machine,
    metric,
    String(pairs),
    ratio.toFixed(3),
    ...shares.map((share) => formatPercent(share, 1)),
    `${outcomes.medianSeconds.toFixed(0)} s`,
  ];
}

exitOnSignals();
if (!values.replay) await recordCalibrationRuns();
if (!existsSync(values.csv)) {
  process.stderr.write(`${values.csv} does not exist: record without --replay first\n`);
  process.exit(64);
}
const runs = fromCsv(readFileSync(values.csv, 'utf8'));
const random = makeRandom('calibration');
const judged = CALIBRATION_CONDITIONS.flatMap((condition) =>
  METRICS.flatMap(
    (metric) => simulateComparisons(runs, { condition, metric, series, random }) ?? [],
  ),
);
const header = 'planted machine metric pairs ratio scatter worse better same unknown time';
const rows = [header.split(' '), ...judged.map(formatRow)];
print(formatTable(rows, { alignRight: (column) => column > 2 }).join('\n'));
const goals = evaluateGoals(judged);
for (const { text, isMet } of goals) print(`${isMet ? 'met   ' : 'MISSED'} ${text}`);
process.exit(goals.every(({ isMet }) => isMet) ? 0 : 1);
