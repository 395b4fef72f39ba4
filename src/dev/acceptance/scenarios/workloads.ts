import { cp } from 'node:fs/promises';
import path from 'node:path';
import { formatGateFailures, gong, ROOT, createTempDirectory, hasJsonResult } from '../gong.ts';
import { requireNoErrors, unexpectedExit } from '../inconclusive.ts';
import { must, type Scenario, type ScenarioContext } from '../scenario.ts';
import { runConcurrently } from '../concurrency.ts';

const TESTED_CLUSTER_KINDS = ['local', 'docker'];
const NEMESES = ['none', 'partition', 'kill', 'pause'];
/** The duration allows two faults, of which one hits the leader. */
const COMMON_RUN_FLAGS = ['--nodes', '3', '--duration', '9s', '--nemesis-interval', '3s'];
const CONCURRENT_RUNS_MAX = 2;

interface WorkloadJson {
  readonly name: string;
  readonly targets: readonly string[];
}

interface RunCombination {
  readonly cluster: string;
  readonly workload: string;
  readonly nemesis: string;
}

export const workloads: Scenario = {
  name: 'workloads',
  promise: `every workload passes with ${NEMESES.join(', ')}, in processes and in containers`,
  // The load lasts only seconds, so a gate may fail on a busy machine.
  isQuiet: true,
  isLengthy: true,
  async run(context) {
    const { isShort, id } = context;
    const listed = await gong(['workloads', '--json'], { id });
    const { workloads: all }: { workloads: readonly WorkloadJson[] } = JSON.parse(listed.stdout);
    const names = all.filter(({ targets }) => targets.includes('raft')).map(({ name }) => name);
    must(names.length > 0, 'no workload is for the reference store');
    const hasDocker = await context.has('docker');
    const clusters = hasDocker ? TESTED_CLUSTER_KINDS : ['local'];
    const chosen = isShort ? sampleCombinations(names) : allCombinations(names, clusters);
    await using results = await createTempDirectory();
    const failures: Error[] = [];
    await runConcurrently(
      chosen.entries(),
      isShort ? 1 : CONCURRENT_RUNS_MAX,
      async ([i, combination]) => {
        const failure = await runCombination(combination, i + 1, results.path, context);
        if (failure !== undefined) failures.push(failure);
      },
    );
    requireNoErrors(failures);
  },
};

function allCombinations(
  workloadNames: readonly string[],
  clusters: readonly string[],
): readonly RunCombination[] {
  return clusters.flatMap((cluster) =>
    workloadNames.flatMap((workload) => NEMESES.map((nemesis) => ({ cluster, workload, nemesis }))),
  );
}

/** Selects local runs of two workloads. The scenario `docker` has the same faults in containers. */
function sampleCombinations(workloadNames: readonly string[]): readonly RunCombination[] {
  return ['partition', 'kill'].map((nemesis, i) => ({
    cluster: 'local',
    workload: workloadNames[(3 * i + 3) % workloadNames.length] ?? '',
    nemesis,
  }));
}

/** Returns the failure, if any, and then copies the run directory to `results/`. */
async function runCombination(
  { cluster, workload, nemesis }: RunCombination,
  seed: number,
  resultsDir: string,
  { id, log }: ScenarioContext,
): Promise<Error | undefined> {
  const name = `${workload}, ${nemesis}, ${cluster}`;
  const flags = `--cluster ${cluster} --workload ${workload} --nemesis ${nemesis}`;
  const args = ['run', ...flags.split(' '), ...COMMON_RUN_FLAGS];
  const { code, stdout, stderr, seconds } = await gong(
    [...args, '--seed', String(seed), '--results-dir', resultsDir, '--json'],
    { id },
  );
  // After Ctrl-C no further run may start.
  must(code !== null && code < 128, `${name} was ended from outside`);
  if (code === 0) {
    const { statistics, verdict } = JSON.parse(stdout);
    const { ok } = statistics.operations;
    log(`${name}: ${ok} ok, ${verdict.keys.valid} keys valid, in ${seconds.toFixed(0)} s`);
    return undefined;
  }
  log(`${name}: ended with ${code}`);
  const command = `gong ${args.join(' ')} --seed ${seed}`;
  const errors = `${formatGateFailures(stdout)}\n${stderr.slice(-2_000)}`;
  // A run without output has no directory.
  if (!hasJsonResult(stdout))
    return unexpectedExit(code, `${command} ended with ${code}\n${errors}`);
  const { directory } = JSON.parse(stdout);
  const copy = path.join('results/workloads', path.basename(directory));
  await cp(directory, path.join(ROOT, copy), { recursive: true });
  return unexpectedExit(code, `${command} ended with ${code}, see ${copy}\n${errors}`);
}
