import path from 'node:path';
import type { BenchJson } from '../../../experiments/bench/document.ts';
import {
  createTempDirectory,
  GONG_PROGRAM,
  ROOT,
  runShellScript,
  startProcess,
} from '../../acceptance/gong.ts';
import { extractCommit } from '../../acceptance/released/checkout.ts';
import { must, type Scenario } from '../../acceptance/scenario.ts';
import { median } from '../checker/measure.ts';
import { runInTimeSlices } from '../time-slices.ts';
import { isBundleCurrent } from '../../../cli/runtime/bundle-stamp.mjs';

const RELEASE = '945d3a93';
const PAIR_COUNT = 7;
const RATIO_MIN = 0.95;
/** The target's clients generate the first load, and autocannon the second. */
const LOADS = [
  '--target redis --operations read,mixed:90/10,ycsb-a',
  '--target raft --set raft.fsync=never --operations mixed:90/10',
];

export const benchRelease: Scenario = {
  name: 'bench-release',
  promise: `the closed-loop throughput of gong bench is at most 5 % below that of ${RELEASE}`,
  needs: ['redis'],
  async run({ id, log }) {
    await using checkout = await createTempDirectory();
    await extractCommit(RELEASE, checkout.path, id);
    await runShellScript('npm run build', checkout.path, id);
    if (!isBundleCurrent(ROOT)) await runShellScript('npm run build', ROOT, id);
    const released = path.join(checkout.path, path.relative(ROOT, GONG_PROGRAM));
    const ratios: { readonly name: string; readonly ratio: number }[] = [];
    for (const load of LOADS) {
      const args =
        `bench ${load} --nodes 1 --connections 64 --warmup 3s --duration 6s --no-ceiling --json`.split(
          ' ',
        );
      for (let pair = 0; pair < PAIR_COUNT; pair++) {
        const start = (program: string) =>
          startProcess([program, ...args], {
            id,
            cwd: checkout.path,
            env: { GONG_USE_DIST: '1' },
            exit: 0,
          });
        const [ours, theirs] = await runInTimeSlices(start(GONG_PROGRAM), start(released));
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
          `${name}: ${median(each).toFixed(2)}, the median of ${each.map((one) => one.toFixed(2)).join(', ')}`,
        );
        return median(each);
      },
    );
    must(Math.min(...medians) >= RATIO_MIN, 'the throughput has fallen');
  },
};
