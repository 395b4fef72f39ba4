// Whether `comparePairs` errs as seldom as it says, and finds what is there: npm run bench:honesty
import { existsSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { claimPorts } from '../../../clusters/local/ports.ts';
import { makeRandom } from '../../../lib/prng.ts';
import { endOnSignals, removeOnExit, RESULTS } from '../raft/bring-up.ts';
import { startProcess } from '../../../experiments/bench/load/server-process.ts';
import { goalsOf, judge, type Judged } from './goals.ts';
import { measureRun } from './measured-run.ts';
import {
  type Condition,
  fromCsv,
  MACHINES,
  METRICS,
  PLANTED,
  type RecordedRun,
  toCsv,
} from './recorded-run.ts';

const HELP = `npm run bench:honesty -- [options]

  --minutes N    of recording (default 60)
  --csv FILE     where the runs are stored (default results/bench-honesty.csv)
  --replay       records nothing, and judges that file
  --series N     drawn from the runs for each judgement (default 2000)
`;
const SLOW_DOWN = 0.1;
/** All conditions take turns, so that each has the same share of what befalls the machine. */
const CONDITIONS: readonly Condition[] = PLANTED.flatMap((planted) =>
  MACHINES.map((machine) => ({ planted, machine })),
);

const { values } = parseArgs({
  options: {
    minutes: { type: 'string', default: '60' },
    csv: { type: 'string', default: path.join(RESULTS, 'bench-honesty.csv') },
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

const say = (text: string): void => void process.stdout.write(`${text}\n`);

async function record(): Promise<void> {
  const directory = mkdtempSync(path.join(RESULTS, 'bench-honesty-'));
  using cleanup = new DisposableStack();
  cleanup.defer(removeOnExit(directory));
  // Nodes of the first run compile, those of all others read what it stored.
  process.env['NODE_COMPILE_CACHE'] = path.join(directory, 'compiled');
  await using claimed = await claimPorts(6);
  const runs: RecordedRun[] = [];
  const deadlineMs = performance.now() + 60_000 * minutes;
  const measure = (slowDown: number): ReturnType<typeof measureRun> =>
    measureRun({ directory: path.join(directory, 'nodes'), ports: claimed.ports, slowDown });
  await measure(0);
  for (let pair = 0; performance.now() < deadlineMs; pair++) {
    const condition = CONDITIONS[pair % CONDITIONS.length];
    if (condition === undefined) break;
    await using _neighbour =
      condition.machine === 'neighbour' ? await startNeighbour(directory) : undefined;
    const order = makeRandom(Math.random()).shuffle(['base', 'other'] as const);
    try {
      for (const variant of order) {
        const isSlower = variant === 'other' && condition.planted === 'slower';
        runs.push({ ...condition, pair, variant, ...(await measure(isSlower ? SLOW_DOWN : 0)) });
      }
    } catch (error) {
      // A machine may be too busy for three nodes to keep their leader.
      process.stderr.write(`pair ${pair} does not count: ${String(error)}\n`);
    }
    writeFileSync(values.csv, toCsv(runs));
  }
}

function startNeighbour(directory: string): Promise<AsyncDisposable> {
  const program = fileURLToPath(new URL('./neighbour.ts', import.meta.url));
  return startProcess(process.execPath, [program], path.join(directory, 'neighbour.log'));
}

function row({ condition, metric, pairs, ratio, scatter, endings }: Judged): string {
  const percent = (share: number): string => `${(100 * share).toFixed(1)} %`.padStart(8);
  return [
    condition.planted.padEnd(9),
    condition.machine.padEnd(9),
    metric.padEnd(15),
    String(pairs).padStart(5),
    ratio.toFixed(3).padStart(7),
    ...[scatter, endings.greater, endings.less, endings.same, endings.unknown].map(percent),
    `${endings.medianSeconds.toFixed(0)} s`.padStart(7),
  ].join(' ');
}

endOnSignals();
if (!values.replay) await record();
if (!existsSync(values.csv)) {
  process.stderr.write(`${values.csv} is not there: record without --replay first\n`);
  process.exit(64);
}
const runs = fromCsv(readFileSync(values.csv, 'utf8'));
const random = makeRandom('honesty');
say(
  'planted   machine   metric          pairs   ratio  scatter    worse   better     same  unknown    took',
);
const judged = CONDITIONS.flatMap((condition) =>
  METRICS.flatMap((metric) => judge(runs, { condition, metric, series, random }) ?? []),
);
for (const one of judged) say(row(one));
const goals = goalsOf(judged);
for (const { says, isMet } of goals) say(`${isMet ? 'met   ' : 'MISSED'} ${says}`);
process.exit(goals.every(({ isMet }) => isMet) ? 0 : 1);
