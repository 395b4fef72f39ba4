import { type RowMeasurement, measureRow } from '../checker/measure-row.ts';
import { median } from '../checker/measure.ts';
import { measureAgainstRelease } from '../checker/release-ratio.ts';
import { buildBenchmarkRows, type CheckerBenchmarkCase } from '../checker/rows.ts';
import { GONG_PROGRAM, createTempDirectory, startProcess } from '../../acceptance/gong.ts';
import { createTaggedEnv } from '../../acceptance/processes.ts';
import { must, type Scenario } from '../../acceptance/scenario.ts';

/** The required speedup over Porcupine's recorded time, where Porcupine needs more than 0.1 s. */
const SPEEDUP_VS_PORCUPINE_MIN = 5;
const PORCUPINE_SECONDS_MIN = 0.1;
/** The timeout after which Porcupine counted as having given up. */
const PORCUPINE_SECONDS_MAX = 60;
/** The start time of Node on the faster host in the benchmarks of release f3bc6c83. */
const REFERENCE_NODE_START_SECONDS = 0.034;
/**
 * A shared host can slow a large check more than the start of Node. A row that exceeds its time
 * limit is therefore compared with this release, which met every limit.
 */
const REFERENCE_RELEASE = { commit: '6fe360b2', ratioMax: 1.15 };
const ROUNDS = 5;
/** A row with a limit of this length is measured once. */
const LONG_LIMIT_SECONDS = 60;

export const checkerMatrix: Scenario = {
  name: 'checker-ladder',
  promise:
    'generated histories of up to a million operations get the right verdict within their time ' +
    `and memory limits; a slower check takes at most ${REFERENCE_RELEASE.ratioMax} times as long as in release ${REFERENCE_RELEASE.commit}`,
  async run({ id, log }) {
    await using directory = await createTempDirectory();
    const broken: string[] = [];
    const slow: CheckerBenchmarkCase[] = [];
    for (const row of buildBenchmarkRows(1)) {
      const { limit, porcupineSeconds = 0 } = row;
      const isLong = row.isOpen || (limit?.seconds ?? 0) >= LONG_LIMIT_SECONDS;
      const measured = await measureRow(row, {
        command: [process.execPath, GONG_PROGRAM],
        directory: directory.path,
        rounds: isLong ? 1 : ROUNDS,
        budget: '60s,2GiB',
        env: createTaggedEnv(id),
      });
      const slowdown = await measureSlowdown(id);
      log(`${formatMeasurement(measured)}; time limits × ${slowdown.toFixed(2)}`);
      const { verdict } = measured;
      const isRight = verdict === String(row.valid) || (row.isOpen && verdict === 'unknown');
      must(isRight, `${row.name}: ${verdict}`);
      const secondsMax = slowdown * (limit?.seconds ?? Infinity);
      if (measured.seconds >= secondsMax) {
        slow.push(row);
        log(`${row.name}: ${measured.seconds.toFixed(2)} s, limit ${secondsMax.toFixed(2)} s`);
      }
      if (limit !== undefined && measured.mebibytes >= limit.mebibytes) {
        broken.push(`${row.name}: ${measured.mebibytes.toFixed(0)} MiB of ${limit.mebibytes}`);
      }
      if (porcupineSeconds <= PORCUPINE_SECONDS_MIN || row.isOpen) continue;
      const least =
        (slowdown * Math.min(porcupineSeconds, PORCUPINE_SECONDS_MAX)) / SPEEDUP_VS_PORCUPINE_MIN;
      if (measured.decideSeconds > least) {
        broken.push(
          `${row.name}: decided in ${measured.decideSeconds.toFixed(3)} s, not ${least.toFixed(3)} s`,
        );
      }
    }
    const { commit, ratioMax } = REFERENCE_RELEASE;
    for await (const { name, ratio } of measureAgainstRelease(slow, commit, id)) {
      const text = `${name}: ${ratio.toFixed(2)} times as long as release ${commit}`;
      log(text);
      if (ratio > ratioMax) broken.push(text);
    }
    must(broken.length === 0, broken.join('; '));
  },
};

/** Returns the factor by which this machine is now slower than the reference machine, at least 1. */
async function measureSlowdown(id: string): Promise<number> {
  const seconds: number[] = [];
  for (let round = 0; round < ROUNDS; round++)
    seconds.push((await startProcess(['-e', ''], { id, exit: 0 }).ended).seconds);
  return Math.max(1, median(seconds) / REFERENCE_NODE_START_SECONDS);
}

function formatMeasurement(measured: RowMeasurement): string {
  const { row, verdict, engine, seconds, decideSeconds, mebibytes } = measured;
  return (
    `${row}: ${verdict} by ${engine}, ${seconds.toFixed(2)} s whole, ` +
    `${decideSeconds.toFixed(3)} s deciding, ${mebibytes.toFixed(0)} MiB`
  );
}
