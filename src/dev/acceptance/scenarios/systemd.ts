import { shellQuote } from '../../../lib/text.ts';
import { requireEchoedExit } from '../inconclusive.ts';
import { waitUntil } from '../processes.ts';
import {
  formatHealthScript,
  formatRun,
  runGong,
  type RunningEtcd,
  startEndlessFault,
} from '../running-clusters/checks.ts';
import { openGongShell } from '../running-clusters/gong-shell.ts';
import {
  formatWrite,
  startSystemdHost,
  type SystemdHost,
} from '../running-clusters/systemd-host.ts';
import { must, type Scenario } from '../scenario.ts';

const STORE = String.raw`kv@eu\x2dwest.service`;
const QUOTED_STORE = shellQuote(STORE);
const IDLE = '[Service]\nExecStart=/bin/sleep 100000';
const needing = (relation: string, unit: string): string => `${relation}=${unit}\nAfter=${unit}`;
const recording = (name: string): string => `ExecStart=/bin/sh -c 'echo ${name} >>/tmp/starts'`;

/** The worker has another session and another parent, so only its control group identifies it. */
const STORE_SCRIPT = `! rm /tmp/crash-once 2>/dev/null || exit 7
(setsid sh -c 'echo $$ >/tmp/worker; exec sleep 100000' &)
exec etcd --data-dir /var/lib/kv --heartbeat-interval 20 --election-timeout 100 \\
  --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://127.0.0.1:2379`;

const UNITS = {
  'kv@.service': `${needing('Requires', 'prepare.service')}
Wants=disabled.service
PropagatesStopTo=propagated.service
[Service]
Type=notify
User=store
StateDirectory=kv
ExecStart=/bin/sh /etc/store.sh
KillMode=process
Restart=always
RestartSec=0`,
  'kv@.socket': '[Socket]\nListenStream=2401',
  'prepare.service': `[Service]\nType=oneshot\n${recording('prepare')}`,
  'disabled.service': `[Service]\nRemainAfterExit=yes\n${recording('disabled')}`,
  'required.service': `${needing('Requires', STORE)}
StartLimitIntervalSec=1h
StartLimitBurst=2
${IDLE}
Restart=always`,
  'bound.service': `${needing('BindsTo', STORE)}
ConditionPathExists=!/tmp/broken
${IDLE}`,
  'scratch.service': `StopWhenUnneeded=yes\n${IDLE}`,
  // Its name sorts before that of the unit to which it is bound.
  'audit@.service': `${needing('BindsTo', 'bound.service')}\n${IDLE}`,
  'part.service': `PartOf=${STORE}\n${needing('Wants', 'scratch.service')}\n${IDLE}\nRestart=on-failure`,
  'requisite.service': `${needing('Requisite', STORE)}\n${IDLE}\nRestart=always`,
  'propagated.service': IDLE,
  'schema.service': `${needing('BindsTo', STORE)}
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/bin/true`,
  'unused.service': `${needing('Requires', STORE)}\n[Service]\nRemainAfterExit=yes\n${recording('unused')}`,
  'proxy.socket': '[Socket]\nListenStream=2400',
  'proxy.service': `${needing('Requires', STORE)}
[Service]
ExecStart=/usr/lib/systemd/systemd-socket-proxyd 127.0.0.1:2379`,
  // It declares no dependency, and fails when the store closes its connection.
  'client.service': `[Service]\nExecStart=/bin/sh -c 'nc.openbsd -d 127.0.0.1 2379; exit 1'`,
  'keeper.service': `Upholds=${STORE}\n${IDLE}`,
};

const NEIGHBOURS = String.raw`required bound audit@a\x2fb part requisite propagated schema client`;
const SOCKETS = String.raw`proxy.socket 'kv@eu\x2dwest.socket'`;
const KILL = '--nemesis kill:one --nemesis-interval 2s --fault-duration 1s --seed 1';

interface SystemdLab {
  readonly host: SystemdHost;
  readonly etcd: RunningEtcd;
  /** Throws unless exactly the units of the beginning are active. */
  readonly requireUnits: () => Promise<void>;
  /** Returns the standard error of a short run, in one line. */
  readonly run: (options: string, exit: number, flags?: string) => Promise<string>;
  /** Starts whatever a check has stopped on purpose. */
  readonly repair: () => Promise<void>;
  readonly log: (line: string) => void;
}

export const systemd: Scenario = {
  name: 'systemd',
  promise:
    'a kill of a systemd unit leaves the same units active as before, also after a kill -9 of ' +
    'Gong; faults reach its whole control group, and its crash exits with 6',
  needs: ['systemd'],
  async run({ id, isShort, log }) {
    await using shell = await openGongShell(id);
    await using host = await startSystemdHost(shell, UNITS);
    const urls = [`http://${host.address}:2379`];
    const etcd: RunningEtcd = {
      run: shell.run,
      flags: `--ssh host --ssh-unit ${shellQuote(STORE.replace('.service', ''))}`,
      waitUntilHealthy: (limit) => shell.run(formatHealthScript(urls, limit)).then(() => urls),
      readNetworks: () => host.run('xtables-nft-multi iptables -S'),
    };
    const listUnits = (): Promise<string> =>
      host.run("systemctl list-units --state=active --plain --no-legend | cut -d ' ' -f 1");
    const repair = async (): Promise<void> => {
      await host.run(`systemctl reset-failed; systemctl start ${SOCKETS} ${QUOTED_STORE} &&
systemctl start ${NEIGHBOURS.split(' ').map(shellQuote).join(' ')} && systemctl stop disabled && rm -f /tmp/starts`);
      await etcd.waitUntilHealthy(60);
    };
    await host.run(formatWrite('/etc/store.sh', STORE_SCRIPT));
    await repair();
    const before = await listUnits();
    const lab: SystemdLab = {
      host,
      etcd,
      log,
      repair,
      async requireUnits() {
        const now = await listUnits();
        must(now === before, `the active units were\n${before}and are\n${now}`);
      },
      async run(options, exit, flags = etcd.flags) {
        const args = await formatRun({ ...etcd, flags }, options);
        return (await runGong(etcd, args, exit)).stderr.replaceAll(/\s+/g, ' ');
      },
    };
    await requireUnitsAfterKills(lab, isShort ? 5 : 20);
    await requireHealByWatchdog(lab);
    await requireExitStatus(lab, 'kill -ABRT $pid', 6, /exited unexpectedly .*: (SIGABRT|exit 2)/);
    await requireReportOfStoppedUnit(lab);
    if (isShort) return;
    await requireWorkerInPause(lab);
    await requireExitStatus(lab, 'kill -KILL $pid', 6, /exited unexpectedly .*: SIGKILL/);
    await requireExitStatus(lab, `systemctl restart ${QUOTED_STORE}`, 75, /exit status unknown/);
    await requireCrashAtRestart(lab);
    await requireUnitsAfterScript(lab);
    await requireUnitsWithOwnCommands(lab);
    await requireRefusals(lab);
  },
};

function readWorkerState(host: SystemdHost, pid: string): Promise<string> {
  return host.run(
    `sed -n 's/^State:.\\(.\\).*/\\1/p' /proc/${pid}/status 2>/dev/null | tr -d '\\n'`,
  );
}

const readWorkerPid = async (host: SystemdHost): Promise<string> =>
  (await host.run('cat /tmp/worker')).trim();

async function requireUnitsAfterKills(lab: SystemdLab, seconds: number): Promise<void> {
  const { host, run, requireUnits, log } = lab;
  await run(`${KILL} --duration ${seconds}s`, 0);
  await requireUnits();
  const started = await host.run('sort -u /tmp/starts');
  must(started.includes('prepare') && !started.includes('unused'), `these units ran: ${started}`);
  log('after kills, the same units are active as before');
}

async function requireHealByWatchdog({ host, etcd, requireUnits, log }: SystemdLab): Promise<void> {
  const [worker, network] = [await readWorkerPid(host), await etcd.readNetworks()];
  await startEndlessFault(etcd, 'kill:one');
  await waitUntil('the end of the kill', 120_000, async () => {
    const output = await host.run(`systemctl is-active ${QUOTED_STORE} ${SOCKETS} required; true`);
    return !/^active$/m.test(output);
  });
  const connect = 'for port in 2400 2401; do nc.openbsd -z 127.0.0.1 $port; done';
  const states = await host.run(`${connect}; systemctl is-active ${QUOTED_STORE}; true`);
  must(/^(inactive|failed)$/m.test(states), `during the kill, the store is ${states}`);
  must((await readWorkerState(host, worker)) === '', 'a worker of the store survived the kill');
  await host.run('rm -f /tmp/starts');
  await etcd.run('kill -9 $gong_pid');
  await waitUntil('the watchdog to end', 120_000, async () => {
    return !(await host.run('ls /tmp')).includes('gong-shell');
  });
  await requireUnits();
  const started = await host.run('cat /tmp/starts');
  must(started === 'prepare\n', `the heal ran these inactive units: ${started}`);
  must((await etcd.readNetworks()) === network, 'the watchdog left rules behind');
  log('after a kill -9 of Gong, the watchdog starts the same units, and no others');
}

async function requireWorkerInPause({ host, etcd, requireUnits, log }: SystemdLab): Promise<void> {
  const worker = await readWorkerPid(host);
  await startEndlessFault(etcd, 'pause:one');
  await waitUntil(
    'the worker to stop',
    60_000,
    async () => (await readWorkerState(host, worker)) === 'T',
  );
  await etcd.run('kill -INT $gong_pid; wait $gong_pid; true');
  must((await readWorkerState(host, worker)) === 'S', 'a worker of the store stays stopped');
  await requireUnits();
  log('a pause stops a worker that has left the process tree');
}

/** @param command - ends the main process, `$pid`, once the clients run */
async function requireExitStatus(lab: SystemdLab, command: string, exit: number, how: RegExp) {
  const { host, etcd, repair, log } = lab;
  const duration = exit === 6 ? '5m --stop-on-violation' : '15s';
  const args = await formatRun(etcd, `--nemesis none --duration ${duration}`);
  await etcd.run(`rm results/latest; gong ${args} >background 2>&1 & gong_pid=$!
until grep -qs 'stage run' results/latest/run.log; do
  kill -0 $gong_pid || break; sleep 0.05
done`);
  await host.run(`pid=$(systemctl show --value -p MainPID ${QUOTED_STORE}); ${command}`);
  const output = await etcd.run('wait $gong_pid; echo "exit $?"; cat background');
  requireEchoedExit(output, exit);
  must(how.test(output), `${command}: ${output}`);
  await repair();
  log(`${command}: exit ${exit}`);
}

/** A second start would succeed, and must not hide the crash. */
async function requireCrashAtRestart({ host, run, repair, log }: SystemdLab): Promise<void> {
  await host.run('touch /tmp/crash-once; chown store /tmp/crash-once');
  const stderr = await run(`${KILL} --duration 5s`, 6);
  must(/exited unexpectedly .*: exit 7/.test(stderr), stderr);
  await repair();
  log('a store that crashes at its restart fails the run');
}

async function requireReportOfStoppedUnit({ host, run, repair, log }: SystemdLab): Promise<void> {
  await host.run('touch /tmp/broken');
  const stderr = await run(`${KILL} --duration 5s`, 75);
  must(/GONG-E867 .*n1 \(host\).* bound.service is inactive/.test(stderr), stderr);
  await host.run('rm /tmp/broken');
  await repair();
  log('a unit that does not start again fails the run');
}

async function requireUnitsAfterScript({
  etcd,
  run,
  requireUnits,
  log,
}: SystemdLab): Promise<void> {
  const script = `#!/bin/sh
case $1 in
  start) ssh host ${shellQuote(`sudo systemctl stop ${QUOTED_STORE}`)} ;;
  heal) ssh host ${shellQuote(`sudo systemctl start --job-mode=ignore-requirements ${QUOTED_STORE}`)} ;;
esac`;
  await etcd.run(`${formatWrite('stop.sh', script)}; chmod +x stop.sh`);
  await run(`${KILL.replace('kill:one', 'exec:./stop.sh')} --duration 5s`, 0);
  await requireUnits();
  log('the units also return after a fault script has stopped the store');
}

/** The user's stop command follows the signal, so it must outrun `Restart=`. */
async function requireUnitsWithOwnCommands(lab: SystemdLab): Promise<void> {
  const { host, run, requireUnits, log } = lab;
  await host.run('echo RestartSec=1min >>/etc/systemd/system/kv@.service; systemctl daemon-reload');
  const stop = shellQuote(`sudo systemctl stop ${SOCKETS} ${QUOTED_STORE}`);
  const start = shellQuote(
    `sudo systemctl start --job-mode=ignore-requirements ${SOCKETS} ${QUOTED_STORE}`,
  );
  const flags = `--ssh host --ssh-pid 'pgrep -x etcd' --ssh-stop ${stop} --ssh-start ${start}`;
  await run(`${KILL} --duration 5s`, 0, flags);
  // When systemd schedules a restart, it starts the units that the store wants.
  await host.run('systemctl stop disabled');
  await requireUnits();
  log('the units also return if --ssh-stop and --ssh-start call systemctl');
}

async function requireRefusals({ host, run, requireUnits, log }: SystemdLab): Promise<void> {
  const refuse = async (pattern: RegExp, flags?: string): Promise<void> => {
    const stderr = await run(`${KILL} --duration 5s`, 64, flags);
    must(pattern.test(stderr), stderr);
  };
  await host.run('systemctl start --job-mode=ignore-requirements keeper');
  await refuse(/E024 .*keeper.service upholds/);
  await host.run(`systemctl stop keeper
systemd-run --unit once -p DefaultDependencies=no -p BindsTo=bound.service sleep 100000; systemctl stop disabled`);
  await refuse(/E024 .*once.service.* transient/);
  await host.run('systemctl stop once');
  await refuse(/E024 .*listens on a socket/, '--ssh host --ssh-unit part');
  await refuse(/E024 .*ssh.service.* shell/, '--ssh host --ssh-unit ssh');
  await requireUnits();
  log('a kill is refused if the store would not stay down, or a unit could not return');
  await host.run(`echo WatchdogSec=150 >>/etc/systemd/system/kv@.service; systemctl daemon-reload
systemctl restart ${QUOTED_STORE}`);
  const pause = '--nemesis pause:one --nemesis-interval 90s --fault-duration 80s --duration 200s';
  const stderr = await run(pause, 64);
  must(/E024 .*WatchdogSec=2min 30s/.test(stderr), stderr);
  log('a pause is refused if it could trigger the watchdog of the unit');
}
