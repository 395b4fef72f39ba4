// Tries mutants by simulated runs. Started with the folder of its order.
import { registerHooks } from 'node:module';
import { fileURLToPath } from 'node:url';
import { SECOND } from '../../lib/duration.ts';
import { readOrder, Trials } from './trials.ts';

/**
 * Seeds whose runs pass most mutants for their time, the best first. In three seconds clusters elect, are
 * cut, lose power, change their members and heal.
 */
const SEEDS = [58, 47, 67, 59, 65, 44, 11, 20, 36, 45, 6, 33, 38, 60];
const SIM_TIME_NS = 3 * SECOND;

const folder = process.argv[2] ?? '';
const { sources } = readOrder(folder);
registerHooks({
  load(url, context, next) {
    const source = url.startsWith('file:') ? sources[fileURLToPath(url)] : undefined;
    if (source === undefined) return next(url, context);
    return { format: 'module-typescript', source, shortCircuit: true };
  },
});
const trials = new Trials(folder);
// Not before the hook is there.
const { runSeed } = await import('../../sim/search/run-seed.ts');
for (const seed of SEEDS.map(String)) {
  await trials.run(`seed ${seed}`, async () => {
    const { violation } = await runSeed(seed, { simTimeNs: SIM_TIME_NS });
    if (violation !== undefined) throw new Error(violation.sentence);
  });
}
process.exit(0);
