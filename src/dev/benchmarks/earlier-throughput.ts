import { isBundleCurrent } from '../../cli/runtime/bundle-stamp.mjs';
import type { BenchJson } from '../../experiments/bench/document.ts';
import {
  createTempDirectory,
  GONG_PROGRAM,
  ROOT,
  runShellScript,
  startProcess,
} from '../acceptance/gong.ts';
import { buildRelease } from '../acceptance/released/checkout.ts';
import { must, type ScenarioContext } from '../acceptance/scenario.ts';
import { median } from './checker/measure.ts';
import { runInTimeSlices } from './time-slices.ts';

const PAIR_COUNT = 7;
const RATIO_MIN = 0.95;

/**
 * Throws if a throughput of `gong bench` is more than 5 % below that of a commit in the same seconds.
 *
 * @param loads - the flags of each benchmark, separated by spaces
 */
export async function requireThroughputOfCommit(
  commit: string,
  loads: readonly string[],
  { id, log }: ScenarioContext,
): Promise<void> {
  await using checkout = await createTempDirectory();
  const earlier = await buildRelease(commit, checkout.path, id);
  if (!isBundleCurrent(ROOT)) await runShellScript('npm run build', ROOT, id);
  const ratios: { readonly name: string; readonly ratio: number }[] = [];
  for (const load of loads) {
    const args = `bench ${load} --warmup 3s --duration 6s --no-ceiling --json`.split(' ');
    const start = (program: string) =>
      startProcess([program, ...args], {
        id,
        cwd: checkout.path,
        env: { GONG_USE_DIST: '1' },
        exit: 0,
      });
    for (let pair = 0; pair < PAIR_COUNT; pair++) {
      const [ours, theirs] = await runInTimeSlices(start(GONG_PROGRAM), start(earlier));
      const { target, figures }: BenchJson = JSON.parse(ours.stdout);
      const reference: BenchJson = JSON.parse(theirs.stdout);
      for (const [i, { operation, perSecond }] of figures.entries())
        ratios.push({
          name: `${target} ${operation}`,
          ratio: perSecond / Number(reference.figures[i]?.perSecond),
        });
    }
  }
  const medians = Array.from(
    Map.groupBy(ratios, ({ name }) => name),
    ([name, alike]) => {
      const each = alike.map(({ ratio }) => ratio);
      log(
        `${name}: ${median(each).toFixed(2)} of ${commit}, the median of ${each.map((one) => one.toFixed(2)).join(', ')}`,
      );
      return median(each);
    },
  );
  must(Math.min(...medians) >= RATIO_MIN, `the throughput has fallen since ${commit}`);
}
