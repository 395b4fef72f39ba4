import { readFileSync } from 'node:fs';
import path from 'node:path';
import type { BenchJson } from '../../../experiments/bench/document.ts';
import type { NightlyResult } from '../../../experiments/nightly/result.ts';
import { ROOT } from '../gong.ts';
import { requireNoErrors, unexpectedExit } from '../inconclusive.ts';
import { deployEtcd } from '../one-node-kubernetes/etcd-stateful-set.ts';
import {
  type OneNodeKubernetes,
  startOneNodeKubernetes,
  whyKubernetesCannotRun,
} from '../one-node-kubernetes/index.ts';
import { importProjectImage } from '../one-node-kubernetes/project-image.ts';
import { must, type Scenario } from '../scenario.ts';

const SHARDS = 4;
/** One combination for each shard. */
const SUITE = {
  workloads: ['register', 'set'],
  nemeses: ['none', 'kill'],
  options: { nodes: 1, duration: '15s' },
  simulated: false,
  budget: '30s',
};

interface DocumentedJob {
  readonly file: string;
  readonly name: string;
  readonly claim: string;
}

const NIGHTLY_JOB = { file: 'kubernetes-job.yaml', name: 'gong-night', claim: 'gong-results' };
const BENCH_JOB = {
  file: 'kubernetes-bench-job.yaml',
  name: 'gong-bench',
  claim: 'gong-bench-results',
};

export const kubernetesJobs: Scenario = {
  name: 'kubernetes-jobs',
  promise:
    'the nightly Job and the benchmark Job of the manual complete on a Kubernetes of one node, ' +
    'and the commands in their files merge the shards',
  needs: ['docker'],
  nightlyOnly: 'it needs the kubelet, and the benchmark Job alone takes five minutes',
  async run(context) {
    const { id, isShort, log, skipPart } = context;
    const why = await whyKubernetesCannotRun();
    if (why !== undefined) return skipPart(why);
    await using kubernetes = await startOneNodeKubernetes(context);
    const image = await importProjectImage(kubernetes, { suites: { nightly: SUITE } }, id);
    const changes = [
      [/image: .*/, `image: ${image}`],
      [/requests: \{ cpu.*/, 'requests: { cpu: 10m, memory: 64Mi }'],
    ] as const;

    await kubernetes.addVolume('ReadWriteMany');
    // The second night finds the claim, the Job and the results of the first.
    for (let nights = 1; nights <= (isShort ? 1 : 2); nights++) {
      const volume = await runJob(kubernetes, NIGHTLY_JOB, changes);
      const files = (await kubernetes.run(`ls ${volume}/nights/*/night.json`)).trim().split('\n');
      must(files.length === nights, `the merged results of ${nights} nights are ${files.join()}`);
      const { cells }: NightlyResult = JSON.parse(await kubernetes.run(`cat ${files.at(-1)}`));
      const counts = cells.map(({ cell, runs }) => `${cell}: ${runs} runs`).join(', ');
      must(cells.length === SHARDS && cells.every(({ runs }) => runs > 0), counts);
      log(`night ${nights}: ${counts}`);
    }

    const endpoints = await (await deployEtcd(kubernetes)).waitUntilHealthy();
    await kubernetes.addVolume('ReadWriteMany');
    const volume = await runJob(kubernetes, BENCH_JOB, [
      ...changes,
      [/http:\/\/etcd-0[^']*/, endpoints.join()],
      // etcd shares one CPU with its load generators, and a stall in a warm-up breaks the schedule.
      [/--connections \d+/, '--connections 2 --warmup 0'],
    ]);
    const merged = await kubernetes.run(`cat ${volume}/bench/*-merged/bench.json`);
    const { mergedFrom = [], figures }: BenchJson = JSON.parse(merged);
    const { started = 0, seconds } = figures[0] ?? {};
    const totals = `benchmark: ${started} requests of ${mergedFrom.length} shards in ${seconds} s`;
    must(mergedFrom.length === SHARDS && started > 0, totals);
    log(totals);
  },
};

/**
 * Runs the commands at the top of a Job's file, and requires that every shard and the merge exit
 * with 0. Returns the directory of the Job's volume.
 */
async function runJob(
  { run, writeFile }: OneNodeKubernetes,
  { file, name, claim }: DocumentedJob,
  changes: readonly (readonly [RegExp, string])[],
): Promise<string> {
  let text = readFileSync(path.join(ROOT, 'docs/examples', file), 'utf8');
  for (const [pattern, replacement] of changes) {
    must(pattern.test(text), `${file} does not match ${pattern}`);
    text = text.replace(pattern, replacement);
  }
  await writeFile(file, text);
  const commands = Array.from(text.matchAll(/^# {3}(.*)/gm), ([, command]) => command);
  const output = await run(`(set -e\n${commands.join('\n')}\n); echo "commands: exit $?"`);
  const pods = `--selector job-name=${name}`;
  const exits = await run(`kubectl get pods ${pods} --output 'jsonpath={..exitCode} ' &&
kubectl get pod ${name}-merge --ignore-not-found --output 'jsonpath={..exitCode}'`);
  if (!output.endsWith('commands: exit 0\n') || exits !== '0 '.repeat(SHARDS) + '0') {
    const logs = await run(`kubectl logs ${pods} --prefix --tail 25 || true`);
    const message = `${file}: the shards and the merge exited with ${exits}\n${output}\n${logs}`;
    const codes = exits.split(' ').map(Number);
    requireNoErrors(
      codes.filter((code) => code !== 0).map((code) => unexpectedExit(code, message)),
    );
    throw new Error(message);
  }
  await run(`kubectl wait job/${name} --for condition=Complete --timeout 1m`);
  return run(`kubectl get persistentvolume --output 'jsonpath={.spec.hostPath.path}' \\
  $(kubectl get persistentvolumeclaim ${claim} --output 'jsonpath={.spec.volumeName}')`);
}
