import { randomBytes } from 'node:crypto';
import { ContainerShell } from '../../../clusters/docker/container-shell.ts';
import { connectEngine, type DockerEngineConnection } from '../../../clusters/docker/engine.ts';
import { ensureImage } from '../../../clusters/docker/images/index.ts';
import { createRunId, createRunLabels } from '../../../clusters/docker/labels.ts';
import { publishedPort } from '../../../clusters/docker/loopback.ts';
import { removeRunResources } from '../../../clusters/docker/removal.ts';
import { SIDECAR_LABEL } from '../../../clusters/remote/container-neighbours.ts';
import { waitUntil } from '../processes.ts';
import {
  ALL_FAULTS,
  formatHealthScript,
  formatRun,
  requireDelayOrRefusal,
  requirePassWithFaults,
  requireSelfHealing,
  requireStaleReads,
  runGong,
  type RunningEtcd,
} from '../running-clusters/checks.ts';
import { type GongShell, openGongShell } from '../running-clusters/gong-shell.ts';
import { must, type Scenario, type ScenarioContext } from '../scenario.ts';

const NAMES = ['n1', 'n2', 'n3'];
const CLIENT_PORT = 2379;

export const sidecars: Scenario = {
  name: 'sidecars',
  promise:
    'etcd in containers of testcontainers passes every fault of --containers, although restarts ' +
    'change its ports; its serializable reads are caught, and a kill -9 of Gong leaves it healthy',
  needs: ['docker'],
  startsFirst: true,
  measures: 'limits',
  async run(context) {
    const engine = await connectEngine();
    const runId = createRunId(`sidecars-${randomBytes(3).toString('hex')}`);
    await using _resources = { [Symbol.asyncDispose]: () => removeRunResources(engine, runId) };
    await using shell = await openGongShell(context.id);
    const ids = await startEtcd(engine, runId);
    const etcd = await describeEtcd(engine, ids, shell);
    await requireRefusals(engine, runId, shell, context);
    await requirePassWithFaults(etcd, ALL_FAULTS, context);
    await requireStaleReads(etcd, context);
    for (const kind of context.isShort ? ['pause', 'kill'] : [...ALL_FAULTS, 'kill:all'])
      await requireSelfHealing(etcd, kind, context);
    if (!context.isShort) await requireDelayOrRefusal(etcd, context);
    if (!context.isShort) await requireReportOfDependent(engine, runId, etcd, context);
    await requireCrashAtRestart(engine, ids, etcd, context);
    await waitUntil('the sidecars to remove themselves', 60_000, async () => {
      const all = await engine.docker.listContainers({ all: true });
      return !all.some(({ Labels }) => ids.includes(Labels[SIDECAR_LABEL] ?? ''));
    });
  },
};

/** As in a user's test, the members find each other by name, and the engine chooses their ports. */
async function startEtcd(engine: DockerEngineConnection, runId: string): Promise<string[]> {
  const [image, labels] = [await ensureImage(engine, 'etcd'), createRunLabels(runId)];
  await engine.docker.createNetwork({ Name: runId, Labels: labels });
  const peerUrl = (name: string): string => `http://${runId}-${name}:2380`;
  const starts = NAMES.map(async (name) => {
    const definition = engine.defineContainer(image.id).withName(`${runId}-${name}`);
    definition.withLabels(labels).withNetworkMode(runId).withLoopbackPort(CLIENT_PORT);
    const started = await definition
      .withProgram([
        'sh',
        '-c',
        '! rm /crash-once 2>/dev/null || exit 2; exec etcd "$@"',
        'sh',
        `--name=${name}`,
        '--data-dir=/data',
        `--listen-client-urls=http://0.0.0.0:${CLIENT_PORT}`,
        '--listen-peer-urls=http://0.0.0.0:2380',
        `--advertise-client-urls=http://${runId}-${name}:${CLIENT_PORT}`,
        `--initial-advertise-peer-urls=${peerUrl(name)}`,
        `--initial-cluster=${NAMES.map((one) => `${one}=${peerUrl(one)}`).join()}`,
      ])
      .start();
    return started.getId();
  });
  return Promise.all(starts);
}

async function describeEtcd(
  engine: DockerEngineConnection,
  ids: readonly string[],
  { run }: GongShell,
): Promise<RunningEtcd> {
  const tools = await ensureImage(engine, 'tools');
  const containers = ids.map((id) => engine.docker.getContainer(id));
  const readNetwork = async (id: string): Promise<string> => {
    const definition = engine.defineContainer(tools.id).withNetworkMode(`container:${id}`);
    definition.withLabels({ [SIDECAR_LABEL]: id });
    definition.withOnlyCapabilities('NET_ADMIN').withHostConfig({ AutoRemove: true });
    const shell = await ContainerShell.start(definition);
    using _input = { [Symbol.dispose]: () => void shell.input.end() };
    return await shell.run('iptables-nft -S; /usr/sbin/tc qdisc | cut -d " " -f 1-6');
  };
  return {
    run,
    flags: `--containers ${ids.join()}`,
    async waitUntilHealthy(limitSeconds) {
      await waitUntil('all containers to run', 1000 * limitSeconds, async () => {
        const all = await Promise.all(containers.map((one) => one.inspect()));
        return all.every(({ State }) => State.Status === 'running');
      });
      const ports = await Promise.all(containers.map((one) => publishedPort(one, CLIENT_PORT)));
      const urls = ports.map((port) => `http://127.0.0.1:${port}`);
      await run(formatHealthScript(urls, limitSeconds));
      return urls;
    },
    readNetworks: async () => (await Promise.all(ids.map(readNetwork))).join(''),
  };
}

/** The client fails when the member closes its connection, and nothing restarts it. */
async function requireReportOfDependent(
  engine: DockerEngineConnection,
  runId: string,
  etcd: RunningEtcd,
  { log }: ScenarioContext,
): Promise<void> {
  const run = await formatRun(etcd, '--nemesis kill:all --nemesis-interval 5s --duration 10s');
  const definition = engine.defineContainer((await ensureImage(engine, 'tools')).id);
  definition.withName(`${runId}-client`).withLabels(createRunLabels(runId)).withNetworkMode(runId);
  const script = `nc.openbsd -d ${runId}-n1 ${CLIENT_PORT}; exit 3`;
  await definition.withProgram(['sh', '-c', script]).start();
  const { stderr } = await runGong(etcd, run, 75);
  must(/GONG-E867 .*-client has exited with 3/.test(stderr.replaceAll(/\s+/g, ' ')), stderr);
  log('a container that fails with the store fails the run');
}

/** A second start would succeed, and must not hide the crash. */
async function requireCrashAtRestart(
  { docker }: DockerEngineConnection,
  ids: readonly string[],
  etcd: RunningEtcd,
  { log }: ScenarioContext,
): Promise<void> {
  const run = await formatRun(etcd, '--nemesis kill:one --nemesis-interval 3s --duration 6s');
  for (const id of ids) {
    const touch = await docker.getContainer(id).exec({ Cmd: ['touch', '/crash-once'] });
    await touch.start({ Detach: true });
    await waitUntil('the marker', 60_000, async () => (await touch.inspect()).ExitCode === 0);
  }
  await runGong(etcd, run, 6);
  log('a node that crashes at its restart fails the run');
}

async function requireRefusals(
  engine: DockerEngineConnection,
  runId: string,
  shell: GongShell,
  { log }: ScenarioContext,
): Promise<void> {
  const { id: image } = await ensureImage(engine, 'tools');
  const start = async (config: object): Promise<string> => {
    const definition = engine.defineContainer(image).withLabels(createRunLabels(runId));
    definition.withProgram(['sleep', '600']).withNetworkMode(runId).withHostConfig(config);
    return (await definition.start()).getId();
  };
  const ids = await Promise.all([{ AutoRemove: true }, { Tmpfs: { '/data': '' } }, {}].map(start));
  await start({ PidMode: `container:${ids[2]}` });
  // The preflight fails before Gong connects to an endpoint.
  const urls = 'http://a.invalid,http://b.invalid,http://c.invalid';
  const run = `run --target etcd --endpoints ${urls} --nemesis kill`;
  const { stderr } = await runGong(shell, `${run} --containers ${ids.join()}`, 64);
  const pattern =
    /E024 .* n1 .*removes the container.* n2 .*\/data is a tmpfs.* n3 .*its process namespace/;
  must(pattern.test(stderr.replaceAll(/\s+/g, ' ')), stderr);
  log(
    'a kill is refused for a container that is removed on exit, has a tmpfs or shares a namespace',
  );
}
