// Runs end-to-end scenarios as a user would: npm run acceptance -- NAME…|all|nightly-only [--short]
import { availableParallelism } from 'node:os';
import { parseArgs } from 'node:util';
import { stopTaggedProcesses, assertNoProcessLeft, signalTaggedProcesses } from './processes.ts';
import type { Scenario } from './scenario.ts';
import { assertion } from './scenarios/assertion.ts';
import { badInputs } from './scenarios/bad-inputs.ts';
import { bench } from './scenarios/bench.ts';
import { benchAccounting } from './scenarios/bench-accounting.ts';
import { benchShards } from './scenarios/bench-shards.ts';
import { brokenTargets } from './scenarios/broken-targets.ts';
import { broughtHistories } from './scenarios/brought-histories.ts';
import { budgets } from './scenarios/budgets.ts';
import { readers } from './scenarios/readers.ts';
import { checkStartup } from './scenarios/check-startup.ts';
import { checkerAlone } from './scenarios/checker-alone.ts';
import { checkerMatrix } from './scenarios/checker-matrix.ts';
import { compare } from './scenarios/compare.ts';
import {
  compareEtcd,
  compareInterference,
  compareMethods,
  compareSpeed,
} from './scenarios/compare-measurements.ts';
import { corpus } from './scenarios/corpus.ts';
import { counterexamples } from './scenarios/counterexamples.ts';
import { defaultRuns } from './scenarios/default-runs.ts';
import { docker } from './scenarios/docker.ts';
import { dockerKilled } from './scenarios/docker-killed.ts';
import { brokenDrivers, drivers, driverSpeed } from './scenarios/drivers.ts';
import { maelstrom, maelstromRaft, maelstromSpeed } from './scenarios/maelstrom.ts';
import { durability } from './scenarios/durability.ts';
import { errors } from './scenarios/errors.ts';
import { etcd } from './scenarios/etcd.ts';
import { etcdRate } from './scenarios/etcd-rate.ts';
import { falseGreens } from './scenarios/false-greens.ts';
import { faults } from './scenarios/faults.ts';
import { fetchLayouts } from './scenarios/fetch-layouts.ts';
import { gates } from './scenarios/gates.ts';
import { histories } from './scenarios/histories.ts';
import { harnessKilled } from './scenarios/harness-killed.ts';
import { huntKilled, huntSound, huntStores } from './scenarios/hunt.ts';
import { isolation } from './scenarios/isolation.ts';
import { kubernetes, kubernetesReadModes, kubernetesWatch } from './scenarios/kubernetes.ts';
import { kubernetesRunning } from './scenarios/kubernetes-running.ts';
import { longRun } from './scenarios/long-run.ts';
import { blindNightly } from './scenarios/blind-nightly.ts';
import { nightlyShards } from './scenarios/nightly-shards.ts';
import { nightly } from './scenarios/nightly.ts';
import { mainJob } from './scenarios/main-job.ts';
import { membership } from './scenarios/membership.ts';
import { mutants } from './scenarios/mutants.ts';
import { outside } from './scenarios/outside.ts';
import { patroni } from './scenarios/patroni.ts';
import { diagnoses } from './scenarios/diagnoses.ts';
import { largePage } from './scenarios/large-page.ts';
import { plantedBugs } from './scenarios/planted-bugs.ts';
import { plantedIsolation } from './scenarios/planted-isolation.ts';
import { powerFailure } from './scenarios/power-failure.ts';
import { readAnywhere } from './scenarios/read-anywhere.ts';
import { raftCompaction } from './scenarios/raft-compaction.ts';
import { raftFailover } from './scenarios/raft-failover.ts';
import { raftSimulator } from './scenarios/raft-simulator.ts';
import { raftSpeed } from './scenarios/raft-speed.ts';
import { released } from './scenarios/released.ts';
import { results } from './scenarios/results.ts';
import { ownTarget } from './scenarios/own-target.ts';
import { openLoop } from './scenarios/open-loop.ts';
import { installedPackage } from './scenarios/package.ts';
import { seeds } from './scenarios/seeds.ts';
import { simulator } from './scenarios/simulator.ts';
import { simulatorDefects } from './scenarios/simulator-defects.ts';
import { simulatorReplay } from './scenarios/simulator-replay.ts';
import { simulatorSpeed } from './scenarios/simulator-speed.ts';
import { readModes } from './scenarios/read-modes.ts';
import { staleOracle } from './scenarios/stale-oracle.ts';
import { staleRead } from './scenarios/stale-read.ts';
import { stopOnViolation } from './scenarios/stop-on-violation.ts';
import { transactions } from './scenarios/transactions.ts';
import { registerScale } from './scenarios/register-scale.ts';
import { weakIsolation } from './scenarios/weak-isolation.ts';
import { undecided } from './scenarios/undecided.ts';
import { upgrade } from './scenarios/upgrade.ts';
import { sweep } from './scenarios/sweep.ts';
import { systems, systemsDocker } from './scenarios/systems.ts';
import { thresholds } from './scenarios/thresholds.ts';
import { workloads } from './scenarios/workloads.ts';
import { compose } from './scenarios/compose.ts';
import { netnsHunts, netnsStores } from './scenarios/netns-stores.ts';
import { ownCluster } from './scenarios/own-cluster.ts';
import { ownImage } from './scenarios/own-image.ts';
import { setupMistakes } from './scenarios/setup-mistakes.ts';
import { TaskOrderedPrinter, runConcurrently } from './concurrency.ts';

/** The longest scenarios start first. Among the quiet ones, light and heavy ones alternate. */
const SCENARIOS: readonly Scenario[] = [
  released,
  installedPackage,
  nightly,
  gates,
  mainJob,
  faults,
  seeds,
  staleRead,
  staleOracle,
  readModes,
  compare,
  sweep,
  brokenTargets,
  stopOnViolation,
  longRun,
  nightlyShards,
  blindNightly,
  falseGreens,
  corpus,
  transactions,
  weakIsolation,
  registerScale,
  results,
  counterexamples,
  undecided,
  checkStartup,
  checkerAlone,
  checkerMatrix,
  harnessKilled,
  huntKilled,
  huntStores,
  huntSound,
  drivers,
  brokenDrivers,
  driverSpeed,
  maelstrom,
  maelstromRaft,
  maelstromSpeed,
  setupMistakes,
  ownCluster,
  ownImage,
  compose,
  netnsStores,
  netnsHunts,
  kubernetes,
  kubernetesWatch,
  kubernetesReadModes,
  kubernetesRunning,
  etcd,
  bench,
  openLoop,
  docker,
  dockerKilled,
  outside,
  durability,
  powerFailure,
  errors,
  ownTarget,
  thresholds,
  histories,
  broughtHistories,
  readers,
  budgets,
  raftSimulator,
  badInputs,
  simulator,
  simulatorReplay,
  simulatorDefects,
  plantedBugs,
  diagnoses,
  largePage,
  plantedIsolation,
  simulatorSpeed,
  mutants,
  workloads,
  membership,
  readAnywhere,
  assertion,
  raftCompaction,
  benchAccounting,
  benchShards,
  compareSpeed,
  compareMethods,
  compareInterference,
  compareEtcd,
  raftSpeed,
  raftFailover,
  etcdRate,
  isolation,
  upgrade,
  patroni,
  fetchLayouts,
  defaultRuns,
  systems,
  systemsDocker,
];

const { values, positionals } = parseArgs({
  options: { short: { type: 'boolean', default: false } },
  allowPositionals: true,
});
const print = (line: string): void => void process.stdout.write(`${line}\n`);
const isAll = positionals.length === 0 || positionals.includes('all');
const chosen = SCENARIOS.filter(
  ({ name, nightlyOnly }) =>
    positionals.includes(name) ||
    (nightlyOnly === undefined
      ? isAll
      : positionals.includes('nightly-only') || (isAll && !values.short)),
);
const names = ['all', 'nightly-only', ...SCENARIOS.map(({ name }) => name)];
const unknown = positionals.filter((name) => !names.includes(name));
if (unknown.length > 0) {
  print(`unknown scenario ${unknown.join(', ')}; available: ${names.join(', ')}`);
  process.exit(64);
}

/**
 * Long forms run one at a time. Short forms mostly wait, so several run at once; the quiet ones
 * follow with fewer at once.
 */
const groups: readonly (readonly [atOnce: number, scenarios: readonly Scenario[]])[] = values.short
  ? [
      [availableParallelism() + 2, chosen.filter(({ isQuiet }) => isQuiet !== true)],
      [availableParallelism() + 1, chosen.filter(({ isQuiet }) => isQuiet === true)],
    ]
  : [[1, chosen]];
const order = groups.flatMap(([, scenarios]) => scenarios);
const lines = new TaskOrderedPrinter(print);
let failed = 0;
/** The process tags of the scenarios that are running. */
const running = new Set<string>();
/** A signal sets this promise, which exits the process after the cleanup. */
let interrupted: Promise<void> | undefined;

// Nodes and watchdogs are built to outlive their parent, so Ctrl-C must stop them explicitly.
for (const [signal, code] of [
  ['SIGINT', 130],
  ['SIGTERM', 143],
] as const) {
  // Not `once`: a library that removes lock files on exit ends the process at once if no listener
  // is left.
  process.on(signal, () => {
    interrupted ??= Promise.all(Array.from(running, stopTaggedProcesses)).then(() =>
      process.exit(code),
    );
  });
}

async function runScenario(scenario: Scenario): Promise<void> {
  if (interrupted !== undefined) return interrupted;
  const { name, promise, run } = scenario;
  const at = order.indexOf(scenario);
  const id = `${name}-${process.pid}`;
  lines.writeLine(at, `\n${name}${values.short ? ' (short)' : ''}: ${promise}`);
  const began = performance.now();
  running.add(id);
  try {
    await run({ isShort: values.short, id, log: (line) => lines.writeLine(at, `  ${line}`) });
    await assertNoProcessLeft(id);
    const seconds = ((performance.now() - began) / 1000).toFixed(1);
    lines.writeLine(at, `  passed in ${seconds} s; no process left running`);
  } catch (error) {
    // The interruption stopped the scenario's processes, so the error is no failure.
    if (interrupted !== undefined) return interrupted;
    failed += 1;
    signalTaggedProcesses(id, 'SIGKILL');
    const text = error instanceof Error ? (error.stack ?? error.message) : String(error);
    lines.writeLine(at, `  FAILED: ${text}`);
  }
  running.delete(id);
  lines.endTask(at);
}

for (const [atOnce, scenarios] of groups) await runConcurrently(scenarios, atOnce, runScenario);
for (const { name, nightlyOnly } of isAll ? SCENARIOS : []) {
  if (values.short && nightlyOnly !== undefined) print(`${name} runs only nightly: ${nightlyOnly}`);
}
print(`\nacceptance: ${order.length - failed} passed, ${failed} failed`);
process.exit(failed === 0 ? 0 : 1);
