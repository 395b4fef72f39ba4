export { readCorpus, runCorpus } from './corpus.ts';
export { makeDefectOptions, constrainForDefect } from './planted.ts';
export { runScenario, type RunScenarioOptions, type ScenarioResult } from './run-scenario.ts';
export { digestRun, runSeed } from './run-seed.ts';
export { scenarioNodeNames, type Scenario } from './scenario.ts';
export { readScenarioFile, toVersionedScenarioJson, validateScenario } from './scenario-file.ts';
export {
  type DefectSearchResult,
  searchForDefect,
  searchSeeds,
  type SearchOptions,
  type SearchProgress,
  type SearchResult,
} from './search.ts';
export { shrinkFailingScenario, SHRINK_BUDGET } from './shrink/shrink.ts';
export type { FailingRunSize, ShrinkOptions, ShrinkResult } from './shrink/shrink.ts';
export type { ScenarioConstraints } from './swarm/parameters.ts';
export { drawScenario } from './swarm/swarm.ts';
export { SIMULATED_WORKLOADS } from './workloads.ts';
