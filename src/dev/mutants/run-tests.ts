// Tests mutants with the unit tests. The argument is the folder of the job.
import { fileURLToPath } from 'node:url';
import { startVitest } from 'vitest/node';
import { readJob } from './trials.ts';

/** Simulated runs cover random schedules better than these tests do. */
const EXCLUDED_TESTS_GLOB = '**/{safety,membership,driver}.property*.test.ts';

const folder = process.argv[2] ?? '';
const { sources } = readJob(folder);
const vitest = await startVitest(
  'test',
  ['src/raft/core', 'src/raft/driver'],
  {
    // The project's configuration turns off Vite's module runner, which loads the mutants.
    config: false,
    watch: false,
    // With a thread pool, killing this process stops all tests.
    pool: 'threads',
    isolate: false,
    fileParallelism: false,
    testTimeout: 0,
    hookTimeout: 0,
    reporters: [],
    // The cache would serve mutated code to the next normal test run.
    fsModuleCache: false,
    setupFiles: [fileURLToPath(new URL('./each-test.ts', import.meta.url))],
    exclude: [EXCLUDED_TESTS_GLOB],
    provide: { folderOfMutants: folder },
    // A mutant may leave a promise behind that rejects later.
    dangerouslyIgnoreUnhandledErrors: true,
  },
  { plugins: [{ name: 'mutants', enforce: 'pre', load: (id) => sources[id] }] },
);
const isPassed = vitest.state.getTestModules().every((module) => module.ok());
process.exit(isPassed ? 0 : 1);
