import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { connectEngine, type DockerEngineConnection } from '../../../clusters/docker/engine.ts';
import { createRunId } from '../../../clusters/docker/labels.ts';
import { listRunResources } from '../../../clusters/docker/testing/run-resources.ts';
import { GONG_PROGRAM, startProcess, createTempDirectory, LOW_RATE_FLAGS } from '../gong.ts';
import { unexpectedExit } from '../inconclusive.ts';
import { waitUntil } from '../processes.ts';
import { must, type Scenario } from '../scenario.ts';

const CLEANUP_SECONDS_MAX = 30;
/** This timeout only guards against a hang. */
const CLEANUP_TIMEOUT_MS = 180_000;
const SEED = '1';

/** Starts two runs, kills one, checks that the other continues, and then interrupts the other. */
export const dockerKilled: Scenario = {
  name: 'docker-killed',
  promise:
    'kill -9 of gong leaves no container, network or volume after 30 s and disturbs no other ' +
    'run; Ctrl-C leaves none on exit',
  isQuiet: true,
  needs: ['docker'],
  measures: 'limits',
  async run({ id, log, limit }) {
    const engine = await connectEngine();
    await using results = await createTempDirectory();
    const [killed, other] = await Promise.all([
      startBusyRun(engine, id, path.join(results.path, 'killed')),
      startBusyRun(engine, id, path.join(results.path, 'other')),
    ]);
    killed.child.kill('SIGKILL');
    const began = performance.now();
    await waitUntil(
      'the engine to have nothing left of a killed run',
      CLEANUP_TIMEOUT_MS,
      async () => {
        return (await listRunResources(engine, killed.runId)).length === 0;
      },
    );
    await killed.ended;
    limit('kill -9: seconds until nothing is left', (performance.now() - began) / 1000, {
      max: CLEANUP_SECONDS_MAX,
    });

    must(other.child.exitCode === null, `the other run ended too:\n${other.stderrSoFar()}`);
    other.child.kill('SIGINT');
    const { code, stderr } = await other.ended;
    must(code === 130, `exit ${code} after SIGINT\n${stderr}`);
    const left = await listRunResources(engine, other.runId);
    must(left.length === 0, `after Ctrl-C the engine still has ${left.join(', ')}`);
    const [directory = ''] = readdirSync(path.join(results.path, 'other/run'));
    const verdict = path.join(results.path, 'other/run', directory, 'verdict.json');
    must(
      JSON.parse(readFileSync(verdict, 'utf8')).valid === true,
      'the interrupted run is not linearizable',
    );
    log('Ctrl-C: healed, stopped, saved and judged, exit 130, nothing left');
  },
};

/** Starts a run in containers, and waits until its clients have been served for a while. */
async function startBusyRun(engine: DockerEngineConnection, id: string, results: string) {
  const args = ['--cluster', 'docker', '--nodes', '3', '--seed', SEED, '--duration', '10m'];
  args.push('--nemesis', 'partition,pause', ...LOW_RATE_FLAGS, '--results-dir', results);
  const run = startProcess([GONG_PROGRAM, 'run', ...args], { id });
  await waitUntil('clients to run', 180_000, () => {
    if (run.child.exitCode !== null)
      throw unexpectedExit(run.child.exitCode, `gong ended by itself:\n${run.stderrSoFar()}`);
    return (run.stderrSoFar().match(/ok\/s/g) ?? []).length >= 2;
  });
  const runId = createRunId(SEED, run.child.pid);
  must(
    (await listRunResources(engine, runId)).length > 6,
    'the running cluster has too few Docker resources',
  );
  return { ...run, runId };
}
