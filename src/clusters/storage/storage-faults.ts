import { setTimeout as sleep } from 'node:timers/promises';
import type {
  ActiveDiskFault,
  ActiveSiteFault,
  DiskControl,
  DiskFailureMode,
  FileControl,
  StorageControl,
} from '../../contracts/cluster.ts';
import type { NodeId } from '../../contracts/names.ts';
import {
  type DurabilityReason,
  formatPoint,
  isCommitSite,
  parsePoint,
  type SiteAction,
  type SiteFaultRequest,
  type SiteHit,
  type StorageObservation,
  type StorageUsage,
} from '../../contracts/storage.ts';
import { defined } from '../../lib/assert.ts';
import { awaitAllSettled } from '../../lib/await-all-settled.ts';
import { getOrCreate } from '../../lib/get-or-create.ts';
import { findDataOwner, listSharers, sharedDataError } from '../data-layout.ts';
import type { DiskOwners } from '../data-tracker.ts';
import { DiskFaultLifecycle } from '../disk-faults.ts';
import type {
  NodeCommand,
  NodeStorageState,
  Trap,
  WatcherRequest,
  WatcherResponse,
  WatcherSetup,
  WatcherUsage,
} from './protocol.ts';
import { listFrequentSites, RECOVERY_WAIT_MS, SiteChooser } from './site-choice.ts';
import { listDurableFiles, WatchedDataLocator } from './watched-data.ts';

/** The pause between two polls doubles up to this time, because most waits are short. */
const POLL_INTERVAL_MS_MAX = 10;
/** A node that waits in a file operation gets this long to send an acknowledgement too early. */
const HOLD_MS = 20;
/** After the first victim has reached a site, the others get this long to reach it too. */
const OTHER_VICTIMS_MS = 300;
/** An unreaped zombie keeps its filter on older kernels, but changes no file. */
const EXIT_WAIT_MS = 2_000;
/** A recovery has ended when a node has been making its frequent file operations for this long. */
const RECOVERED_MS = 250;
/** One heal interrupts this many restarts, after which the nodes must show that they can serve. */
const RECOVERY_CRASHES_MAX = 3;
/** The first start has ended when the node has made no file operation for this long. */
const FIRST_START = { quietMs: 300, timeoutMs: 20_000 };

/** Linux and ext4 make changes durable for these reasons too. */
const NATURAL_REASONS: readonly DurabilityReason[] = ['age', 'ordered', 'amount'];

type NodeStates = readonly NodeStorageState[];

export interface WatchedCluster extends DiskOwners {
  readonly nodes: readonly NodeId[];
  /** Sends SIGSTOP to all processes of the nodes. Only a kill may follow. Needed if nodes share a directory. */
  halt?(nodes: readonly NodeId[]): Promise<void>;
}

/** Restarts the stopped victims of a fault. */
type Restart = (allowances: ReadonlyMap<NodeId, Disposable>) => Promise<void>;

const findHit = (states: NodeStates): SiteHit | undefined =>
  states.find(({ hit }) => hit !== undefined)?.hit;

type RequestWatcher = (request: WatcherRequest) => Promise<WatcherResponse>;

/** Injects storage faults through the system call filter of the nodes. */
export class WatchedDiskFaults extends DiskFaultLifecycle implements DiskControl, StorageControl {
  readonly locator: WatchedDataLocator;
  readonly #cluster: WatchedCluster;
  readonly #setup: WatcherSetup;
  readonly #request: RequestWatcher;
  readonly #choosers = new Map<SiteAction, SiteChooser>();
  #firstStart: StorageObservation | undefined;

  constructor(cluster: WatchedCluster, setup: WatcherSetup, request: RequestWatcher) {
    super(cluster);
    this.locator = new WatchedDataLocator(
      setup,
      cluster,
      async () => (await this.#readWatcherUsage()).nodes,
    );
    this.#cluster = cluster;
    this.#setup = setup;
    this.#request = request;
  }

  async markLoadStart(): Promise<void> {
    await this.#send(this.#cluster.nodes, { type: 'mark-load-start' });
  }

  async readUsage(): Promise<StorageUsage> {
    const { nodes, ...usage } = await this.#readWatcherUsage();
    const durableFiles = listDurableFiles(
      nodes,
      (one) => this.locator.isData(one) || ![...NATURAL_REASONS, 'outside'].includes(one.reason),
    );
    const unobserved = durableFiles.filter(({ reason }) => !NATURAL_REASONS.includes(reason));
    const interruptedNodes = nodes.filter((one) => one.wasInterrupted).map(({ node }) => node);
    return {
      ...usage,
      unobservedFiles: [...new Set(unobserved.map(({ file }) => file))],
      durableFiles,
      ...(interruptedNodes.length > 0 && { interruptedNodes }),
      firstStart: this.#firstStart,
    };
  }

  /** Gong's own changes to the files of a node would invalidate its undo log. */
  guardFiles(files: FileControl): FileControl {
    return {
      ...files,
      open: async (node) => {
        await this.locator.inspect(node);
        await this.#send([node], { type: 'sync-all' });
        return files.open(node);
      },
    };
  }

  async failPower(nodes: readonly NodeId[], tearSeed?: string): Promise<ActiveDiskFault> {
    this.#requireAllSharers(nodes);
    await this.#send(nodes, { type: 'begin' });
    return this.#crashUntilHeal(nodes, 'power', tearSeed, (none) =>
      this.restartStoppedNodes(nodes, none),
    );
  }

  async injectFailure(nodes: readonly NodeId[], mode: DiskFailureMode): Promise<ActiveDiskFault> {
    await this.#send(nodes, { type: 'begin' });
    const observations: StorageObservation[] = [];
    await using healing = new AsyncDisposableStack();
    const allowances = this.allowNodeExits(mode.type === 'slow' ? [] : nodes, healing);
    healing.defer(async () => {
      const states = await this.#send(nodes, { type: 'fail-disk', mode: undefined });
      observations.push(...states.map((one) => toObservation(one, mode.type)));
      // A node may be about to exit because of an error, which must not count as a crash.
      const failed = states.filter(
        ({ affectedCalls }) => affectedCalls > 0 && mode.type !== 'slow',
      );
      await this.#kill(failed.map(({ node }) => node));
      await this.restartStoppedNodes(nodes, allowances);
    });
    await this.#send(nodes, { type: 'fail-disk', mode });
    return this.createFaultHandle(observations, healing.move());
  }

  async injectAtSite(request: SiteFaultRequest): Promise<ActiveSiteFault> {
    const { nodes, action, tears = false, random } = request;
    if (action === 'power') this.#requireAllSharers(nodes);
    const recoveryPoints: string[] = [];
    const restart: Restart = (allowances) => this.#recover(request, allowances, recoveryPoints);
    await this.#send(nodes, { type: 'begin' });
    if (action !== 'kill' && action !== 'power')
      return Object.assign(await this.#injectError(request, restart), { recoveryPoints });
    const hit = await this.#waitForSite(request);
    if (hit !== undefined) await sleep(HOLD_MS);
    const tearSeed = tears ? String(random.float()) : undefined;
    const fault = await this.#crashUntilHeal(nodes, action, tearSeed, restart);
    return Object.assign(fault, { recoveryPoints }, hit && { hit });
  }

  async crashInFirstStart(signal: AbortSignal): Promise<NodeId | undefined> {
    const node = this.#setup.firstStart?.node;
    if (node === undefined) return undefined;
    let last = { operations: 0, atMs: Infinity };
    const hasEnded = ([state]: NodeStates): boolean => {
      const { operations = 0, hit, isRunning } = state ?? {};
      if (operations > last.operations) last = { operations, atMs: performance.now() };
      const isQuiet = performance.now() - last.atMs > FIRST_START.quietMs;
      const waitsForSite = this.#setup.firstStart?.trap.only !== undefined && isRunning === true;
      return hit !== undefined || (isQuiet && !waitsForSite) || this.#isDown(node);
    };
    await this.#waitUntil([node], hasEnded, FIRST_START.timeoutMs, signal);
    // A node that has exited by itself has a mistake in its setup, which the harness reports.
    if (this.#isDown(node)) return undefined;
    const states = await this.#crash([node]);
    // A start with fewer operations than the trap lets pass crashes after its last one.
    const reached = states.map((one) => ({ ...one, hit: one.hit ?? one.lastSite }));
    // A node has no data yet, so any of its files may matter.
    [this.#firstStart] = reached.map((one) => ({
      ...toObservation(one, 'kill'),
      files: undefined,
    }));
    await this.#cluster.processes.start(node);
    return this.#firstStart?.hit && node;
  }

  /** The heal always restarts the nodes, because an error may leave a process unusable. */
  async #injectError(request: SiteFaultRequest, restart: Restart): Promise<ActiveSiteFault> {
    const { nodes, action } = request;
    await using healing = new AsyncDisposableStack();
    const allowances = this.allowNodeExits(nodes, healing);
    healing.defer(async () => {
      await this.#kill(nodes);
      await restart(allowances);
    });
    await this.#waitForSite(request);
    const states = await this.#send(nodes, { type: 'arm', trap: undefined });
    const hit = findHit(states);
    const fault = this.createFaultHandle(
      states.map((one) => toObservation(one, action)),
      healing.move(),
    );
    return Object.assign(fault, hit && { hit });
  }

  async #waitForSite(request: SiteFaultRequest): Promise<SiteHit | undefined> {
    const { nodes, action, signal, isInRecovery = false } = request;
    const chooser = this.#getChooser(action);
    const stages = chooser.listStages(request, (await this.#readWatcherUsage()).sites);
    if (isInRecovery) await this.#crash(nodes);
    for (const [i, stage] of stages.entries()) {
      await this.#send(nodes, { type: 'arm', trap: stage.trap });
      if (isInRecovery && i === 0) await this.restartStoppedNodes(nodes, new Map());
      const hasEnded = (states: NodeStates): boolean =>
        findHit(states) !== undefined || nodes.every((node) => this.#isDown(node));
      const hit = findHit(await this.#waitUntil(nodes, hasEnded, stage.waitMs, signal));
      if (hit !== undefined) {
        chooser.recordHit(hit);
        await this.#waitForOtherVictims(nodes, stage.trap);
      }
      if (hit !== undefined || signal.aborted) return hit;
      chooser.recordTimeout(stage);
    }
    return undefined;
  }

  /**
   * Restarts the victims, and performs the `RecoveryCrashes` of the request. Some sites occur only in
   * the recovery from one particular fault, so no later fault could reach them.
   *
   * @param points - receives the point of each crash
   */
  async #recover(
    { nodes, recovery, signal }: SiteFaultRequest,
    allowances: Parameters<Restart>[0],
    points: string[],
  ): Promise<void> {
    const chooser = this.#getChooser('kill');
    const count = recovery === undefined ? 0 : (recovery.points?.length ?? RECOVERY_CRASHES_MAX);
    while (points.length < count && !signal.aborted) {
      const { sites } = await this.#readWatcherUsage();
      const only = parsePoint(recovery?.points?.[points.length] ?? '');
      const trap = { ...chooser.chooseRecoveryTrap(sites, recovery?.tested), only };
      await this.#send(nodes, { type: 'begin' });
      const before = await this.#send(nodes, { type: 'arm', trap });
      await this.restartStoppedNodes(nodes, allowances);
      // A named point gets the whole time.
      const frequent = only === undefined ? listFrequentSites(sites).map(({ site }) => site) : [];
      let recoveredMs = Infinity;
      const hasEnded = (states: NodeStates): boolean => {
        const isWorking = states.some(
          ({ operations, lastSite }, i) =>
            operations !== before[i]?.operations && frequent.includes(lastSite?.site ?? ''),
        );
        if (isWorking) recoveredMs = Math.min(recoveredMs, performance.now() + RECOVERED_MS);
        const isOver = performance.now() >= recoveredMs || nodes.some((one) => this.#isDown(one));
        return isOver || findHit(states) !== undefined;
      };
      if (findHit(await this.#waitUntil(nodes, hasEnded, RECOVERY_WAIT_MS, signal)) !== undefined)
        await this.#waitForOtherVictims(nodes, trap);
      const states = await this.#send(nodes, { type: 'arm', trap: undefined });
      // Often only one victim has a repair to make, which no later restart repeats.
      const hit =
        states.find((one) => one.hit && isCommitSite(one.hit.site))?.hit ?? findHit(states);
      if (hit === undefined) return;
      chooser.recordHit(hit);
      points.push(formatPoint(hit));
      await this.#crash(nodes);
    }
    await this.restartStoppedNodes(nodes, allowances);
  }

  /** A crash at a site stops all victims that use the same directory. */
  async #waitForOtherVictims(nodes: readonly NodeId[], { error }: Trap): Promise<void> {
    const groupOf = (node: NodeId): NodeId =>
      error === undefined ? findDataOwner(this.#setup, node) : node;
    const haveAllHit = (states: NodeStates): boolean =>
      Map.groupBy(states, ({ node }) => groupOf(node))
        .values()
        .every((group) => findHit(group) !== undefined);
    await this.#waitUntil(nodes, haveAllHit, OTHER_VICTIMS_MS);
  }

  /** SAFETY: an undo below a running process would corrupt the files of a correct store. */
  #requireAllSharers(victims: readonly NodeId[]): void {
    const sharers = [...new Set(victims.flatMap((node) => listSharers(this.#setup, node)))];
    if (sharers.some((node) => !victims.includes(node)))
      throw sharedDataError(`cut the power of only ${victims.join(', ')}`, sharers);
  }

  #getChooser(action: SiteAction): SiteChooser {
    return getOrCreate(this.#choosers, action, () => new SiteChooser());
  }

  async #crashUntilHeal(
    nodes: readonly NodeId[],
    action: 'kill' | 'power',
    tearSeed: string | undefined,
    restart: Restart,
  ): Promise<ActiveDiskFault> {
    let states = await this.#crash(nodes);
    if (action === 'power') {
      // The undo may hide which files the node has changed.
      await this.inspectData(nodes);
      states = await this.#send(nodes, { type: 'lose-power', tearSeed });
    }
    const observations = states.map((one) => toObservation(one, action));
    const healing = new AsyncDisposableStack();
    healing.defer(() => restart(new Map()));
    return this.createFaultHandle(observations, healing);
  }

  /** Stops the file operations of all nodes at the same moment, and then ends their processes. */
  async #crash(nodes: readonly NodeId[]): Promise<NodeStates> {
    await this.#send(nodes, { type: 'freeze' });
    // The end of one victim releases its file locks, and another must not serve the data behind them.
    if (this.#setup.sharers !== undefined) await this.#cluster.halt?.(nodes);
    await this.#kill(nodes);
    await this.#send(nodes, { type: 'kill-frozen' });
    return this.#waitUntil(nodes, (states) => !states.some((one) => one.isRunning), EXIT_WAIT_MS);
  }

  async #kill(nodes: readonly NodeId[]): Promise<void> {
    await awaitAllSettled(nodes.map((node) => this.#cluster.processes.kill(node)));
  }

  #isDown(node: NodeId): boolean {
    return this.#cluster.processes.pid(node) === undefined;
  }

  async #readWatcherUsage(): Promise<WatcherUsage> {
    const { usage } = await this.#request({ nodes: [], command: { type: 'read-usage' } });
    return defined(usage, 'the watcher sent no usage');
  }

  /** Returns the last states, whether or not the condition holds. */
  async #waitUntil(
    nodes: readonly NodeId[],
    holds: (states: NodeStates) => boolean,
    limitMs: number,
    signal?: AbortSignal,
  ): Promise<NodeStates> {
    const endMs = performance.now() + limitMs;
    for (let pauseMs = 1; ; pauseMs = Math.min(2 * pauseMs, POLL_INTERVAL_MS_MAX)) {
      const states = await this.#send(nodes, { type: 'read' });
      if (holds(states) || signal?.aborted === true || performance.now() >= endMs) return states;
      await sleep(pauseMs);
    }
  }

  async #send(nodes: readonly NodeId[], command: NodeCommand): Promise<NodeStates> {
    return (await this.#request({ nodes, command })).states;
  }
}

function toObservation(
  state: NodeStorageState,
  action: StorageObservation['action'],
): StorageObservation {
  const { node, hit, lastOperations, discarded, affectedCalls, writes, unreadable } = state;
  const isLasting = action === 'full' || action === 'read-only' || action === 'slow';
  const seen = { node, action, hit, lastOperations, discarded, writes, unreadable };
  const files = action === 'power' ? undefined : state.files;
  return { type: 'storage', ...seen, files, ...(isLasting && { affectedCalls }) };
}
