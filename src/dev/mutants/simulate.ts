// Tests mutants with simulated runs. The argument is the folder of the job.
import { registerHooks } from 'node:module';
import { fileURLToPath } from 'node:url';
import { SECOND } from '../../lib/duration.ts';
import { readJob, MutantTrialRunner } from './trials.ts';

/**
 * These seeds reach the most mutants per second, best first. Their three seconds include elections,
 * partitions, power failures and membership changes.
 */
const SEEDS = [58, 47, 67, 59, 65, 44, 11, 20, 36, 45, 6, 33, 38, 60];
const SIM_TIME_NS = 3 * SECOND;

const folder = process.argv[2] ?? '';
const { sources } = readJob(folder);
registerHooks({
  load(url, context, next) {
    const source = url.startsWith('file:') ? sources[fileURLToPath(url)] : undefined;
    if (source === undefined) return next(url, context);
    return { format: 'module-typescript', source, shortCircuit: true };
  },
});
const trials = new MutantTrialRunner(folder);
// The import must follow the registration of the hook.
const { runSeed } = await import('../../sim/search/run-seed.ts');
for (const seed of SEEDS.map(String)) {
  await trials.run(`seed ${seed}`, async () => {
    const { violation } = await runSeed(seed, { simTimeNs: SIM_TIME_NS });
    if (violation !== undefined) throw new Error(violation.sentence);
  });
}
process.exit(0);
