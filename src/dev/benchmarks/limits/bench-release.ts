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

const RELEASE = '945d3a93';
const PAIR_COUNT = 9;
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
    const released = path.join(checkout.path, path.relative(ROOT, GONG_PROGRAM));
    const ratios: { readonly name: string; readonly ratio: number }[] = [];
    for (const load of LOADS) {
      const args =
        `bench ${load} --nodes 1 --connections 64 --duration 3s --no-ceiling --json`.split(' ');
      for (let pair = 0; pair < PAIR_COUNT; pair++) {
        const results = new Map<string, BenchJson>();
        for (const program of pair % 2 === 0
          ? [released, GONG_PROGRAM]
          : [GONG_PROGRAM, released]) {
          const env = program === released ? { GONG_USE_DIST: '1' } : {};
          const { ended } = startProcess([program, ...args], {
            id,
            cwd: checkout.path,
            env,
            exit: 0,
          });
          results.set(program, JSON.parse((await ended).stdout));
        }
        const { target, figures = [] } = results.get(GONG_PROGRAM) ?? {};
        for (const [i, { operation, perSecond }] of figures.entries())
          ratios.push({
            name: `${target} ${operation}`,
            ratio: perSecond / Number(results.get(released)?.figures[i]?.perSecond),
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
