import { copyFile, mkdir, readdir, writeFile } from 'node:fs/promises';
import { connectEngine, type DockerEngineConnection } from '../../../clusters/docker/engine.ts';
import { ensureImage } from '../../../clusters/docker/images/index.ts';
import { createRunId } from '../../../clusters/docker/labels.ts';
import { listRunResources } from '../../../clusters/docker/testing/run-resources.ts';
import { claimPorts } from '../../../clusters/local/ports.ts';
import { startUserStack } from '../compose-stacks.ts';
import {
  createTempDirectory,
  formatProcessResult,
  GONG_PROGRAM,
  LOW_RATE_FLAGS,
  startProcess,
  type StartedProcess,
} from '../gong.ts';
import { requireExit } from '../inconclusive.ts';
import { requireInjectedFaults, STORES_DIR } from '../own-stores.ts';
import { waitUntil } from '../processes.ts';
import { must, type Scenario } from '../scenario.ts';

const SEED = '1';
const WAIT_MS = 180_000;
const STALE_READ_FLAGS =
  '--read-mode serializable --nemesis partition:leader-minority --duration 60s --stop-on-violation';

export const compose: Scenario = {
  name: 'compose',
  promise:
    'etcd from an ordinary Compose file is linearizable, its serializable reads are caught, a ' +
    'running stack of the same file is untouched, and kill -9 leaves nothing',
  needs: ['docker', 'compose'],
  async run({ isShort, id, log }) {
    const engine = await connectEngine();
    await using directory = await createTempDirectory();
    await using claimed = await claimPorts(2);
    const [cwd, prefix] = [directory.path, `gong-user-${process.pid}`];
    const { tag } = await ensureImage(engine, 'etcd');
    await copyFile(`${STORES_DIR}/compose/compose.yaml`, `${cwd}/compose.yaml`);
    const [first, second] = claimed.ports;
    await writeFile(
      `${cwd}/.env`,
      `ETCD_IMAGE=${tag}\nPREFIX=${prefix}\nPORT_1=${first}\nPORT_2=${second}\n`,
    );
    await mkdir(`${cwd}/data/etcd1`, { recursive: true });
    const start = (flags: string): StartedProcess => {
      const args = `run --compose compose.yaml --target etcd --seed ${SEED} ${flags} --json`;
      return startProcess([GONG_PROGRAM, ...args.split(' '), ...LOW_RATE_FLAGS], { id, cwd });
    };
    const listLeftovers = ({ child }: StartedProcess): Promise<readonly string[]> =>
      listRunResources(engine, createRunId(SEED, child.pid));
    const run = async (exit: number, flags: string): Promise<string> => {
      const started = start(flags);
      const ended = await started.ended;
      requireExit(ended.code, exit, formatProcessResult(ended));
      must((await listLeftovers(started)).length === 0, 'the run left Docker resources');
      return ended.stdout;
    };

    const { verdict } = JSON.parse(await run(1, STALE_READ_FLAGS));
    log(`serializable: ${verdict.failures[0].sentence}`);
    const written = await readdir(`${cwd}/data`, { recursive: true });
    must(written.join() === 'etcd1', `the run wrote to the bind mounts: ${written.join(', ')}`);
    if (isShort) return;

    await using other = await startEtcdStack(engine, cwd, `http://127.0.0.1:${first}`);
    const before = await other.describe();
    const specs = 'partition,kill,pause,power';
    const passed = await run(0, `--nemesis ${specs} --duration 30s`);
    log(`linearizable: ${requireInjectedFaults(passed, specs)}`);
    await run(1, STALE_READ_FLAGS);
    const killed = start('--nemesis partition,pause --duration 10m');
    await waitUntil('clients to run', WAIT_MS, () => killed.stderrSoFar().includes('ok/s'));
    killed.child.kill('SIGKILL');
    await waitUntil('the cleanup', WAIT_MS, async () => (await listLeftovers(killed)).length === 0);
    log('kill -9: nothing left');
    const after = await other.describe();
    must(after === before, `the other stack changed from ${before} to ${after}`);
    log(`the other stack is untouched: ${after}`);
  },
};

/** Starts the stack and writes a key. `describe` returns its processes, revision and term. */
async function startEtcdStack(engine: DockerEngineConnection, directory: string, url: string) {
  const post = (route: string, body: object): Promise<Response> =>
    fetch(`${url}/v3/${route}`, { method: 'POST', body: JSON.stringify(body) });
  await using starting = new AsyncDisposableStack();
  const stack = starting.use(await startUserStack(engine, directory));
  await waitUntil('the stack to serve', WAIT_MS, () =>
    post('kv/put', { key: btoa('mine'), value: btoa('1') }).then(
      ({ ok }) => ok,
      () => false,
    ),
  );
  const owned = starting.move();
  return {
    async describe(): Promise<string> {
      const { header } = JSON.parse(await (await post('maintenance/status', {})).text());
      return `${await stack.describeProcesses()}, revision ${header.revision}, term ${header.raft_term}`;
    },
    [Symbol.asyncDispose]: () => owned.disposeAsync(),
  };
}
