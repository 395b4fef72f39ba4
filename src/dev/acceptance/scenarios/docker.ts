import { connectEngine } from '../../../clusters/docker/engine.ts';
import { createRunId } from '../../../clusters/docker/labels.ts';
import { listRunResources } from '../../../clusters/docker/testing/run-resources.ts';
import { formatDuration, SECOND } from '../../../lib/duration.ts';
import { parseClusterLog } from '../../../results/cluster-log.ts';
import { runPaths } from '../../../results/paths.ts';
import { GONG_PROGRAM, startProcess, createTempDirectory, LOW_RATE_FLAGS } from '../gong.ts';
import { must, type Scenario } from '../scenario.ts';

const DOCKER_FAULT_KINDS = ['partition', 'kill', 'pause', 'slow', 'loss', 'clock', 'disk'];
const CLUSTER_START_SECONDS_MAX = 10;
const PARTITION_SETUP_SECONDS_MAX = 0.1;

export const docker: Scenario = {
  name: 'docker',
  promise:
    'every kind of fault takes effect on five nodes in containers, for five seeds, and no ' +
    'Docker resource is left; at best the nodes start in 10 s and a partition in 100 ms',
  isQuiet: true,
  nightlyOnly: 'its runs pass their gates only if the nodes recover in time',
  needs: ['docker'],
  isLengthy: true,
  measures: 'limits',
  async run({ isShort, id, log, limit }) {
    const engine = await connectEngine();
    await using results = await createTempDirectory();
    const [ups, cuts]: [number[], number[]] = [[], []];
    for (let seed = 1; seed <= (isShort ? 1 : 5); seed++) {
      const nodes = isShort ? '3' : '5';
      const args = ['run', '--cluster', 'docker', '--nodes', nodes, '--seed', String(seed)];
      args.push('--json', '--results-dir', results.path, '--nemesis', DOCKER_FAULT_KINDS.join(','));
      args.push('--duration', isShort ? '40s' : '150s');
      if (isShort) args.push('--nemesis-interval', '4s', ...LOW_RATE_FLAGS);
      const run = startProcess([GONG_PROGRAM, ...args], { id, exit: 0 });
      const { stdout } = await run.ended;
      const left = await listRunResources(engine, createRunId(String(seed), run.child.pid));
      must(left.length === 0, `the engine still has ${left.join(', ')}`);

      const events = parseClusterLog(runPaths(JSON.parse(stdout).directory).cluster);
      const begin = (stage: string): number =>
        events.find((event) => event.type === 'stage' && event.stage === stage)?.time ?? Infinity;
      const upNs = begin('run') - begin('up');
      const faults = events.flatMap((event) =>
        event.type === 'fault' && event.outcome === 'injected' ? [event] : [],
      );
      const missing = DOCKER_FAULT_KINDS.filter(
        (kind) => !faults.some((fault) => fault.kind === kind),
      );
      must(missing.length === 0, `seed ${seed} did not inject ${missing.join(', ')}`);
      const cutNs = faults.flatMap(({ kind, injectionNs = Infinity }) =>
        kind === 'partition' ? [injectionNs] : [],
      );
      ups.push(upNs);
      cuts.push(...cutNs);
      log(
        `seed ${seed}: up after ${formatDuration(upNs)}, ${faults.length} faults, ` +
          `cuts within ${cutNs.map(formatDuration).join(', ')}; nothing left`,
      );
    }
    limit('seconds of the fastest start', Math.min(...ups) / SECOND, {
      max: CLUSTER_START_SECONDS_MAX,
    });
    limit('seconds of the fastest partition', Math.min(...cuts) / SECOND, {
      max: PARTITION_SETUP_SECONDS_MAX,
    });
  },
};
