/**
 * What an option changes:
 *
 * - `store`: the store under test. A replay with another value can confirm a fix.
 * - `setup`: how the store is deployed and used. Compared runs may differ in it.
 * - `load`, `faults`: what the store must handle. Compared runs must not differ in it.
 * - `checks`: what counts as a failure.
 * - `limits`: when Gong stops, without turning a failure into a pass.
 * - `invocation`: only the command, such as its output.
 */
export type OptionEffect =
  | 'store'
  | 'setup'
  | 'load'
  | 'faults'
  | 'checks'
  | 'limits'
  | 'invocation';

/** The commands and files that take options of a run, and the kinds of option that each lacks. */
export const EXCLUDED_EFFECTS = {
  run: [],
  hunt: [],
  /** `gong compare` and `gong sweep`. */
  series: [],
  stale: [],
  bench: ['load', 'faults', 'checks', 'limits'],
  /** The property `options` in `gong.config.ts`. */
  suite: ['invocation'],
  /** A replay file, which lists its faults. */
  replay: ['faults', 'invocation'],
} as const;

export type OptionScope = keyof typeof EXCLUDED_EFFECTS;

export interface OptionSpec {
  /** The placeholder in the help. An option without one is a boolean. */
  readonly value?: string;
  /**
   * A value is text. A suite may write a `number` without quotes. A `list` has an element for each
   * use of the flag, and each use adds to comma-separated `names`. Several uses make a list of
   * `files`, which is replaced as a whole.
   */
  readonly type?: 'number' | 'list' | 'names' | 'files';
  readonly default?: string;
  readonly affects: OptionEffect;
  /** The scopes that lack the option, besides those that exclude its effect. */
  readonly notIn?: readonly OptionScope[];
  /** Marks an option about starting nodes, which a replay against a running cluster drops. */
  readonly startsNodes?: true;
  /** The flag `--name` exists if it has `help`, and `--no-name` if it has `negatedHelp`. */
  readonly help?: string;
  readonly negatedHelp?: string;
}

/**
 * The options of a run, as `OptionSpec`s. Their types are derived from this table, so with
 * `isolatedDeclarations` it may contain only literals. Sweep ids depend on the order: add an option
 * anywhere, but move none. No option may take a secret, because run directories record them all.
 */
export const RUN_OPTIONS = {
  target: {
    value: '<name>',
    default: 'raft',
    affects: 'store',
    notIn: ['suite'],
    help: 'system under test: a name from gong target ls, one version such as postgres@18, or a target file such as ./my-target.ts',
  },
  client: {
    value: '<command>',
    affects: 'store',
    help: 'client driver: a program in any language that performs the operations',
  },
  start: {
    value: '<command>',
    affects: 'store',
    startsNodes: true,
    help: 'shell command that starts a node, with placeholders such as {port}, {data} and {peers}',
  },
  bin: {
    value: '<command>',
    affects: 'store',
    help: "test a program that speaks Maelstrom's protocol; Maelstrom's flags work as aliases",
  },
  latency: {
    value: '<ms>',
    type: 'number',
    affects: 'setup',
    help: 'with --bin: mean latency of the messages between nodes (default: 0)',
  },
  latencyDist: {
    value: '<name>',
    affects: 'setup',
    help: 'with --bin: constant, uniform or exponential latency (default: constant)',
  },
  topology: {
    value: '<name>',
    affects: 'setup',
    notIn: ['bench', 'stale'],
    help: 'with --workload broadcast: the topology that Gong sends to the nodes: grid, line, total, tree2, tree3 or tree4 (default: grid)',
  },
  logStderr: {
    affects: 'invocation',
    notIn: ['hunt', 'bench'],
    help: "with --bin: print the nodes' standard error",
  },
  defect: {
    value: '<name>',
    affects: 'store',
    notIn: ['series', 'stale', 'suite', 'replay'],
    help: 'plant a known bug and add the flags that expose it; flags that you pass take precedence',
  },
  cluster: {
    value: '<kind>',
    default: 'local',
    affects: 'setup',
    startsNodes: true,
    help: 'where to start the nodes: local, netns or docker',
  },
  endpoints: {
    value: '<urls>',
    affects: 'store',
    help: 'test a running cluster instead of starting one: comma-separated node URLs, or env:NAME for a URL with a login in that variable',
  },
  kubeconfig: {
    value: '<file>',
    affects: 'store',
    help: 'with --pods: the cluster of the pods; otherwise, with --target kubernetes: test the running cluster of this kubeconfig file',
  },
  ssh: {
    value: '<hosts>',
    affects: 'store',
    notIn: ['series', 'bench'],
    help: 'with --endpoints: inject faults over SSH; one host for each endpoint',
  },
  sshUnit: {
    value: '<unit>',
    affects: 'store',
    notIn: ['series', 'bench'],
    help: "with --ssh: the store's systemd unit, for kills, pauses and logs; {id} and {index} stand for the node",
  },
  sshPid: {
    value: '<command>',
    affects: 'store',
    notIn: ['series', 'bench'],
    help: "with --ssh: instead of a unit, a shell command that prints the store's process id",
  },
  sshStart: {
    value: '<command>',
    affects: 'store',
    notIn: ['series', 'bench'],
    help: 'with --ssh-pid: a shell command that starts the store after a kill',
  },
  sshStop: {
    value: '<command>',
    affects: 'store',
    notIn: ['series', 'bench'],
    help: 'with --ssh-start: a shell command that keeps a supervisor from restarting the killed store',
  },
  sshLog: {
    value: '<file>',
    affects: 'store',
    notIn: ['series', 'bench'],
    help: "with --ssh: the store's log file on the hosts",
  },
  pods: {
    value: '<names>',
    affects: 'store',
    notIn: ['series', 'bench'],
    help: 'with --endpoints: inject faults through ephemeral containers; one POD or POD/CONTAINER for each endpoint',
  },
  context: {
    value: '<name>',
    affects: 'store',
    notIn: ['series', 'bench'],
    help: 'with --pods: the context of kubectl',
  },
  namespace: {
    value: '<name>',
    affects: 'store',
    notIn: ['series', 'bench'],
    help: 'with --pods: the namespace of the pods',
  },
  toolsImage: {
    value: '<image>',
    affects: 'store',
    notIn: ['series', 'bench'],
    help: 'with --pods: an image with sh, iptables and iproute2 (default: gong/tools, which is never pulled)',
  },
  containers: {
    value: '<names>',
    affects: 'store',
    notIn: ['series', 'bench'],
    help: 'with --endpoints: inject faults through sidecars; one Docker container for each endpoint',
  },
  peerAddresses: {
    value: '<addresses>',
    affects: 'store',
    notIn: ['series', 'bench'],
    help: "with --ssh, --pods or --containers: the IPv4 address at which each node's peers reach it (default: detected)",
  },
  allowDataLoss: {
    affects: 'store',
    help: 'with --endpoints: accept that a kill or an eviction destroys existing data of the cluster',
  },
  requestLimit: {
    value: '<n,size>',
    type: 'number',
    affects: 'store',
    help: 'with --endpoints of an S3 store: the most requests and bytes of the whole command, or none (default: 100000,1GiB)',
  },
  compose: {
    value: '<file>',
    type: 'files',
    affects: 'store',
    startsNodes: true,
    help: 'start a private copy of the stack in this Compose file; repeatable, to merge files as Compose does',
  },
  services: {
    value: '<names>',
    affects: 'store',
    startsNodes: true,
    help: 'with --compose: the comma-separated services that are the nodes (default: all but one-time jobs, if they have one image)',
  },
  ports: {
    value: '<client,peer>',
    type: 'number',
    affects: 'store',
    startsNodes: true,
    help: "with --compose: the nodes' client port and optionally their peer port, inside the containers (default: the target's standard port, or each service's first port)",
  },
  dataDir: {
    value: '<path>',
    affects: 'setup',
    startsNodes: true,
    help: "with --compose: the nodes' data directory, which gets the disk faults (default: inferred from the mounts and the image); with --pods or --containers: the directory that must survive a kill",
  },
  egress: {
    value: '<subnets>',
    affects: 'setup',
    startsNodes: true,
    help: 'with --compose: comma-separated IPv4 addresses or subnets outside the stack that its services may reach, or none (default: public web servers)',
  },
  nodes: {
    value: '<n>',
    type: 'number',
    affects: 'setup',
    startsNodes: true,
    help: 'number of nodes (default: 5 unless the target has its own default; required to start the nodes of a target file); with --bin, also a list of names',
  },
  rtt: {
    value: '<time|file>',
    affects: 'setup',
    startsNodes: true,
    help: 'round-trip time between the nodes of a local cluster, such as 40ms, or a .json file with regions and the times between them',
  },
  workload: {
    value: '<name>',
    affects: 'load',
    notIn: ['suite'],
    help: 'workload to run, from gong workloads, or a workload file such as ./seats.ts; gong run also takes a list such as register,txn,set (default: register, or another workload that the target supports)',
  },
  duration: {
    value: '<time>',
    default: '30s',
    affects: 'load',
    notIn: ['hunt'],
    help: 'how long the workload runs',
  },
  concurrency: {
    value: '<n>',
    type: 'number',
    default: '10',
    affects: 'load',
    help: 'number of clients, or 2n for two per node; with --rate, the maximum number of operations in flight',
  },
  rate: {
    value: '<n/s>',
    affects: 'load',
    help: 'start operations at a fixed rate, such as 500/s (open loop); latency is measured from the scheduled start',
  },
  operationTimeout: {
    value: '<time>',
    default: '1.5s',
    affects: 'load',
    help: 'how long a client waits for a response; with --bin, as long as in Maelstrom',
  },
  keyOps: {
    value: '<n>',
    type: 'number',
    default: '200',
    affects: 'load',
    help: 'number of operations on a key before a new key replaces it',
  },
  values: {
    value: '<n>',
    type: 'number',
    affects: 'load',
    notIn: ['stale'],
    help: 'write values from 0 to n-1 instead of unique values',
  },
  absentKeys: {
    affects: 'load',
    notIn: ['stale'],
    help: 'let the workload register also create, compare and delete absent keys (default, except in comparisons and sweeps)',
    negatedHelp: 'omit these requests',
  },
  nemesis: {
    value: '<kinds>',
    default: 'none',
    affects: 'faults',
    notIn: ['suite'],
    help: 'comma-separated faults from gong nemeses, such as partition,kill or partition:leader-minority, or fault files such as ./step-down.ts',
  },
  nemesisInterval: {
    value: '<time>',
    default: '5s',
    affects: 'faults',
    notIn: ['hunt'],
    help: 'time from one fault to the next',
  },
  faultsAtOnce: {
    value: '<n>',
    type: 'number',
    affects: 'faults',
    help: 'let up to this many faults overlap; each of n sequences has one fault per interval (default: 1)',
  },
  faultDuration: {
    value: '<range>',
    affects: 'faults',
    help: 'duration of each fault, such as 2..8s (default: a share of the interval)',
  },
  hookTimeout: {
    value: '<time>',
    default: '30s',
    affects: 'setup',
    notIn: ['bench'],
    help: 'timeout for each call of a custom fault (--nemesis ./FILE.ts or exec:FILE)',
  },
  schedule: {
    value: '<file>',
    affects: 'faults',
    notIn: ['hunt'],
    help: 'replay the faults of a run directory or a schedule file, or a replay file of gong hunt',
  },
  from: {
    value: '<version>',
    affects: 'setup',
    notIn: ['hunt', 'bench'],
    help: 'version that the nodes start with, for --nemesis rolling:upgrade or rolling:downgrade',
  },
  to: {
    value: '<version>',
    affects: 'setup',
    notIn: ['hunt', 'bench'],
    help: 'version that --nemesis rolling:upgrade or rolling:downgrade moves the nodes to',
  },
  threshold: {
    value: '<condition>',
    type: 'list',
    affects: 'checks',
    notIn: ['hunt'],
    help: "exit with 3 unless the condition holds, such as 'p99(read) < 50ms', 'unavailable < 3s', 'ok(write) > 99%', 'staleness(max) < 200ms', 'visibility(p99) < 1s', 'versions(max) < 2', 'convergence(max) < 1s', 'messages < 30'; repeatable",
  },
  spares: {
    value: '<n>',
    type: 'number',
    affects: 'setup',
    notIn: ['bench'],
    startsNodes: true,
    help: 'number of extra nodes for faults that change the members (default: 2 with such faults, otherwise 0)',
  },
  readMode: {
    value: '<mode>',
    affects: 'setup',
    help: "read mode of the target, such as linearizable, lease or stale (default: the target's first mode; in gong stale with --endpoints, that of the store's own client)",
  },
  sessions: {
    affects: 'setup',
    notIn: ['bench'],
    help: 'resend unanswered writes within client sessions, with any workload',
  },
  isolation: {
    value: '<level>',
    affects: 'setup',
    help: 'transaction isolation level: one that the target offers, or one below its guaranteed level',
  },
  allow: {
    value: '<anomalies>',
    type: 'names',
    affects: 'checks',
    help: 'comma-separated transaction anomalies to tolerate, such as G2-item; they are still reported',
  },
  readFrom: {
    value: '<whom>',
    default: 'any',
    affects: 'setup',
    notIn: ['bench'],
    help: 'nodes that clients send reads to: any, leader or follower',
  },
  primary: {
    value: '<node>',
    affects: 'setup',
    help: 'the node of --endpoints, such as n1, that accepts the writes if the login cannot see which servers replicate',
  },
  replicasBehind: {
    value: '<nodes>',
    type: 'names',
    affects: 'setup',
    help: 'comma-separated nodes, such as n1, whose endpoints are proxies that send reads to replicas; their reads may be stale',
  },
  set: {
    value: '<name=value>',
    type: 'list',
    affects: 'store',
    notIn: ['suite'],
    help: 'change a target setting, or a workload setting as workload.NAME=VALUE; repeatable',
  },
  basePort: {
    value: '<port>',
    type: 'number',
    affects: 'store',
    notIn: ['hunt'],
    startsNodes: true,
    help: 'assign node ports from this one up, instead of free ports',
  },
  seed: {
    value: '<seed>',
    type: 'number',
    affects: 'setup',
    notIn: ['suite'],
    help: 'seed for the fault plan and the generated operations',
  },
  budget: {
    value: '<time,size>',
    default: '60s,2GiB',
    affects: 'limits',
    notIn: ['hunt'],
    help: 'time and memory limits of the checker',
  },
  expect: {
    value: '<file>',
    affects: 'checks',
    notIn: ['stale'],
    help: 'JSON file of known violations that do not fail the run',
  },
  allowDocumented: {
    affects: 'checks',
    notIn: ['hunt', 'series', 'stale', 'suite'],
    help: 'do not fail for anomalies that the target documents; such a run does not stop at a violation',
  },
  stopOnViolation: {
    affects: 'limits',
    notIn: ['hunt', 'stale'],
    help: 'stop the run at the first violation, crash or stall (default with --defect)',
    negatedHelp: 'continue after a violation, even with --defect',
  },
  untilFailure: {
    value: '<n>',
    type: 'number',
    affects: 'invocation',
    notIn: ['hunt', 'series', 'stale', 'bench'],
    help: 'repeat the run until it fails, at most this many times',
  },
  bisect: {
    value: '<commits>',
    type: 'number',
    affects: 'invocation',
    notIn: ['hunt', 'series', 'stale', 'bench'],
    help: 'make a replay the predicate of git bisect run over this many commits: exit with 0 (good), 1 (bad) or 125 (skip)',
  },
  protocolChecks: {
    affects: 'checks',
    negatedHelp: 'do not check the roles and terms that the nodes report',
  },
  progressTimeout: {
    value: '<time>',
    affects: 'checks',
    help: 'exit with 3 if a healthy store, node or key serves no read or no write for this long',
  },
  failoverTimeout: {
    value: '<time>',
    affects: 'checks',
    help: 'how long a fault or the audit waits for a new leader, and then for its first write; also how long a refused final read is repeated (default: 5 election timeouts; for the write and the read, at least 10s)',
  },
  convergenceWait: {
    value: '<time>',
    affects: 'checks',
    notIn: ['stale'],
    help: 'with broadcast, g-set, g-counter, pn-counter or kafka: the time from the last heal to the final reads (default: 10s)',
  },
  storageModel: {
    value: '<name>',
    affects: 'checks',
    help: 'what a power failure of processes may discard: ext4, or posix, which also exposes a missing directory sync (default: ext4)',
  },
  audit: {
    affects: 'checks',
    notIn: ['series', 'stale'],
    help: 'after the final reads, read the data under every node that can be made leader, and again after a restart of all nodes',
    negatedHelp: 'omit the audit, which some trials of a hunt and their replay files include',
  },
  auditFaults: {
    value: '<kinds>',
    affects: 'checks',
    notIn: ['series', 'stale'],
    help: 'comma-separated faults that the audit may inject; implies --audit (default: those that the target survives)',
  },
  maxDisk: {
    value: '<size>',
    affects: 'checks',
    notIn: ['hunt'],
    help: 'stop the run before it writes more than this, such as 2GiB',
  },
  html: {
    affects: 'invocation',
    notIn: ['hunt', 'series', 'bench'],
    negatedHelp: 'do not write report.html',
  },
  open: { affects: 'invocation', help: 'open the page of the result in the browser' },
  dryRun: { affects: 'invocation', help: 'print the plan and exit without starting anything' },
  resultsDir: {
    value: '<dir>',
    default: 'results',
    affects: 'invocation',
    help: 'directory to write results to',
  },
  suite: {
    value: '<name>',
    default: 'run',
    affects: 'invocation',
    notIn: ['hunt', 'series', 'bench'],
    help: 'subdirectory of the results directory to store the run in',
  },
  json: { affects: 'invocation', help: 'print the result as JSON on standard output' },
  verbose: {
    affects: 'invocation',
    help: 'print all measurements and evidence, and the stack traces of errors',
  },
} as const;
