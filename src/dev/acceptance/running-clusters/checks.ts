/** The checks that every way to a running cluster must pass. */
import { requireInjectedFaults } from '../own-stores.ts';
import { requireEchoedExit, requireExit } from '../inconclusive.ts';
import { must, type ScenarioContext } from '../scenario.ts';

/** A three-member etcd that Gong has not started. */
export interface RunningEtcd {
  /** Runs a script in one persistent shell, in which `gong … &` sets `$!` to Gong's own pid. */
  readonly run: (script: string) => Promise<string>;
  /** The options that reach the nodes, quoted for the shell. */
  readonly flags: string;
  /** Returns the current endpoints once every member serves linearizable reads, or throws. */
  readonly waitUntilHealthy: (limitSeconds: number) => Promise<readonly string[]>;
  /** Returns the firewall rules and the queueing disciplines of all nodes. */
  readonly readNetworks: () => Promise<string>;
}

export interface GongOutput {
  readonly stdout: string;
  readonly stderr: string;
}

const HEAL_SECONDS_MAX = 30;
const START_SECONDS_MAX = 120;

export const NETWORK_FAULTS: readonly string[] = [
  'partition',
  'flap',
  'loss',
  'reset',
  'bandwidth',
];
export const ALL_FAULTS: readonly string[] = [...NETWORK_FAULTS, 'pause', 'kill'];

/** On a busy machine, the traffic may stay below a random limit. Any traffic exceeds this one. */
const NARROW_LINKS_SCHEDULE = {
  schema: 1,
  faults: [
    {
      kind: 'bandwidth',
      shape: 'one',
      at: '1.5s',
      duration: '1.5s',
      nodes: ['n1'],
      value: { groups: [['n1'], ['n2', 'n3']], bytesPerSecond: 1024 },
    },
  ],
};

/** Runs `gong` in the shell, and throws unless it exits with this code. */
export async function runGong(
  { run }: Pick<RunningEtcd, 'run'>,
  args: string,
  exit: number,
): Promise<GongOutput> {
  const code = Number(await run(`gong ${args} >stdout 2>stderr; echo $?`));
  const [stdout, stderr] = [await run('cat stdout'), await run('cat stderr')];
  const gates = /"gateFailures":.{0,2000}/s.exec(stdout)?.[0] ?? stdout.slice(0, 5_000);
  requireExit(code, exit, `gong ${args}: expected exit ${exit}, got ${code}\n${stderr}\n${gates}`);
  return { stdout, stderr };
}

export async function formatRun(etcd: RunningEtcd, options: string): Promise<string> {
  const endpoints = (await etcd.waitUntilHealthy(START_SECONDS_MAX)).join();
  return `run --target etcd --endpoints ${endpoints} ${etcd.flags} --rate 100/s --no-html ${options}`;
}

/** Linearizable reads pass, the logs are collected, and the networks end as they began. */
export async function requirePassWithFaults(
  etcd: RunningEtcd,
  specs: readonly string[],
  { log }: ScenarioContext,
): Promise<void> {
  const before = await etcd.readNetworks();
  const requirePass = async (plan: string, expected: string): Promise<void> => {
    const { stdout } = await runGong(etcd, await formatRun(etcd, `${plan} --seed 1 --json`), 0);
    log(`linearizable: ${requireInjectedFaults(stdout, expected)}`);
  };
  if (specs.includes('bandwidth')) {
    await etcd.run(`echo '${JSON.stringify(NARROW_LINKS_SCHEDULE)}' >narrow.json`);
    await requirePass('--schedule narrow.json --duration 5s', 'bandwidth');
  }
  const drawn = specs.filter((spec) => spec !== 'bandwidth');
  const times = `--nemesis-interval 5s --duration ${5 * drawn.length + 4}s`;
  await requirePass(`--nemesis ${drawn.join()} ${times}`, drawn.join());
  must((await etcd.readNetworks()) === before, 'the run changed the network of a node');
  const logs = await etcd.run('cat results/latest/logs/n*.log');
  must(/became leader at term/.test(logs), 'the logs of the nodes lack an election');
}

/** Where the kernel lacks netem, `slow` is refused. */
export async function requireDelayOrRefusal(
  etcd: RunningEtcd,
  context: ScenarioContext,
): Promise<void> {
  const before = await etcd.readNetworks();
  const plan = '--nemesis slow --nemesis-interval 5s --duration 9s';
  const output = await etcd.run(`gong ${await formatRun(etcd, plan)} 2>&1; echo "exit $?"`);
  const isRefused = /sch_netem[^]*exit 64\n$/.test(output);
  if (!isRefused) requireEchoedExit(output, 0);
  must((await etcd.readNetworks()) === before, 'the run changed the network of a node');
  context.log(isRefused ? 'slow: refused, because this kernel lacks netem' : 'slow: passed');
}

export async function requireStaleReads(
  etcd: RunningEtcd,
  { log }: ScenarioContext,
): Promise<void> {
  const options =
    '--read-mode serializable --nemesis partition:leader-minority --nemesis-interval 5s';
  const run = await formatRun(
    etcd,
    `${options} --duration 90s --stop-on-violation --seed 1 --json`,
  );
  log(
    `serializable: ${JSON.parse((await runGong(etcd, run, 1)).stdout).verdict.failures[0].sentence}`,
  );
}

/** Starts a run in the background, and returns when a fault that would last for minutes is active. */
export async function startEndlessFault(etcd: RunningEtcd, kind: string): Promise<void> {
  const plan = `--nemesis ${kind} --nemesis-interval 2s --fault-duration 5m --duration 10m --verbose`;
  await etcd.run(`true >background; gong ${await formatRun(etcd, plan)} >background 2>&1 & gong_pid=$!
(for _ in $(seq ${5 * START_SECONDS_MAX}); do
  [ "$(grep -c ' fault ${kind.split(':')[0]}:' background)" -lt 2 ] || exit 0
  ! grep -q GONG-E background || break
  sleep 0.2
done; tail -n 4 background; exit 1)`);
}

/**
 * Ends Gong's control of the nodes during a fault, and requires that they heal.
 *
 * @param script - by default, it kills Gong
 */
export async function requireSelfHealing(
  etcd: RunningEtcd,
  kind: string,
  { limit }: ScenarioContext,
  script = 'kill -9 $gong_pid',
): Promise<void> {
  const before = await etcd.readNetworks();
  await startEndlessFault(etcd, kind);
  const began = performance.now();
  await etcd.run(script);
  const seconds = (): number => (performance.now() - began) / 1000;
  await etcd.waitUntilHealthy(START_SECONDS_MAX);
  while ((await etcd.readNetworks()) !== before)
    must(seconds() < START_SECONDS_MAX, `${kind}: the network of a node is not as before`);
  limit(`${kind}, then ${script}: seconds until the nodes are healthy and as before`, seconds(), {
    max: HEAL_SECONDS_MAX,
  });
}

/** Returns a script that waits until the members at these URLs are healthy. */
export function formatHealthScript(urls: readonly string[], limitSeconds: number): string {
  const check = `const urls = ${JSON.stringify(urls)}, signal = AbortSignal.timeout(${limitSeconds}e3);
for (const url of urls) for (;; await new Promise((go) => setTimeout(go, 200))) {
  const text = await fetch(url + "/health", { signal: AbortSignal.timeout(2000) }).then((one) => one.text(), String);
  if (text.includes("\\"health\\":\\"true\\"")) break;
  if (signal.aborted) { console.log(url, text); process.exit(1); }
}`;
  return `'${process.execPath}' --input-type=module --eval '${check}'`;
}
