// Benchmarks the checker: npm run bench:checker [-- --rows TEXT] [--rounds N] …
import { randomInt } from 'node:crypto';
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { isBundleCurrent } from '../../../cli/runtime/bundle-stamp.mjs';
import { runShellScript } from '../../acceptance/gong.ts';
import { buildReleaseRows, type CpuRow, measureCpuRow } from './cpu-rows.ts';
import { buildCustomRows } from './custom/rows.ts';
import { buildRelease } from '../../acceptance/released/checkout.ts';
import { median } from './measure.ts';
import { type MeasureOptions, type RowMeasurement, measureRow } from './measure-row.ts';
import {
  buildBenchmarkRows,
  buildHardRows,
  buildJsonFieldOrderRows,
  type CheckerBenchmarkCase,
  type SampledBenchmarkRow,
} from './rows.ts';

const REFERENCE_COMMIT = '945d3a93';
const HELP = `npm run bench:checker -- [options]

  --rows TEXT           run only the rows whose name contains TEXT; "layouts" compares foreign JSON
                        layouts with Gong's own, and exits 1 if one is too slow; "hard" checks ten histories
                        per row, once each, and exits 1 if fewer than eight are decided within 30 s
                        "custom" measures custom models and nested values, and "release" compares the ordinary
                        rows with release ${REFERENCE_COMMIT}. Both measure CPU time, and exit 1 if a limit is missed.
                        A longer start of a name, such as "custom: speed-up, pool", selects single rows
  --release DIR         a built copy of that release (default: build one)
  --rounds N            fresh processes per row; the median is reported (default 5)
  --seed N              the seed of the histories (default: a new one, which is printed)
  --budget TIME,SIZE    the budget of each check (default 60s,2GiB)
  --against 'CMD {file}'  alternate with another checker; {file} stands for the history.
                        For another version of Gong: 'node DIR/src/cli/gong.mjs check {file} {flags}'
  --save                store the results as this machine's baseline
  --list                print the rows and exit
`;
const ROOT = path.resolve(import.meta.dirname, '../../../..');
const BASELINE_FILE_PATH = path.join(ROOT, 'results/bench-checker.json');
const print = (text: string): void => void process.stdout.write(`${text}\n`);

async function readBaseline(): Promise<ReadonlyMap<string, RowMeasurement>> {
  try {
    const rows: readonly RowMeasurement[] = JSON.parse(await readFile(BASELINE_FILE_PATH, 'utf8'));
    return new Map(rows.map((row) => [row.row, row]));
  } catch {
    return new Map();
  }
}

const columns = [
  ['history', 44],
  ['verdict', 8],
  ['engine', 14],
  ['whole s', 8],
  ['start', 7],
  ['read', 7],
  ['decide', 8],
  ['evidence', 8],
  ['verify', 7],
  ['MiB', 6],
  ['limit', 7],
  ['vs own', 7],
  ['vs base', 8],
  ['vs Porcupine', 13],
  ['vs other', 9],
] as const;

function formatLine(cells: readonly string[]): string {
  return cells.map((cell, i) => cell.padEnd(columns[i]?.[1] ?? 0)).join(' ');
}

function formatRowCells(
  row: CheckerBenchmarkCase,
  measured: RowMeasurement,
  before: RowMeasurement | undefined,
): readonly string[] {
  const fixed = (seconds: number): string => seconds.toFixed(seconds < 10 ? 3 : 1);
  const ratio = (value: number): string => `${value.toPrecision(3)}x`;
  const isExpected = measured.verdict === String(row.valid);
  const isHonest = isExpected || (row.isOpen && measured.verdict === 'unknown');
  const { limit, porcupineSeconds } = row;
  const hasLimit = limit !== undefined || row.ratioMax !== undefined;
  return [
    row.name,
    isHonest ? measured.verdict : `${measured.verdict}!`,
    measured.engine,
    fixed(measured.seconds),
    fixed(measured.startSeconds),
    fixed(measured.readSeconds),
    fixed(measured.decideSeconds),
    fixed(measured.evidenceSeconds),
    fixed(measured.verifySeconds),
    measured.mebibytes.toFixed(0),
    hasLimit ? (meetsLimits(row, measured) ? 'met' : 'MISSED') : '',
    measured.ratio === undefined ? '' : ratio(measured.ratio),
    before === undefined ? '' : ratio(measured.seconds / before.seconds),
    porcupineSeconds === undefined
      ? ''
      : porcupineSeconds === Infinity
        ? 'timeout'
        : ratio(porcupineSeconds / measured.decideSeconds),
    measured.other === undefined ? '' : ratio(measured.other.seconds / measured.seconds),
  ];
}

function meetsLimits(
  { limit, ratioMax = Infinity }: CheckerBenchmarkCase,
  measured: RowMeasurement,
): boolean {
  const { seconds, mebibytes, ratio = 0 } = measured;
  const isWithin = limit === undefined || (seconds < limit.seconds && mebibytes < limit.mebibytes);
  return isWithin && ratio <= ratioMax;
}

const HARD_SECONDS_MAX = 30;
const HARD_DECIDED_SHARE_MIN = 0.8;

/** Checks each sample once, and prints the results. Returns whether the row meets its limit. */
async function measureHardRow(row: SampledBenchmarkRow, options: MeasureOptions): Promise<boolean> {
  const once = { ...options, rounds: 1, budget: `${HARD_SECONDS_MAX}s,2GiB`, against: undefined };
  const results: RowMeasurement[] = [];
  for (const sample of row.samples) results.push(await measureRow(sample, once));
  const decided = results.filter(
    (one) => one.verdict === 'false' && one.seconds <= HARD_SECONDS_MAX,
  );
  const wrong = results.filter(({ verdict }) => verdict === 'true' || verdict === 'died').length;
  const formatSeconds = (seconds: readonly number[]): string =>
    `median ${median(seconds).toFixed(2)} s, maximum ${Math.max(...seconds).toFixed(2)} s`;
  print(
    `${row.name}: ${decided.length} of ${results.length} decided${wrong > 0 ? `, ${wrong} wrong or died!` : ''}`,
  );
  print(`  whole process: ${formatSeconds(results.map((one) => one.seconds))}`);
  print(`  decision: ${formatSeconds(results.map((one) => one.decideSeconds))}`);
  print(`  seeds: ${row.samples.map((sample) => sample.options.seed).join(' ')}`);
  return wrong === 0 && decided.length >= HARD_DECIDED_SHARE_MIN * results.length;
}

/** Prints the result of each row. Returns whether all rows meet their limits. */
async function measureCpuRows(
  selected: readonly CpuRow[],
  options: MeasureOptions,
  releaseDirectory: string | undefined,
): Promise<boolean> {
  const id = `bench-checker-${process.pid}`;
  if (!isBundleCurrent(ROOT)) await runShellScript('npm run build', ROOT, id);
  let release = releaseDirectory && path.resolve(releaseDirectory, 'src/cli/gong.mjs');
  const provideRelease = async (): Promise<string> =>
    (release ??= await buildRelease(
      REFERENCE_COMMIT,
      await mkdtemp(path.join(options.directory, 'release-')),
      id,
    ));
  print(`CPU time of whole processes, as medians of ${options.rounds} runs in turns.`);
  let areAllMet = true;
  for (const row of selected) {
    const { text, isMet } = await measureCpuRow(row, { ...options, provideRelease });
    print(`${row.name}${isMet === undefined ? '' : isMet ? ': met' : ': MISSED'}\n  ${text}`);
    if (isMet === false) areAllMet = false;
  }
  return areAllMet;
}

const { values } = parseArgs({
  options: {
    rows: { type: 'string', default: '' },
    rounds: { type: 'string', default: '5' },
    seed: { type: 'string', default: String(randomInt(1, 1e9)) },
    budget: { type: 'string', default: '60s,2GiB' },
    against: { type: 'string' },
    release: { type: 'string' },
    save: { type: 'boolean', default: false },
    list: { type: 'boolean', default: false },
    help: { type: 'boolean', default: false },
  },
});
const [rounds, seed] = [Number(values.rounds), Number(values.seed)];
if (values.help || !Number.isInteger(rounds) || rounds < 1 || !Number.isSafeInteger(seed)) {
  print(HELP);
  process.exit(values.help ? 0 : 64);
}
// The layout rows are slow and measure only reading, so they run only on request.
const all =
  values.rows === ''
    ? buildBenchmarkRows(seed)
    : [...buildBenchmarkRows(seed), ...buildJsonFieldOrderRows(seed)];
const rows = all.filter(({ name }) => name.includes(values.rows));
const hardRows = buildHardRows(seed).filter(({ name }) => name.includes(values.rows));
const cpuRows = [
  ...(values.rows.startsWith('custom') ? await buildCustomRows(seed) : []),
  ...(values.rows.startsWith('release') ? buildReleaseRows(seed, values.budget) : []),
].filter(({ name }) => name.startsWith(values.rows));
if (rows.length + hardRows.length + cpuRows.length === 0) {
  print(`no row has "${values.rows}" in its name; --list prints them`);
  process.exit(64);
}
if (values.list) {
  for (const { name } of [...rows, ...hardRows, ...cpuRows]) print(name);
  process.exit(0);
}
const before = await readBaseline();
const directory = await mkdtemp(path.join(tmpdir(), 'gong-bench-'));
const remove = (): Promise<void> => rm(directory, { recursive: true, force: true });
process.once('SIGINT', () => void remove().then(() => process.exit(130)));
const measured: RowMeasurement[] = [];
const options: MeasureOptions = {
  command: [process.execPath, path.join(ROOT, 'src/cli/gong.mjs')],
  directory,
  rounds,
  budget: values.budget,
  against: values.against,
};
try {
  print(`--seed ${seed} generates the same histories again.`);
  if (rows.length > 0) {
    print(
      `Medians of ${rounds} fresh processes. "vs Porcupine" and "vs other" are their time over Gong's;`,
    );
    print(
      '"vs base" is this run over the baseline, and "vs own" this layout over Gong\'s own (shortest runs).',
    );
    print(formatLine(columns.map(([name]) => name)));
  }
  for (const row of rows) {
    const one = await measureRow(row, options);
    measured.push(one);
    if (row.ratioMax !== undefined && !meetsLimits(row, one)) process.exitCode = 1;
    print(formatLine(formatRowCells(row, one, before.get(row.name))));
  }
  for (const row of hardRows) if (!(await measureHardRow(row, options))) process.exitCode = 1;
  if (cpuRows.length > 0 && !(await measureCpuRows(cpuRows, options, values.release)))
    process.exitCode = 1;
} finally {
  await remove();
}
if (values.save) {
  const merged = new Map([...before, ...measured.map((one) => [one.row, one] as const)]);
  await mkdir(path.dirname(BASELINE_FILE_PATH), { recursive: true });
  await writeFile(BASELINE_FILE_PATH, `${JSON.stringify([...merged.values()], undefined, 2)}\n`);
  print(`saved as this machine's baseline: ${path.relative(ROOT, BASELINE_FILE_PATH)}`);
}
