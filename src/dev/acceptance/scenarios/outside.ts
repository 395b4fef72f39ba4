import { once } from 'node:events';
import net from 'node:net';
import path from 'node:path';
import { PassThrough } from 'node:stream';
import { text } from 'node:stream/consumers';
import { connectEngine, type DockerEngineConnection } from '../../../clusters/docker/engine.ts';
import { ensureImage } from '../../../clusters/docker/images/index.ts';
import {
  DOCKER_LABEL_KEYS,
  createRunLabels,
  createRunId,
} from '../../../clusters/docker/labels.ts';
import { listRunResources } from '../../../clusters/docker/testing/run-resources.ts';
import { listSocketInodes, readSocketTables } from '../../../clusters/local/port-owner.ts';
import {
  GONG_PROGRAM,
  formatGateFailures,
  ROOT,
  startProcess,
  createTempDirectory,
  LOW_RATE_RAFT_FLAGS,
} from '../gong.ts';
import { requireExit } from '../inconclusive.ts';
import { listTaggedProcesses } from '../processes.ts';
import { must, type Scenario } from '../scenario.ts';

const DOCKER_RUN_ARGS = 'run --cluster docker --nodes 3 --duration 8s --json'.split(' ');
/** The path of the host's Docker socket inside the container that runs Gong. */
const DOCKER_SOCKET_PATH = '/var/run/docker.sock';

export const outside: Scenario = {
  name: 'outside',
  promise:
    'a run in containers opens ports only on loopback, for every form of DOCKER_HOST; from ' +
    'inside a container, Gong reaches its nodes over a shared network',
  needs: ['docker'],
  async run({ isShort, id, log }) {
    const engine = await connectEngine();
    await using directory = await createTempDirectory();
    await using stack = new AsyncDisposableStack();
    const socket = path.join(directory.path, 'engine.sock');
    const forward = async (at: net.ListenOptions): Promise<number> =>
      stack.use(await startDockerSocketProxy(engine, at)).port;
    await forward({ path: socket });
    const [v4, v6] = [
      await forward({ host: '127.0.0.1', port: 0 }),
      await forward({ host: '::1', port: 0 }),
    ];
    const spellings: readonly NodeJS.ProcessEnv[] = [
      { DOCKER_HOST: `tcp://localhost:${v4}` },
      { DOCKER_HOST: `tcp://127.0.0.1:${v4}` },
      { DOCKER_HOST: `tcp://[::1]:${v6}` },
      { DOCKER_HOST: `http://localhost:${v4}` },
      { DOCKER_HOST: `unix://${socket}` },
      { DOCKER_HOST: `unix://${socket}`, TESTCONTAINERS_HOST_OVERRIDE: 'localhost' },
    ];
    // The short form tries the host name; a test with a fake engine tries every form.
    const tried = isShort ? spellings.slice(0, 1) : spellings;
    for (const [i, spelled] of tried.entries()) {
      const name = Object.values(spelled).join(' and ');
      const args = [
        ...DOCKER_RUN_ARGS,
        ...LOW_RATE_RAFT_FLAGS,
        '--seed',
        String(i),
        '--results-dir',
        directory.path,
      ];
      const env = { TESTCONTAINERS_HOST_OVERRIDE: undefined, ...spelled };
      const run = startProcess([GONG_PROGRAM, ...args], { id, env });
      const runId = createRunId(String(i), run.child.pid);
      const seen = new Set<string>();
      while (run.child.exitCode === null && run.child.signalCode === null) {
        for (const one of await listOpenPorts(engine, runId, id)) seen.add(one);
        await new Promise((resolve) => setTimeout(resolve, 200));
      }
      const { code, stdout, stderr } = await run.ended;
      requireExit(code, 0, `${name}: exit ${code}\n${formatGateFailures(stdout)}\n${stderr}`);
      const open = [...seen].filter((one) => !/^(?:127\.|\[::1\])/.test(one));
      must(open.length === 0, `${name}: these addresses are not on loopback: ${open.join(', ')}`);
      // The reaper and each node have one port.
      must(seen.size >= 4, `${name}: only ${[...seen].join(', ')} was seen`);
      const left = await listRunResources(engine, runId);
      must(left.length === 0, `${name}: the engine still has ${left.join(', ')}`);
      log(`${name}: ${seen.size} ports, all on loopback`);
    }
    log(await runInsideContainer(engine, isShort));
  },
};

/** Forwards connections from a loopback port or a Unix socket to the Docker engine. */
async function startDockerSocketProxy(
  { address }: DockerEngineConnection,
  at: net.ListenOptions,
): Promise<{ readonly port: number } & AsyncDisposable> {
  const sockets = new Set<net.Socket>();
  const [, host, port] = /^\[?(.*?)\]?:(\d+)$/.exec(address) ?? [];
  const server = net.createServer({ allowHalfOpen: true }, (near) => {
    const far = net.connect({
      ...(host === undefined ? { path: address } : { host, port: Number(port) }),
      allowHalfOpen: true,
    });
    for (const [one, other] of [
      [near, far],
      [far, near],
    ] as const) {
      sockets.add(one);
      one.on('error', () => other.destroy());
      one.on('close', () => sockets.delete(one));
      one.pipe(other);
    }
  });
  await once(server.listen(at), 'listening');
  const bound = server.address();
  return {
    port: typeof bound === 'object' ? (bound?.port ?? 0) : 0,
    [Symbol.asyncDispose]: async () => {
      for (const one of sockets) one.destroy();
      server.close();
      await once(server, 'close');
    },
  };
}

/** Lists the addresses on which the processes and containers of a run listen. */
async function listOpenPorts(
  { docker }: DockerEngineConnection,
  runId: string,
  id: string,
): Promise<readonly string[]> {
  const containers = await Promise.all(
    [DOCKER_LABEL_KEYS.run, DOCKER_LABEL_KEYS.reaper].map((label) =>
      docker.listContainers({ filters: { label: [`${label}=${runId}`] } }),
    ),
  );
  const ports = containers.flat().flatMap(({ Ports }) => Ports);
  const published = ports.filter(({ PublicPort }) => PublicPort !== undefined);
  const sockets = new Set(
    (await Promise.all(listTaggedProcesses(id).map(({ pid }) => listSocketInodes(pid)))).flat(),
  );
  const listening = (await readSocketTables('self')).filter(({ isListening }) => isListening);
  return [
    ...published.map(({ IP, PublicPort }) => `${IP}:${PublicPort}`),
    ...listening
      .filter(
        ({ inode, port }) =>
          sockets.has(inode) || published.some(({ PublicPort }) => PublicPort === port),
      )
      .map(({ host, port }) => `${host}:${port}`),
  ];
}

/**
 * Runs Gong in a container that mounts the Docker socket, as dev containers and CI agents do. Gong
 * has another path there and cannot build images, so it must find those built outside.
 */
async function runInsideContainer(
  engine: DockerEngineConnection,
  isShort: boolean,
): Promise<string> {
  const { docker, socketPath } = engine;
  const { id: Image } = await ensureImage(engine, 'raft');
  const nemesis = isShort ? [] : ['--nemesis', 'partition,kill', '--duration', '30s'];
  const container = await docker.createContainer({
    Image,
    Cmd: [
      'node',
      '/elsewhere/src/cli/gong.mjs',
      ...DOCKER_RUN_ARGS,
      ...LOW_RATE_RAFT_FLAGS,
      ...nemesis,
      '--results-dir',
      '/tmp/results',
    ],
    WorkingDir: '/tmp',
    // With these labels, the next run removes the container if this process is killed.
    Labels: createRunLabels(`gong-outside-${process.pid}`),
    HostConfig: {
      Binds: [`${ROOT}:/elsewhere:ro`, `${socketPath}:${DOCKER_SOCKET_PATH}`],
      SecurityOpt: ['label=disable'],
    },
  });
  try {
    const stream = await container.attach({ stream: true, stdout: true, stderr: true });
    const [output, errors] = [new PassThrough(), new PassThrough()];
    docker.modem.demuxStream(stream, output, errors);
    stream.on('end', () => [output, errors].forEach((one) => one.end()));
    const texts = Promise.all([text(output), text(errors)]);
    await container.start();
    const { StatusCode: code } = await container.wait();
    const [stdout, stderr] = await texts;
    requireExit(
      code,
      0,
      `inside a container: exit ${code}\n${formatGateFailures(stdout)}\n${stderr}`,
    );
    const { verdict } = JSON.parse(stdout);
    const { NetworkSettings } = await container.inspect();
    const networks = Object.keys(NetworkSettings.Networks);
    must(networks.join() === 'bridge', `the container is still attached to ${networks.join(', ')}`);
    return `inside a container: ${verdict.completed} operations, and the container has left the run's network`;
  } finally {
    await container.remove({ force: true, v: true });
  }
}
