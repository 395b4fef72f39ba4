import { existsSync } from 'node:fs';
import path from 'node:path';
import { connectEngine } from '../../../clusters/docker/engine.ts';
import type { DoctorJson } from '../../../experiments/doctor/doctor.ts';
import { GONG_PROGRAM, LOW_RATE_FLAGS, ROOT } from '../gong.ts';
import { requireExit } from '../inconclusive.ts';
import { requireInjectedFaults, STORES_DIR } from '../own-stores.ts';
import { startPodmanHost } from '../podman-host.ts';
import { waitUntil } from '../processes.ts';
import { must, type Scenario } from '../scenario.ts';

const WAIT_MS = 180_000;
const SPECS = 'partition,kill,pause';
const RUN_ETCD = `run --target etcd --seed 1 ${LOW_RATE_FLAGS.join(' ')}`;
const STALE_READ_FLAGS =
  '--read-mode serializable --nemesis partition:leader-minority --duration 60s --stop-on-violation';
const NO_U32_DIR = path.join(ROOT, 'src/clusters/netns/testdata/no-u32');
const LIST_RESOURCES =
  'podman ps --all --quiet; podman volume ls --quiet; podman network ls --quiet --filter label=gong';

export const podman: Scenario = {
  name: 'podman',
  promise:
    "etcd passes partitions, kills and pauses on Debian's Podman, also from a Compose file; its " +
    'serializable reads are caught, and kill -9 leaves nothing',
  needs: ['docker'],
  nightlyOnly: 'it builds an image of Podman and loads four images into it, which takes minutes',
  async run({ isShort, log, skipPart }) {
    const engine = await connectEngine();
    const { CgroupVersion: cgroups } = await engine.docker.info();
    if (cgroups !== '1') return skipPart('Podman is confined to its container only with cgroup v1');
    const compose = findComposeBinary();
    const programs = compose === undefined ? {} : { 'docker-compose': compose };
    await using host = await startPodmanHost(engine, ['tools', 'reaper', 'raft', 'etcd'], programs);
    const gong = `node '${GONG_PROGRAM}'`;
    const run = async (exit: number, flags: string): Promise<string> => {
      const code = Number(await host.run(`${gong} ${flags} --json >stdout 2>stderr; echo $?`));
      const stdout = await host.run('cat stdout');
      requireExit(code, exit, `${flags}: exit ${code}\n${await host.run('cat stderr')}\n${stdout}`);
      const left = await host.run(LIST_RESOURCES);
      must(left === '', `${flags} left ${left}`);
      return stdout;
    };

    const { containers }: DoctorJson = JSON.parse(await run(0, 'doctor'));
    const usable = containers.filter(({ status }) => status === 'ok').map(({ name }) => name);
    must(usable.includes('cuts') && usable.includes('pauses'), JSON.stringify(containers));
    const refused = await run(64, `${RUN_ETCD} --cluster docker --nemesis cpu`);
    must(refused.includes('GONG-E024'), refused);
    const faults = `--nemesis ${SPECS} --duration ${isShort ? 20 : 30}s`;
    const passed = await run(0, `${RUN_ETCD} --cluster docker --nodes 3 ${faults}`);
    log(`${(await host.run('podman --version')).trim()}: ${requireInjectedFaults(passed, SPECS)}`);
    if (isShort) return;

    const { verdict } = JSON.parse(
      await run(1, `${RUN_ETCD} --cluster docker ${STALE_READ_FLAGS}`),
    );
    log(`serializable: ${verdict.failures[0].sentence}`);

    const endless = `${RUN_ETCD} --cluster docker --nodes 3 --nemesis pause --duration 10m`;
    await host.run(`${gong} ${endless} >output 2>&1 &`);
    const isEmpty = async (script: string): Promise<boolean> => (await host.run(script)) === '';
    const listPaused = 'podman ps --quiet --filter status=paused';
    await waitUntil('a paused node', WAIT_MS, async () => !(await isEmpty(listPaused)));
    await host.run('kill -9 $!');
    await waitUntil('the cleanup', WAIT_MS, () => isEmpty(LIST_RESOURCES));
    log('kill -9 during a pause: nothing left');

    if (compose === undefined) return skipPart('the program docker-compose was not found');
    await host.run(`mkdir -p data/etcd1 && cp '${STORES_DIR}/compose/compose.yaml' . &&
export ETCD_IMAGE=${host.tags.get('etcd')} PREFIX=user PORT_1=2379 PORT_2=2380`);
    const composed = await run(0, `${RUN_ETCD} --compose compose.yaml ${faults}`);
    log(`--compose: ${requireInjectedFaults(composed, SPECS)}`);

    // This engine is the scenario's own, so its tools image can imitate a kernel without xt_u32.
    const tools = `localhost/${host.tags.get('tools')}`;
    await host.run(`podman create --name tools --network none ${tools} &&
podman cp '${NO_U32_DIR}' tools:/no-u32 &&
podman commit --change 'ENV PATH=/no-u32:/usr/sbin:/usr/bin' tools ${tools} && podman rm tools`);
    must((await run(0, 'doctor')).includes('xt_u32'), 'gong doctor does not name the module');
    const partition = `${RUN_ETCD} --compose compose.yaml --duration 15s --nemesis partition`;
    must((await run(64, `${partition}:one-way`)).includes('xt_u32'), 'the refusal has no reason');
    log(`without xt_u32: ${requireInjectedFaults(await run(0, partition), 'partition')}`);
  },
};

/** Compose's plugin for the Docker client also runs by itself. */
function findComposeBinary(): string | undefined {
  const directories = (process.env['PATH'] ?? '').split(path.delimiter);
  return [...directories, '/usr/libexec/docker/cli-plugins']
    .map((directory) => path.resolve(directory, 'docker-compose'))
    .find((file) => existsSync(file));
}
