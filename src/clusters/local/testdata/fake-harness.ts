/**
 * A fake harness that launches a cluster, prints its pids and waits to be killed. Arguments: data
 * directory, log directory, directory for the supervisor to remove, optional node to pause.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { nodeId } from '../../../contracts/names.ts';
import { defined } from '../../../lib/assert.ts';
import { launchLocalCluster } from '../launch.ts';
import { fakeTarget } from './fake-target.ts';

/** The JSON line that the fake harness prints. */
export interface FakeHarnessStartupJson {
  readonly supervisor: number;
  readonly nodes: readonly number[];
  readonly urls: readonly string[];
}

const [dataDir, logDir, temporary, paused] = process.argv.slice(2);
const cluster = await launchLocalCluster({
  target: fakeTarget,
  nodes: 3,
  dataDir: defined(dataDir, 'first argument'),
  logDir: defined(logDir, 'second argument'),
  settings: {},
  clusterId: 'guarded',
  removeOnExit: [defined(temporary, 'third argument')],
});
if (paused !== undefined) await cluster.processes.pause(nodeId(paused));
const line: FakeHarnessStartupJson = {
  supervisor: defined(cluster.supervisorPid, 'the supervisor is running'),
  nodes: cluster.nodes.map((node) => defined(cluster.processes.pid(node), 'the node is running')),
  urls: cluster.nodes.map((node) => cluster.url(node)),
};
process.stdout.write(`${JSON.stringify(line)}\n`);
await sleep(60_000);
