import type { TestProjectInlineConfiguration, ViteUserConfig } from 'vitest/config';

const SOURCES = '{checker,nemesis,src,workloads}/**';
const SLOW_TESTS = `${SOURCES}/*.slow.test.ts`;
const SYSTEM_TESTS = `${SOURCES}/*.system.test.ts`;
const SCENARIOS = 'src/dev/acceptance/acceptance.test.ts';

const { GONG_RUNS, GONG_TEST_SEED } = process.env;
const timeoutMs = (GONG_RUNS === 'all' ? 120 : 5) * 60_000;

const TIERS = [
  {
    name: 'unit',
    include: [`${SOURCES}/*.test.ts`],
    exclude: [SLOW_TESTS, SYSTEM_TESTS, SCENARIOS],
    maxWorkers: '100%',
  },
  { name: 'slow', include: [SLOW_TESTS], maxWorkers: '100%' },
  // System tests and scenarios mostly wait for other processes, so they outnumber the cores.
  { name: 'system', include: [SYSTEM_TESTS], maxWorkers: 4 },
  { name: 'acceptance', include: [SCENARIOS], maxConcurrency: 4 },
];

const projects = TIERS.map((tier, index): TestProjectInlineConfiguration => ({
  test: {
    ...tier,
    sequence: { groupOrder: index },
    // In GitHub Actions, the commands under test would otherwise report to the job.
    // Lines about waits would make their output depend on the speed of the machine.
    env: { GITHUB_ACTIONS: '', GITHUB_STEP_SUMMARY: '', GONG_LOG_WAITS: '0' },
    testTimeout: timeoutMs,
    hookTimeout: timeoutMs,
    // Node's own loader is faster than Vite's, and each worker loads a module only once.
    isolate: false,
    experimental: { viteModuleRunner: false, nodeLoader: false },
    execArgv: [
      '--max-semi-space-size=32',
      '--single-threaded-gc',
      ...(GONG_TEST_SEED === undefined ? [] : ['--import=./src/dev/testing/same-values.ts']),
    ],
  },
}));

const config: ViteUserConfig = { test: { projects } };
// oxlint-disable-next-line import/no-default-export -- Vitest reads the default export.
export default config;
