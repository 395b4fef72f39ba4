import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { connectEngine, type Engine } from '../../../clusters/docker/engine.ts';
import { runIdOf } from '../../../clusters/docker/labels.ts';
import { leftOf } from '../../../clusters/docker/testing/left-of.ts';
import { isPresent } from '../../testing/needs.ts';
import { DOOR, start, temporary } from '../gong.ts';
import { until } from '../processes.ts';
import { must, type Scenario } from '../scenario.ts';

const GONE_MS_MAX = 30_000;
/** Where others share the machine a timing decides nothing. */
const GONE_MS_MAX_SHORT = 180_000;
const SEED = '1';

/** Two runs at the same time: one is killed, which the other does not notice, and then Ctrl-C. */
export const dockerKilled: Scenario = {
  name: 'docker-killed',
  promise:
    'kill -9 of gong leaves no container, network or volume within 30 s, and disturbs no other ' +
    'run; Ctrl-C leaves none at its end',
  async run({ isShort, id, say }) {
    if (!(await isPresent('docker', say))) return;
    const engine = await connectEngine();
    await using results = await temporary();
    const [killed, other] = await Promise.all([
      busyRun(engine, id, path.join(results.path, 'killed')),
      busyRun(engine, id, path.join(results.path, 'other')),
    ]);
    killed.child.kill('SIGKILL');
    const began = performance.now();
    const limitMs = isShort ? GONE_MS_MAX_SHORT : GONE_MS_MAX;
    await until('the engine to have nothing left of a killed run', limitMs, async () => {
      return (await leftOf(engine, killed.runId)).length === 0;
    });
    await killed.ended;
    say(`kill -9: nothing left after ${((performance.now() - began) / 1000).toFixed(1)} s`);

    must(other.child.exitCode === null, `the other run ended with it:\n${other.said()}`);
    other.child.kill('SIGINT');
    const { code, stderr } = await other.ended;
    must(code === 130, `exit ${code} after SIGINT\n${stderr}`);
    const left = await leftOf(engine, other.runId);
    must(left.length === 0, `after Ctrl-C the engine still has ${left.join(', ')}`);
    const [directory = ''] = readdirSync(path.join(results.path, 'other/run'));
    const verdict = path.join(results.path, 'other/run', directory, 'verdict.json');
    must(JSON.parse(readFileSync(verdict, 'utf8')).valid === true, 'what it saw is linearizable');
    say('Ctrl-C: healed, stopped, saved and judged, exit 130, nothing left');
  },
};

/** Resolves when clients have been served for a while, and nodes are paused or cut off. */
async function busyRun(engine: Engine, id: string, results: string) {
  const args = ['--cluster', 'docker', '--nodes', '3', '--seed', SEED, '--duration', '10m'];
  args.push('--nemesis', 'partition,pause', '--results-dir', results);
  const run = start([DOOR, 'run', ...args], { id });
  await until('clients to run', 180_000, () => {
    must(run.child.exitCode === null, `gong ended by itself:\n${run.said()}`);
    return (run.said().match(/ok\/s/g) ?? []).length >= 2;
  });
  const runId = runIdOf(SEED, run.child.pid);
  must((await leftOf(engine, runId)).length > 6, 'the engine has little of a run that goes on');
  return { ...run, runId };
}
