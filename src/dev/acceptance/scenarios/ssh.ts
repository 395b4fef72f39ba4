import { shellQuote } from '../../../lib/text.ts';
import type { HuntResult } from '../../../experiments/hunt/result.ts';
import { STORES_DIR } from '../own-stores.ts';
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
  startEndlessFault,
} from '../running-clusters/checks.ts';
import type { GongShell } from '../running-clusters/gong-shell.ts';
import { ADMIN_UID, HOST_NUMBERS, startSshHosts, SUBNET } from '../running-clusters/ssh-hosts.ts';
import { must, type Scenario, type ScenarioContext } from '../scenario.ts';

const HOSTS = HOST_NUMBERS.map((n) => `host${n}`).join();
const URLS = HOST_NUMBERS.map((n) => `http://${SUBNET}.${n}:2379`);
const MEMBERS = HOST_NUMBERS.map((n) => `n${n}=http://${SUBNET}.${n}:2380`).join();

/** The name of the log has characters that a shell would interpret. */
const LOG_FILE = "/run/hosts/{id}'s $(log)";
const START_ETCD = [
  `etcd --name {id} --data-dir /run/hosts/{id} --initial-cluster ${MEMBERS}`,
  ...['listen-client', 'advertise-client'].map(
    (one) => `--${one}-urls http://${SUBNET}.{index}:2379`,
  ),
  ...['listen-peer', 'initial-advertise-peer'].map(
    (one) => `--${one}-urls http://${SUBNET}.{index}:2380`,
  ),
  `>>${shellQuote(LOG_FILE)} 2>&1`,
].join(' ');
const FIND_ETCD = 'pgrep -f "^etcd --name {id}"';

/** Opens a connection from the first host to the second by IPv6. */
const CONNECT_BY_SECOND_ADDRESS = `for n in 1 2; do on $n ip address add fd78::$n/64 dev ens$n nodad; done
nsenter --net=/run/netns/host2 '${process.execPath}' -e 'net.createServer().listen(81, "fd78::2")' >/dev/null 2>&1 & listener=$!
nsenter --net=/run/netns/host1 bash -c 'until exec 3</dev/tcp/fd78::2/81; do sleep 0.1; done; exec sleep 600' >/dev/null 2>&1 & connection=$!
until on 1 ss -tn state established | grep -q fd78; do sleep 0.1; done`;

async function startStore({ run }: GongShell, command: string): Promise<void> {
  for (const n of HOST_NUMBERS) {
    const script = command.replaceAll('{id}', `n${n}`).replaceAll('{index}', String(n));
    await run(`printf %s ${shellQuote(script)} >/run/hosts/start${n}
ssh host${n} 'setsid -f sh start${n} </dev/null >/dev/null 2>&1'`);
  }
}

function formatFlags(find: string, start: string): string {
  return `--ssh ${HOSTS} --ssh-pid ${shellQuote(find)} --ssh-start ${shellQuote(start)}`;
}

export const ssh: Scenario = {
  name: 'ssh',
  promise:
    'over SSH, etcd behind a default-deny firewall passes every fault and its serializable reads ' +
    'are caught; a kill -9 of Gong or a silent link leaves it healthy and its rules as before',
  needs: ['etcd', 'sshd'],
  startsFirst: true,
  measures: 'limits',
  async run(context) {
    await using hosts = await startSshHosts(context.id);
    const { run } = hosts;
    await startStore(hosts, START_ETCD);
    const etcd: RunningEtcd = {
      run,
      flags: `${formatFlags(FIND_ETCD, START_ETCD)} --ssh-log ${shellQuote(LOG_FILE)}`,
      waitUntilHealthy: (limit) => run(formatHealthScript(URLS, limit)).then(() => URLS),
      readNetworks: () =>
        run('for n in 1 2 3; do on $n iptables -S; on $n tc qdisc | cut -d " " -f 1-6; done'),
    };
    await requireRefusals(etcd, context);
    await requirePassWithFaults(etcd, ALL_FAULTS, context);
    await requireStaleReads(etcd, context);
    for (const kind of context.isShort ? ['kill:all'] : [...ALL_FAULTS, 'kill:all'])
      await requireSelfHealing(etcd, kind, context);
    for (const kind of context.isShort ? ['pause'] : ALL_FAULTS)
      await requireHealAfterSilence(etcd, kind, context);
    await requireExclusiveUse(etcd, context);
    await requireFirewallAfterReload(etcd, context);
    const owners = await run('ps -C etcd -o uid= -o stat= | grep -v Z | cut -c 1-5');
    must(
      owners.split('\n', 3).every((uid) => Number(uid) === ADMIN_UID),
      `etcd runs as ${owners}`,
    );
    if (context.isShort) return;
    await requireDelayOrRefusal(etcd, context);
    await requireUnusualStarts(etcd, context);
  },
};

async function requireRefusals(etcd: RunningEtcd, { log }: ScenarioContext): Promise<void> {
  const before = await etcd.readNetworks();
  const refuse = async (flags: string, exit: number, pattern: RegExp): Promise<void> => {
    const { stderr } = await runGong(etcd, await formatRun({ ...etcd, flags }, ''), exit);
    must(pattern.test(stderr.replaceAll(/\s+/g, ' ')), stderr);
    log(/GONG-E.*/.exec(stderr)?.[0] ?? '');
  };
  await refuse('--ssh guest@host1,host2,guest@host3', 75, /E861 .*n1 .*sudo.*n3 .*sudo/);
  await refuse(`--ssh host1,host2,root@${SUBNET}.1`, 64, /E863 .*shares its network/);
  await refuse(`--ssh ${HOSTS} --ssh-pid 'pgrep -x etcd'`, 64, /E863 .*finds the process ids/);
  const asRoot = formatFlags(FIND_ETCD, START_ETCD).replace('host1', 'root@host1');
  await refuse(`${asRoot} --nemesis kill`, 64, /n1 .*runs as the user 4711, but/);
  await etcd.run(CONNECT_BY_SECOND_ADDRESS);
  await refuse(`--ssh ${HOSTS} --nemesis loss`, 64, /n2 .*connected to fd78::2/);
  await etcd.run(
    'kill $connection $listener; on 1 ip -6 address flush scope global; on 2 ip -6 address flush scope global',
  );
  await etcd.run('on 2 tc qdisc add dev ens2 root handle 1: htb');
  await refuse(
    `--ssh ${HOSTS} --nemesis kill,bandwidth`,
    64,
    /(?=.*--ssh-unit).*n2 \(host2\): ens2 has a queueing/,
  );
  await etcd.run('on 2 tc qdisc delete dev ens2 root handle 1:');
  must((await etcd.readNetworks()) === before, 'a refused run changed the network of a node');
}

/** The hosts get no packet of Gong's SSH connections, so only the missing heartbeats tell. */
async function requireHealAfterSilence(etcd: RunningEtcd, kind: string, context: ScenarioContext) {
  await requireSelfHealing(etcd, kind, context, 'iptables -A OUTPUT -p tcp --dport 22 -j DROP');
  await etcd.run('iptables -F OUTPUT; kill -INT $gong_pid; wait $gong_pid; true');
  const output = await etcd.run('cat background');
  must(/GONG-E86[56]/.test(output), `the run does not report the lost connection:\n${output}`);
}

/** While a run holds the nodes, a second one is refused, and the hosts' firewall still drops a closed port. */
async function requireExclusiveUse(etcd: RunningEtcd, { log }: ScenarioContext): Promise<void> {
  const before = await etcd.readNetworks();
  await startEndlessFault(etcd, 'bandwidth');
  const during = await etcd.readNetworks();
  const args = `run --target etcd --endpoints ${URLS.join()} --ssh ${HOSTS}`;
  must((await runGong(etcd, args, 75)).stderr.includes('GONG-E864'), 'the nodes were not locked');
  must((await etcd.readNetworks()) === during, "the second run changed the first one's rules");
  // A packet that passed the firewall would get a RST, and the connection would be refused at once.
  const connect = `on 1 timeout 1 bash -c 'true </dev/tcp/${SUBNET}.2/81'; echo $?`;
  must((await etcd.run(connect)) === '124\n', "Gong's rules accept what the firewall drops");
  await etcd.run('kill -INT $gong_pid; wait $gong_pid; true');
  must((await etcd.readNetworks()) === before, 'Ctrl-C left rules behind');
  log('a second run is refused, the firewall stays in force, and Ctrl-C heals');
}

/** The heal finds none of Gong's chains, and must then remove nothing. */
async function requireFirewallAfterReload(
  etcd: RunningEtcd,
  { log }: ScenarioContext,
): Promise<void> {
  const before = await etcd.readNetworks();
  await etcd.run('on 2 iptables-save >firewall');
  await startEndlessFault(etcd, 'pause');
  await etcd.run('on 2 iptables-restore <firewall; kill -INT $gong_pid; wait $gong_pid; true');
  must((await etcd.readNetworks()) === before, 'the heal changed a reloaded firewall');
  log('a firewall that is reloaded during a run stays intact');
}

/** A launcher that forks, a parent that stops with its child, and a supervisor. */
async function requireUnusualStarts(etcd: RunningEtcd, { log }: ScenarioContext): Promise<void> {
  const runWith = async (find: string, start: string, specs: string, exit: number) => {
    const options = `--nemesis ${specs} --nemesis-interval 5s --duration 14s --seed 1`;
    return runGong(
      etcd,
      await formatRun({ ...etcd, flags: formatFlags(find, start) }, options),
      exit,
    );
  };
  await etcd.run(`echo 'sleep 1; "$@" &' >/run/hosts/fork`);
  await runWith('pgrep -f "etcd --name {id}"', `exec sh fork ${START_ETCD}`, 'kill:leader', 0);
  await runWith(FIND_ETCD, `sudo -u admin ${START_ETCD}`, 'kill:all', 0);
  await runWith(FIND_ETCD, START_ETCD, 'pause:all,kill:all', 0);
  must(!/^T/m.test(await etcd.run('ps -e -o stat=')), 'a process is still stopped');
  const loop = `until [ -e unsupervised ]; do ${START_ETCD}; done`;
  const { stderr } = await runWith(FIND_ETCD, loop, 'kill:all', 75);
  must(stderr.includes('--ssh-stop'), stderr);
  await etcd.run('touch /run/hosts/unsupervised');
  log('a forking launcher and sudo work, and a supervisor is noticed');
}

export const sshHunt: Scenario = {
  name: 'ssh-hunt',
  promise: 'a hunt over SSH finds the long lease of a primary/backup store, and its replay fails',
  nightlyOnly: 'it depends on a random search',
  needs: ['python', 'sshd'],
  async run({ id, log }) {
    await using hosts = await startSshHosts(id);
    await hosts.run(`cp '${STORES_DIR}'/*.py /run/hosts`);
    for (const n of HOST_NUMBERS) {
      const peers = HOST_NUMBERS.filter((other) => other !== n).map((other) => ({
        id: `n${other}`,
        host: `${SUBNET}.${other}`,
        port: 2380,
      }));
      const own = { node: `n${n}`, host: `${SUBNET}.${n}`, clientPort: 2379, peerPort: 2380 };
      const request = JSON.stringify({ ...own, peers, dataDir: `n${n}`, settings: { lease: '2' } });
      await hosts.run(`echo '${request}' >/run/hosts/n${n}.json; ssh host${n} mkdir n${n}`);
    }
    const start = 'echo $$ >{id}.pid; exec python3 -B lease_store.py "$(cat {id}.json)"';
    await startStore(hosts, start);
    const cluster = `--endpoints ${URLS.join()} ${formatFlags('cat {id}.pid', start)}`;
    const search = `--nemesis partition,kill,pause --budget 5m --shrink-budget 1m --json`;
    const hunt = `hunt --target '${STORES_DIR}/lease-store.ts' ${cluster} ${search}`;
    const { findings }: HuntResult = JSON.parse((await runGong(hosts, hunt, 1)).stdout);
    const [found] = findings;
    must(found !== undefined, 'the hunt has no finding');
    log(`${found.name} after ${(found.foundNs / 1e9).toFixed(0)} s, with ${found.faults} faults`);
    const repeats = found.reproduction?.passesToConfirm ?? 10;
    await runGong(hosts, `run --schedule '${found.replayFile}' --until-failure ${repeats}`, 1);
    log('the replay fails');
  },
};
