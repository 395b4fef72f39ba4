// Measures the false-positive and detection rates of `gong compare`: npm run bench:calibration
import { appendFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { makeRandom } from '../../../lib/prng.ts';
import { errorMessage, formatPercent } from '../../../lib/text.ts';
import { formatTable } from '../../../report/text/table.ts';
import { exitOnSignals, createDataDirectory, RESULTS_DIR } from '../raft/bring-up.ts';
import { CALIBRATION_CASES, MACHINES, type RecordedPair } from './cases.ts';
import {
  type CalibrationResult,
  evaluateGoals,
  RECORDED_PAIRS_MIN,
  simulateComparisons,
} from './goals.ts';
import { recordPair } from './record.ts';

const HELP = `npm run bench:calibration -- [options]

  --pairs N      the pairs to record for each case and machine (default ${RECORDED_PAIRS_MIN})
  --file FILE    the recording, which a later call resumes (default results/bench-calibration.jsonl)
  --case NAME    record only this case: ${CALIBRATION_CASES.map(({ name }) => name).join(', ')}
  --replay       evaluate the recording without adding pairs
  --series N     the number of resampled series for each result (default 10000)
`;

const { values } = parseArgs({
  options: {
    pairs: { type: 'string', default: String(RECORDED_PAIRS_MIN) },
    file: { type: 'string', default: path.join(RESULTS_DIR, 'bench-calibration.jsonl') },
    case: { type: 'string' },
    replay: { type: 'boolean', default: false },
    series: { type: 'string', default: '10000' },
    help: { type: 'boolean', default: false },
  },
});
const [pairs, series] = [Number(values.pairs), Number(values.series)];
const cases = CALIBRATION_CASES.filter(({ name }) => name === (values.case ?? name));
if (values.help || !(pairs > 0 && series > 0 && cases.length > 0)) {
  process.stdout.write(HELP);
  process.exit(values.help ? 0 : 64);
}

const print = (text: string): void => void process.stdout.write(`${text}\n`);

// An interrupted write leaves a last line without its line break.
const lines = existsSync(values.file)
  ? readFileSync(values.file, 'utf8').split('\n').slice(0, -1)
  : [];
const recording = lines.map((line) => JSON.parse(line) as RecordedPair);

/** The cases alternate, so that a change of the machine affects all of them equally. */
async function completeRecording(): Promise<void> {
  using data = createDataDirectory('bench-calibration-');
  writeFileSync(values.file, lines.map((line) => `${line}\n`).join(''));
  for (let round = 1; round <= pairs; round++) {
    for (const planted of cases) {
      for (const machine of MACHINES) {
        const known = recording.filter(
          (one) => one.case === planted.name && one.machine === machine,
        );
        if (known.length >= round) continue;
        try {
          const pair = await recordPair(planted, machine, data.path);
          recording.push(pair);
          appendFileSync(values.file, `${JSON.stringify(pair)}\n`);
        } catch (error) {
          process.stderr.write(`${planted.name}, ${machine}: ${errorMessage(error)}\n`);
        }
      }
    }
  }
}

function formatRow(result: CalibrationResult): string[] {
  const { planted, machine, metric, ratio, deviation, pairSeconds, inTime } = result;
  const shares = [deviation, inTime.greater, inTime.less, inTime.same, inTime.unknown];
  return [
    planted.name,
    machine,
    metric,
    String(result.pairs),
    ratio.toFixed(3),
    ...shares.map((share) => formatPercent(share, 1)),
    `${pairSeconds.toFixed(1)} s`,
    `${inTime.medianSeconds.toFixed(0)} s`,
  ];
}

exitOnSignals();
if (!values.replay) await completeRecording();
if (recording.length === 0) {
  process.stderr.write(`${values.file} has no pairs: record without --replay first\n`);
  process.exit(64);
}
const random = makeRandom('calibration');
const results = cases.flatMap((planted) =>
  MACHINES.flatMap((machine) =>
    (planted.ratio === 1 ? ['p50', 'rate'] : [planted.metric]).flatMap(
      (metric) =>
        simulateComparisons(recording, { planted, machine, metric, series, random }) ?? [],
    ),
  ),
);
const header = 'case machine metric pairs ratio deviation greater less same unknown pair answer';
const rows = [header.split(' '), ...results.map(formatRow)];
print(formatTable(rows, { alignRight: (column) => column > 2 }).join('\n'));
const goals = results.flatMap(evaluateGoals);
for (const { text, isMet, isTarget } of goals)
  print(`${isMet ? 'met   ' : 'MISSED'} ${isTarget ? 'target: ' : ''}${text}`);
const isComplete = cases.every((planted) =>
  MACHINES.every((machine) =>
    results.some((one) => one.planted === planted && one.machine === machine),
  ),
);
process.exit(isComplete && goals.every(({ isMet, isTarget }) => isMet || isTarget) ? 0 : 1);
