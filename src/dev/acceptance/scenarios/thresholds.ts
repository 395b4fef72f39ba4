import { readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { gong, createTempDirectory, LOW_RATE_FLAGS } from '../gong.ts';
import { assertNoProcessLeft } from '../processes.ts';
import { must, type Scenario } from '../scenario.ts';

interface ThresholdResultJson {
  readonly text: string;
  readonly value: number | null;
  readonly kept: boolean;
}

const PASSING_THRESHOLDS = [
  'p99(*) < 10s',
  'ok > 50%',
  'unavailable(write) < 60s',
  'rate(read, steady) > 1/s',
];
const FAILING_THRESHOLD = 'p50(read) < 1us';

export const thresholds: Scenario = {
  name: 'thresholds',
  promise: 'satisfied thresholds pass and a broken one exits 3; each is shown with its value',
  measures: 'limits',
  async run({ id, log, limit }) {
    await using results = await createTempDirectory();
    const runWithThresholds = (exit: number, ...expressions: readonly string[]) => {
      const args = ['run', '--nodes', '3', '--duration', '6s', '--results-dir', results.path];
      args.push(...LOW_RATE_FLAGS, '--verbose');
      return gong([...args, ...expressions.flatMap((text) => ['--threshold', text])], { id, exit });
    };
    const written = async (name: string) =>
      JSON.parse(await readFile(path.join(results.path, 'latest', name), 'utf8'));

    for (const [code, expressions] of [
      [0, PASSING_THRESHOLDS],
      [3, [...PASSING_THRESHOLDS, FAILING_THRESHOLD]],
    ] as const) {
      const ended = await runWithThresholds(code, ...expressions);
      await assertNoProcessLeft(id);
      const shown: readonly ThresholdResultJson[] = (await written('stats.json')).thresholds;
      must(
        JSON.stringify((await written('manifest.json')).config.thresholds) ===
          JSON.stringify(expressions),
        'the manifest does not hold the thresholds',
      );
      for (const [i, text] of expressions.entries()) {
        const result = shown[i];
        must(result?.text === text && typeof result.value === 'number', `${text} has no value`);
        must(result.kept === (text !== FAILING_THRESHOLD), `${text} is kept: ${result.kept}`);
        const line = ended.stdout.split('\n').find((one) => one.startsWith(`threshold  ${text}: `));
        must(
          line?.endsWith(result.kept ? ', passed' : ', BROKEN') === true,
          `${text} is not shown as it is: ${line}`,
        );
        log(`exit ${code}  ${line}`);
      }
    }

    const refused = await runWithThresholds(64, 'p99(red) < 50ms');
    must(refused.stderr.includes('GONG-E172'), refused.stderr);
    const runs = await readdir(path.join(results.path, 'run'));
    must(runs.length === 2, `a run started despite the invalid threshold: ${runs.join(', ')}`);
    limit('seconds to refuse an invalid threshold', refused.seconds, { max: 10 });
    log(refused.stderr.split('\n')[0] ?? '');
  },
};
