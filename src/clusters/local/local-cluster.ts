import { existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type {
  Cluster,
  DiskControl,
  FileControl,
  LinkControl,
  NodeSockets,
  ProcessControl,
  StorageControl,
  UnexpectedExit,
} from '../../contracts/cluster.ts';
import type { ClockControl, NodeVersionSelector } from '../../contracts/machine.ts';
import type { Link, NodeId } from '../../contracts/names.ts';
import { assert, defined } from '../../lib/assert.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import { UserError } from '../../lib/user-error.ts';
import { TracedClocks } from '../clock/clock-faults.ts';
import { ExitReporter } from '../exit-reporter.ts';
import { KeyedSerialQueue } from '../../lib/serial-queue.ts';
import type { WatcherSetup } from '../storage/protocol.ts';
import { WatchedDiskFaults } from '../storage/storage-faults.ts';
import type { NodeLaunchSpecs } from './node-commands.ts';
import { hasListener, listNodeListeners } from './port-owner.ts';
import { advertisedPeerHost, type PortLayout, portInUseError } from './ports.ts';
import { type SocksProxySpec, HOST, type LinkFault, type NodeProcessEvent } from './protocol.ts';
import { SupervisorClient, SupervisorFailure } from './supervisor-client.ts';
import { findRoundTripNs, type RoundTrips } from '../../contracts/round-trips.ts';

export interface LocalClusterSetup extends NodeLaunchSpecs {
  readonly layout: PortLayout;
  /** The nodes that are not initial members. By default there are none. */
  readonly spares?: readonly NodeId[];
  readonly roundTrips?: RoundTrips | undefined;
  readonly logDir: string;
  readonly removeOnExit: readonly string[];
  /** The port reservation, which is released after all nodes have exited. */
  readonly claimed?: AsyncDisposable | undefined;
  readonly files: FileControl;
  /** If set, the nodes run under the system call filter. */
  readonly storage?: WatcherSetup | undefined;
  readonly tracesClocks?: boolean | undefined;
}

/**
 * A cluster of local processes with a proxy on every directed link. Clients connect to nodes
 * directly. A supervisor process runs the proxies and kills the nodes if the harness dies.
 */
export class LocalCluster implements Cluster {
  readonly nodes: readonly NodeId[];
  readonly spares: readonly NodeId[];
  readonly processes: ProcessControl;
  readonly links: LinkControl;
  readonly hasLinkProxies: boolean;
  readonly files: FileControl;
  readonly versions?: NodeVersionSelector;
  readonly clocks?: ClockControl;
  readonly disks?: DiskControl;
  readonly storage?: StorageControl;
  readonly #options: LocalClusterSetup;
  readonly #supervisor: SupervisorClient;
  readonly #exits: ExitReporter;
  readonly #queue = new KeyedSerialQueue();
  readonly #started = new Set<NodeId>();
  #nextFault = 1;

  private constructor(
    options: LocalClusterSetup,
    supervisor: SupervisorClient,
    exits: ExitReporter,
  ) {
    this.#options = options;
    this.#supervisor = supervisor;
    this.#exits = exits;
    this.nodes = options.layout.nodes.map(({ node }) => node);
    this.spares = options.spares ?? [];
    this.hasLinkProxies = options.layout.links.length > 0;
    this.files = options.files;
    if (options.versions !== undefined) this.versions = options.versions;
    this.processes = {
      pid: (node) => supervisor.pidOf(this.#checkNode(node)),
      kill: (node) => this.#signalNode('kill', node),
      stop: (node, graceNs) => {
        const request = { type: 'end', graceMs: graceNs / MILLISECOND } as const;
        return this.#queue.run(node, () =>
          supervisor.request({ ...request, node: this.#checkNode(node) }),
        );
      },
      start: (node) => this.#queue.run(node, () => this.#startNode(node)),
      pause: (node) => this.#signalNode('pause', node),
      resume: (node) => this.#signalNode('resume', node),
    };
    this.links = {
      cut: (links) => this.#injectLinkFault(links, { type: 'cut' }),
      delayTraffic: (links, delay) => this.#injectLinkFault(links, { type: 'slow', delay }),
      reset: (links) => supervisor.request({ type: 'reset', links: this.#checkLinks(links) }),
      resetEvery: (links, everyNs) =>
        this.#injectLinkFault(links, { type: 'reset-every', everyNs }),
      loseResponses: (links, everyNs) =>
        this.#injectLinkFault(links, { type: 'lose-responses', everyNs }),
      addNoise: (links, noise) => this.#injectLinkFault(links, { type: 'noise', noise }),
      throttle: (links, bytesPerSecond) =>
        this.#injectLinkFault(links, { type: 'throttle', bytesPerSecond }),
      healAll: async () => {
        await supervisor.request({ type: 'heal-all' });
      },
      traffic: (link) => supervisor.request({ type: 'traffic', link: this.#checkLink(link) }),
    };
    if (options.tracesClocks === true) {
      this.clocks = new TracedClocks(
        (request) => supervisor.request({ type: 'clocks', ...request }),
        () => supervisor.isShuttingDown,
      );
    }
    if (options.storage === undefined) return;
    const faults = new WatchedDiskFaults(this, options.storage, (request) =>
      supervisor.request({ type: 'storage', request }),
    );
    this.disks = this.storage = faults;
    this.files = faults.guardFiles(options.files);
  }

  /**
   * Opens the link proxies without starting any node.
   *
   * @throws UserError (`infrastructure`; GONG-E031 when a link's port is in use)
   */
  static async open(options: LocalClusterSetup): Promise<LocalCluster> {
    const exits = new ExitReporter();
    const onNodeEvent = (event: NodeProcessEvent): void => {
      if (event.type !== 'exited' || event.isExpected) return;
      const { node, pid, code, signal, lastLines, mayBeInterrupted, hasTracerEnded } = event;
      exits.report({
        node,
        pid,
        code,
        signal,
        lastLines,
        ...(mayBeInterrupted && { mayBeInterrupted }),
        ...(hasTracerEnded && { hasTracerEnded }),
      });
    };
    const supervisor = await SupervisorClient.start({
      logFile: join(options.logDir, 'supervisor.log'),
      removeOnExit: options.removeOnExit,
      onNodeEvent,
    });
    const cluster = new LocalCluster(options, supervisor, exits);
    const links = options.layout.links.map((link) => {
      const { clientPort, peerPort } = cluster.#portsOf(link.to);
      const isOfClient = options.specs.get(link.from)?.clientOf?.includes(link.to) === true;
      const roundTripNs = findRoundTripNs(options.roundTrips, link);
      return { ...link, roundTripNs, targetPort: isOfClient ? clientPort : peerPort };
    });
    try {
      await supervisor.request({ type: 'open', links, dialer: buildDialerSpec(options.layout) });
      if (options.storage !== undefined)
        await supervisor.request({ type: 'watch', setup: options.storage });
      if (options.tracesClocks === true)
        await supervisor.request({ type: 'trace', logFile: join(options.logDir, 'tracer.log') });
      return cluster;
    } catch (error) {
      await cluster[Symbol.asyncDispose]();
      if (!(error instanceof SupervisorFailure) || error.port === undefined) throw error;
      throw await portInUseError(error.port, options.layout, error);
    }
  }

  url(node: NodeId): string {
    const { host = HOST, clientPort } = this.#portsOf(node);
    return `http://${host}:${clientPort}`;
  }

  readonly readSockets = async (node: NodeId): Promise<NodeSockets | undefined> => {
    const { host = HOST, clientPort, peerPort } = this.#portsOf(node);
    const pid = this.processes.pid(node);
    if (pid === undefined) return undefined;
    const listening = await listNodeListeners(pid, { host, ports: [clientPort, peerPort] });
    return listening && { clientPort, peerPort, listening };
  };

  get isShuttingDown(): boolean {
    return this.#supervisor.isShuttingDown;
  }

  /** Treats exits of the node as expected until disposal. The caller must restart the node. */
  allowExits(node: NodeId): Disposable {
    return this.#exits.allowExits(node);
  }

  /** See `WatchedCluster.halt`. */
  async halt(nodes: readonly NodeId[]): Promise<void> {
    await this.#supervisor.request({ type: 'halt', nodes });
  }

  get supervisorPid(): number | undefined {
    return this.#supervisor.pid;
  }

  /**
   * Earlier exits are delivered to the first listener. If the supervisor dies, each running node is
   * reported after it exits, with an unknown (null) code and signal.
   */
  onUnexpectedExit(listener: (exit: UnexpectedExit) => void): void {
    this.#exits.addExitListener(listener);
  }

  /** Stops all processes and waits for their exit. Safe to call at any time, and repeatedly. */
  async [Symbol.asyncDispose](): Promise<void> {
    try {
      await this.#supervisor[Symbol.asyncDispose]();
    } finally {
      await this.#options.claimed?.[Symbol.asyncDispose]();
    }
  }

  async #startNode(node: NodeId): Promise<void> {
    const ports = this.#portsOf(node);
    // Another process may have taken a port while the node was down. Report that clearly.
    for (const port of [ports.clientPort, ports.peerPort]) {
      if (!(await hasListener(port))) continue;
      const cause = new Error(`another process is listening on ${HOST}:${port}`);
      throw await portInUseError(port, this.#options.layout, cause);
    }
    const { restart, ...first } = defined(this.#options.specs.get(node), `${node} has no command`);
    const spec = this.#started.has(node) ? (restart ?? first) : first;
    this.#started.add(node);
    // A directory below the data directory is missing at the first start, and after a wipe.
    if (spec.cwd !== undefined && !existsSync(spec.cwd)) mkdirSync(spec.cwd, { recursive: true });
    const logFile = join(this.#options.logDir, `${node}.log`);
    try {
      await this.#supervisor.request({ type: 'start', node, spec, logFile });
    } catch (error) {
      if (!(error instanceof SupervisorFailure) || error.errno === undefined) throw error;
      throw new UserError({
        kind: 'infrastructure',
        code: 'GONG-E035',
        what: `node ${node} could not be started`,
        why: error.message,
        fix: `check that ${spec.command} exists and is executable`,
        log: logFile,
        cause: error,
      });
    }
  }

  async #signalNode(type: 'kill' | 'pause' | 'resume', node: NodeId): Promise<void> {
    const send = () => this.#supervisor.request({ type, node: this.#checkNode(node) });
    await this.#queue.run(node, send);
  }

  /** Injects a link fault, which stays active until the result is disposed. */
  async #injectLinkFault(links: readonly Link[], what: LinkFault): Promise<AsyncDisposable> {
    const fault = this.#nextFault++;
    await this.#supervisor.request({ ...what, fault, links: this.#checkLinks(links) });
    let healing: Promise<null> | undefined;
    return {
      [Symbol.asyncDispose]: async () => {
        // A cluster that is shutting down has no links left to heal.
        if (this.#supervisor.isShuttingDown) return;
        healing ??= this.#supervisor.request({ type: 'heal', fault });
        await healing;
      },
    };
  }

  #portsOf(node: NodeId): PortLayout['nodes'][number] {
    const ports = this.#options.layout.nodes.find((entry) => entry.node === node);
    return defined(ports, `unknown node ${node}`);
  }

  #checkNode(node: NodeId): NodeId {
    return this.#portsOf(node).node;
  }

  #checkLinks(links: readonly Link[]): readonly Link[] {
    return links.map((link) => this.#checkLink(link));
  }

  #checkLink({ from, to }: Link): Link {
    assert(from !== to, `a node has no link to itself: ${from}`);
    return { from: this.#checkNode(from), to: this.#checkNode(to) };
  }
}

function buildDialerSpec({ nodes, dialerPort }: PortLayout): SocksProxySpec {
  const names = nodes.map(({ node }) => node);
  return {
    port: dialerPort,
    hosts: names.map((node) => ({ host: advertisedPeerHost(names, node), node })),
  };
}
