// Tries mutants by the unit tests. Started with the folder of its order.
import { fileURLToPath } from 'node:url';
import { startVitest } from 'vitest/node';
import { readOrder } from './trials.ts';

/** Random schedules: simulated runs do that better. */
const LEFT_OUT = '**/{safety,membership,driver}.property.test.ts';

const folder = process.argv[2] ?? '';
const { sources } = readOrder(folder);
const vitest = await startVitest(
  'test',
  ['src/raft/core', 'src/raft/driver'],
  {
    watch: false,
    // One thread of this process: who ends that ends all.
    pool: 'threads',
    isolate: false,
    fileParallelism: false,
    testTimeout: 0,
    hookTimeout: 0,
    reporters: [],
    // It would keep code with mutants for the next run.
    fsModuleCache: false,
    setupFiles: [fileURLToPath(new URL('./each-test.ts', import.meta.url))],
    exclude: [LEFT_OUT],
    provide: { folderOfMutants: folder },
    // What a mutant left behind may fail later.
    dangerouslyIgnoreUnhandledErrors: true,
  },
  { plugins: [{ name: 'mutants', enforce: 'pre', load: (id) => sources[id] }] },
);
const isPassed = vitest.state.getTestModules().every((module) => module.ok());
process.exit(isPassed ? 0 : 1);
