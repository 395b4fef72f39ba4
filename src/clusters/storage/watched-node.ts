import { constants } from 'node:os';
import type { DiskFailureMode } from '../../contracts/cluster.ts';
import type { NodeId } from '../../contracts/names.ts';
import {
  formatPoint,
  type SiteError,
  type SiteHit,
  type StoragePoint,
} from '../../contracts/storage.ts';
import { assertNever, defined } from '../../lib/assert.ts';
import { errorMessage } from '../../lib/text.ts';
import { waitUntilStopped } from './call-completion.ts';
import { decodeCall, isInspection, usesFileNames } from './decode.ts';
import { canBeShort, canFailWith, countFittingBytes, usesReservedBlocks } from './disk-errors.ts';
import { type FileEvent, isInside, isSiteOperation, relativeName } from './file-event.ts';
import { SpaceReclaimWatch } from './growth.ts';
import { InterruptionWatch } from './interruptions.ts';
import {
  canWriteAsThread,
  isWaiting,
  type PendingCall,
  respond,
  signalThread,
  writeAsThread,
} from './linux.ts';
import type { ExitDoubt, NodeCommand, NodeFileUsage, NodeStorageState, Trap } from './protocol.ts';
import { type SiteCatalog, toNamePattern } from './sites.ts';
import type { UndoLog } from './undo-log.ts';
import { OvertakenCall, type WatchedDirectory } from './watched-directory.ts';

const { EIO, ENOSPC, EROFS } = constants.errno;
const { SIGKILL, SIGSTOP } = constants.signals;
const LAST_OPERATIONS_MAX = 8;
const LISTED_FILES_MAX = 100;
/**
 * A full disk accepts this many writes to reserved blocks, and then fails them as a copy-on-write
 * file system does. Otherwise it could never affect a store that preallocates its log.
 */
const RESERVED_WRITES_MAX = 8;

/** One start of a node: a process and its descendants, which share a filter. */
interface ProcessTree {
  readonly isFirst: boolean;
  readonly nameSite: (event: FileEvent) => string;
  state: 'running' | 'frozen' | 'dead';
  readonly held: PendingCall[];
  readonly interruptions: InterruptionWatch;
  readonly space: SpaceReclaimWatch;
}

/** A trap that the victims of one fault share, so that they all stop at the same point. */
export class SharedTrap {
  readonly error: SiteError | undefined;
  readonly victims: readonly WatchedNode[];
  readonly #skipped: ReadonlySet<string>;
  readonly #moments: Trap['moments'];
  readonly #operations: Trap['operations'];
  #only: StoragePoint | undefined;
  #passes: number;

  constructor(
    { error, only, skipped, moments, operations, passes = 0 }: Trap,
    victims: readonly WatchedNode[] = [],
  ) {
    this.victims = victims;
    this.error = error;
    this.#only = only;
    this.#skipped = new Set(skipped);
    this.#moments = moments;
    this.#operations = operations;
    this.#passes = passes;
  }

  /** Returns the point at which the operation fires the trap, if it does. */
  match(site: string, event: FileEvent): StoragePoint | undefined {
    if (this.#passes-- > 0 || this.#operations?.includes(event.op) === false) return undefined;
    const point =
      this.#only ??
      this.#moments
        .map((moment) => ({ site, moment }))
        .find((one) => !this.#skipped.has(formatPoint(one)));
    if (point?.site !== site || (this.error !== undefined && !canFailWith(this.error, event)))
      return undefined;
    return (this.#only = point);
  }
}

/** The parts that all nodes of a cluster share. */
interface WatchContext {
  readonly catalog: SiteCatalog;
  readonly onDoubt: (doubt: ExitDoubt) => void;
}

/** Responds to the file operations of one node, across its restarts. */
export class WatchedNode {
  readonly node: NodeId;
  /** Whether the node has changed a file since the load began. */
  isActive = false;
  hasReclaimedSpace = false;
  trap: SharedTrap | undefined;
  readonly #directory: WatchedDirectory;
  readonly #root: string;
  readonly #catalog: SiteCatalog;
  readonly #log: UndoLog | undefined;
  /** The process trees by their listeners. */
  readonly #trees = new Map<number, ProcessTree>();
  readonly #recent: { readonly operation: string; count: number }[] = [];
  /** The syncs that wait for a slow disk, in order. */
  readonly #delayed: { readonly call: PendingCall; readonly untilMs: number }[] = [];
  /** The patterns of the files that the current fault has struck. */
  readonly #struck = new Set<string>();
  readonly #mapped = new Set<string>();
  /** The last new name of each renamed file, as patterns. */
  readonly #renames = new Map<string, string>();
  readonly #onDoubt: WatchContext['onDoubt'];
  #mayHaveCausedExit = false;
  #wasInterrupted = false;
  #reservedWrites = 0;
  #starts = 0;
  #isUnderLoad = false;
  #mode: DiskFailureMode | undefined;
  /** The file whose next write fails, because a short write means that the disk is full. */
  #fullFile: string | undefined;
  #hit: SiteHit | undefined;
  #lastSite: SiteHit | undefined;
  #unreadable: string | undefined;
  readonly #counts = { operations: 0, writes: 0, affectedCalls: 0 };

  constructor(node: NodeId, directory: WatchedDirectory, { catalog, onDoubt }: WatchContext) {
    this.#onDoubt = onDoubt;
    this.node = node;
    this.#directory = directory;
    this.#root = directory.root;
    this.#catalog = catalog;
    this.#log = directory.log;
  }

  get usage(): NodeFileUsage {
    const durable = (this.#log?.durableChanges ?? []).map((one) => ({
      ...one,
      file: isInside(this.#root, one.path) ? this.#toPattern(one.path) : one.path,
    }));
    const renames = [...this.#renames];
    return { node: this.node, durable, renames, wasInterrupted: this.#wasInterrupted };
  }

  get state(): NodeStorageState {
    return {
      ...this.#counts,
      writes: this.#counts.writes + this.#mapped.size,
      node: this.node,
      files: [...this.#struck],
      hit: this.#hit,
      lastSite: this.#lastSite,
      lastOperations: this.#recent.map(({ operation, count }) =>
        count === 1 ? operation : `${operation} (${count} times)`,
      ),
      unreadable: this.#unreadable,
      isRunning: this.#trees.size > 0,
      discarded: this.#directory.discarded,
    };
  }

  addListener(listener: number): void {
    const nameSite = this.#catalog.createNamer(this.#root);
    const tree: ProcessTree = {
      nameSite,
      isFirst: this.#starts++ === 0,
      state: 'running',
      held: [],
      interruptions: new InterruptionWatch(),
      space: new SpaceReclaimWatch(),
    };
    this.#trees.set(listener, tree);
    this.#directory.addTree(tree);
    this.#fullFile = undefined;
  }

  removeListener(listener: number): void {
    this.#directory.removeTree(defined(this.#trees.get(listener), 'the listener is unknown'));
    this.#trees.delete(listener);
    // The next listener may get the same descriptor.
    const others = this.#delayed.filter(({ call }) => call.listener !== listener);
    this.#delayed.splice(0, Infinity, ...others);
  }

  /** @param trap - the shared form of the command's trap */
  execute(command: NodeCommand, trap?: SharedTrap): void {
    switch (command.type) {
      case 'begin':
        this.#hit = this.#directory.discarded = undefined;
        this.#counts.affectedCalls = this.#reservedWrites = 0;
        this.#struck.clear();
        return;
      case 'arm':
        this.trap = this.#hit === undefined ? trap : undefined;
        return;
      case 'fail-disk':
        this.#mode = command.mode;
        return void this.releaseDelayedCalls(Infinity);
      case 'freeze':
        return this.#freeze();
      case 'kill-frozen':
        return this.#killFrozen();
      case 'lose-power':
        return this.#directory.losePower(
          command.tearSeed === undefined ? undefined : `${command.tearSeed}/${this.node}`,
        );
      case 'sync-all':
        return this.#log?.syncAll();
      case 'mark-load-start':
        this.#isUnderLoad = true;
        this.#counts.writes = 0;
        return;
      case 'read':
        return;
      default:
        assertNever(command);
    }
  }

  /** Runs the calls that are due, and returns when the next one is. */
  releaseDelayedCalls(nowMs: number): number {
    for (;;) {
      const [next] = this.#delayed;
      if (next === undefined || next.untilMs > nowMs) return next?.untilMs ?? Infinity;
      this.#delayed.shift();
      this.handleCall(next.call, true);
    }
  }

  handleCall(call: PendingCall, wasDelayed = false): void {
    const tree = defined(this.#trees.get(call.listener), 'the call has no listener');
    if (!wasDelayed) tree.interruptions.observeCall(call);
    this.#reportInterruptions(tree);
    try {
      this.#directory.observeCall(call.thread);
      if (isInspection(call) && this.#log?.hasRemovedFiles !== true) return respond(call);
      if (usesFileNames(call)) this.#directory.waitForNameChange();
      const event = decodeCall(call, this.#root);
      const isOwn = isInside(this.#root, event?.file) || isInside(this.#root, event?.to);
      // A sync of any file may commit the directory changes of the node, and so may a new link.
      const mayCommit = event?.op === 'sync' || event?.op === 'link';
      if (event === undefined) respond(call);
      else if (event.op === 'inspect' || (!isOwn && !mayCommit)) {
        if (tree.state === 'running') this.#log?.record(event);
        respond(call);
      } else if (tree.state === 'dead') signalThread(call, SIGKILL);
      else if (tree.state === 'frozen') tree.held.push(call);
      else if (!isOwn || !isSiteOperation(event.op)) this.#proceed(call, event);
      else if (wasDelayed || !this.#applyDiskFailure(call, event))
        this.#handleOwnEvent(call, event, tree);
    } catch (error) {
      if (!isWaiting(call)) return;
      // SAFETY: a call that cannot be understood may have been a sync.
      if (!(error instanceof OvertakenCall)) this.#unreadable ??= errorMessage(error);
      this.#log?.syncAll();
      respond(call);
    }
  }

  #reportInterruptions({ state, interruptions }: ProcessTree): void {
    if (state !== 'running') return;
    const { wasInterrupted, mayHaveCausedExit } = interruptions;
    this.#wasInterrupted ||= wasInterrupted;
    if (mayHaveCausedExit === this.#mayHaveCausedExit) return;
    this.#mayHaveCausedExit = mayHaveCausedExit;
    this.#onDoubt({ node: this.node, mayHaveCausedExit });
  }

  #handleOwnEvent(call: PendingCall, event: FileEvent, tree: ProcessTree): void {
    const name = relativeName(this.#root, event.file);
    tree.interruptions.observeFileChange(call.thread);
    this.#reportInterruptions(tree);
    const site = tree.nameSite(event);
    const operation = `${event.op} ${name}`;
    if (this.#isUnderLoad) this.#catalog.count(site, tree.isFirst);
    this.isActive ||= this.#isUnderLoad;
    this.hasReclaimedSpace ||= this.#isUnderLoad && tree.space.reclaims(event);
    const { trap } = this;
    const point = trap?.match(site, event);
    if (point !== undefined) {
      this.#hit = { ...point, operation };
      this.#markStruck(event);
      this.trap = undefined;
      if (trap?.error !== undefined) {
        this.#remember({ ...point, operation: `${operation} (failed)` }, event);
        return this.#fail(call, event, trap.error);
      }
      // Another victim in this directory could sync the files, or repair them, before the crash.
      for (const one of [this, ...(trap?.victims ?? [])])
        if (one.#directory === this.#directory) one.#freeze();
      if (point.moment === 'before') return void tree.held.push(call);
      // Changes to mapped files need no call, so the caller must stop. The other processes of the node
      // cannot learn that the call has ended, and may drive the other victims to the same site.
      signalThread(call, SIGSTOP);
    }
    this.#remember({ site, moment: 'after', operation }, event);
    this.#proceed(call, event);
    if (point !== undefined) waitUntilStopped(call.thread);
  }

  #remember(hit: SiteHit, { op, write, parts }: FileEvent): void {
    this.#lastSite = hit;
    this.#counts.operations++;
    // A store may write its files elsewhere, and then move them in.
    if ((write ?? parts) !== undefined || op === 'rename') this.#counts.writes++;
    const last = this.#recent.at(-1);
    if (last?.operation === hit.operation) last.count++;
    else this.#recent.push({ operation: hit.operation, count: 1 });
    if (this.#recent.length > LAST_OPERATIONS_MAX) this.#recent.shift();
  }

  #proceed(call: PendingCall, event: FileEvent): void {
    const { op, file, to = file } = event;
    if (op === 'map' && event.isReadOnly !== true)
      addUpToLimit(this.#mapped, this.#toPattern(file));
    if (op === 'rename' && this.#renames.size < LISTED_FILES_MAX)
      this.#renames.set(this.#toPattern(file), this.#toPattern(to));
    if (this.#log?.record(event) === true) return respond(call, 0);
    this.#directory.beginNameChange(call.thread, event);
    respond(call);
  }

  #markStruck(event: FileEvent): void {
    for (const { file } of event.parts ?? [event])
      addUpToLimit(this.#struck, this.#toPattern(file));
  }

  #toPattern(file: string): string {
    return toNamePattern(relativeName(this.#root, file));
  }

  /** Returns whether a lasting failure of the disk has failed or delayed the call. */
  #applyDiskFailure(call: PendingCall, event: FileEvent): boolean {
    const mode = this.#mode;
    if (event.file === this.#fullFile && canFailWith('no-space', event)) {
      this.#fullFile = undefined;
      respond(call, -ENOSPC);
      return true;
    }
    if (mode?.type === 'slow' && (event.op.startsWith('sync') || event.write?.isDirect === true)) {
      const sinceMs = this.#delayed.at(-1)?.untilMs ?? performance.now();
      this.#delayed.push({ call, untilMs: sinceMs + 1000 / mode.writesPerSecond });
    } else if (mode?.type === 'read-only' && canFailWith('io-error', event)) respond(call, -EROFS);
    else if (mode?.type === 'full' && canFailWith('no-space', event))
      this.#writeUntilFull(call, event, 0);
    else if (
      mode?.type === 'full' &&
      usesReservedBlocks(event) &&
      ++this.#reservedWrites > RESERVED_WRITES_MAX
    )
      respond(call, -ENOSPC);
    else return false;
    this.#counts.affectedCalls++;
    this.#markStruck(event);
    return true;
  }

  #fail(call: PendingCall, event: FileEvent, error: SiteError): void {
    if (error !== 'short-write') return respond(call, error === 'io-error' ? -EIO : -ENOSPC);
    this.#writeUntilFull(call, event, 1);
    this.#fullFile = event.file;
  }

  /** Performs the part of a write that fits, or fails the call if nothing fits. */
  #writeUntilFull(call: PendingCall, event: FileEvent, least: number): void {
    const { write } = event;
    if (write === undefined || !canBeShort(write) || !canWriteAsThread())
      return respond(call, -ENOSPC);
    const length = countFittingBytes(event, least);
    if (length === 0) return respond(call, -ENOSPC);
    const bytes = write.readBytes().subarray(0, length);
    this.#log?.record({ ...event, write: { ...write, length } });
    respond(
      call,
      writeAsThread(call.thread, write.fd, bytes, write.isPositional ? write.at : undefined),
    );
  }

  #freeze(): void {
    this.trap = undefined;
    if (this.#trees.values().some(({ state }) => state === 'running')) this.#log?.findClosedFiles();
    for (const tree of this.#trees.values()) if (tree.state === 'running') tree.state = 'frozen';
  }

  #killFrozen(): void {
    for (const tree of this.#trees.values().filter(({ state }) => state === 'frozen')) {
      tree.state = 'dead';
      for (const call of tree.held.splice(0)) if (isWaiting(call)) signalThread(call, SIGKILL);
    }
  }
}

function addUpToLimit(files: Set<string>, file: string): void {
  if (files.size < LISTED_FILES_MAX) files.add(file);
}
