import { type RowMeasurement, measureRow } from '../checker/measure-row.ts';
import { buildBenchmarkRows } from '../checker/rows.ts';
import { GONG_PROGRAM, createTempDirectory } from '../../acceptance/gong.ts';
import { createTaggedEnv } from '../../acceptance/processes.ts';
import { must, type Scenario } from '../../acceptance/scenario.ts';

/** The required speedup over Porcupine's recorded time, where Porcupine needs more than 0.1 s. */
const SPEEDUP_VS_PORCUPINE_MIN = 5;
const PORCUPINE_SECONDS_MIN = 0.1;
/** The timeout after which Porcupine counted as having given up. */
const PORCUPINE_SECONDS_MAX = 60;

export const checkerMatrix: Scenario = {
  name: 'checker-ladder',
  promise:
    'generated histories of up to a million operations get the right verdict within their time ' +
    'and memory limits',
  async run({ id, log }) {
    await using directory = await createTempDirectory();
    const broken: string[] = [];
    for (const row of buildBenchmarkRows(1)) {
      const measured = await measureRow(row, {
        command: [process.execPath, GONG_PROGRAM],
        directory: directory.path,
        rounds: row.isOpen ? 1 : 5,
        budget: '60s,2GiB',
        env: createTaggedEnv(id),
      });
      log(formatMeasurement(measured));
      const { verdict } = measured;
      const isRight = verdict === String(row.valid) || (row.isOpen && verdict === 'unknown');
      must(isRight, `${row.name}: ${verdict}`);
      const { limit, porcupineSeconds = 0 } = row;
      if (limit !== undefined && measured.seconds >= limit.seconds) {
        broken.push(`${row.name}: ${measured.seconds.toFixed(2)} s, limit ${limit.seconds} s`);
      }
      if (limit !== undefined && measured.mebibytes >= limit.mebibytes) {
        broken.push(`${row.name}: ${measured.mebibytes.toFixed(0)} MiB of ${limit.mebibytes}`);
      }
      if (porcupineSeconds <= PORCUPINE_SECONDS_MIN || row.isOpen) continue;
      const least = Math.min(porcupineSeconds, PORCUPINE_SECONDS_MAX) / SPEEDUP_VS_PORCUPINE_MIN;
      if (measured.decideSeconds > least) {
        broken.push(
          `${row.name}: decided in ${measured.decideSeconds.toFixed(3)} s, not ${least} s`,
        );
      }
    }
    must(broken.length === 0, broken.join('; '));
  },
};

function formatMeasurement(measured: RowMeasurement): string {
  const { row, verdict, engine, seconds, decideSeconds, mebibytes } = measured;
  return (
    `${row}: ${verdict} by ${engine}, ${seconds.toFixed(2)} s whole, ` +
    `${decideSeconds.toFixed(3)} s deciding, ${mebibytes.toFixed(0)} MiB`
  );
}
