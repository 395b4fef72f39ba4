import type { DiscardedChanges, StorageModel } from '../../contracts/storage.ts';
import { defined } from '../../lib/assert.ts';
import { makeRandom } from '../../lib/prng.ts';
import { RunningNameChange } from './call-completion.ts';
import type { FileEvent } from './file-event.ts';
import type { NodePlace } from './name-journal.ts';
import { UndoLog } from './undo-log.ts';

/** A call whose meaning depends on another call that has not ended in time. */
export class OvertakenCall extends Error {}

interface ProcessTreeState {
  readonly state: 'running' | 'frozen' | 'dead';
}

/** A data directory with its page cache, which the processes of one or several nodes use. */
export class WatchedDirectory {
  readonly root: string;
  /** Undefined if the plan has no power failure. */
  readonly log: UndoLog | undefined;
  /** What the current fault has discarded. */
  discarded: DiscardedChanges | undefined;
  readonly #trees = new Set<ProcessTreeState>();
  #nameChange: RunningNameChange | undefined;

  constructor(place: NodePlace, model: StorageModel | undefined) {
    this.root = place.root;
    this.log = model && new UndoLog(place, model);
  }

  addTree(tree: ProcessTreeState): void {
    this.#trees.add(tree);
  }

  /** A mapping, such as that of SQLite's `-shm` file, lasts until the last process of any node has ended. */
  removeTree(tree: ProcessTreeState): void {
    this.#trees.delete(tree);
    if (this.#trees.size === 0) this.log?.endProcesses();
  }

  /** Lets time pass for the unsynced changes of nodes that make no calls. */
  writeBackOldChanges(): void {
    if (this.#trees.values().some(({ state }) => state === 'running'))
      this.log?.writeBackOldChanges();
  }

  /** The directory loses power once, however many victims use it. */
  losePower(tearSeed: string | undefined): void {
    const random = tearSeed === undefined ? undefined : makeRandom(tearSeed);
    const log = defined(this.log, 'the plan has no power failure');
    this.discarded ??= log.losePower((count) => random?.integer(0, count) ?? 0);
  }

  /** Must be called before the call is released. */
  beginNameChange(thread: number, event: FileEvent): void {
    if (this.log !== undefined)
      this.#nameChange = RunningNameChange.begin(thread, event) ?? this.#nameChange;
  }

  /** The next call of a thread shows that its change of a name has ended. */
  observeCall(thread: number): void {
    if (this.#nameChange?.thread === thread) this.#endNameChange();
  }

  /** SAFETY: a `create` that is decoded before a running rename would be undone by a removal. */
  waitForNameChange(): void {
    const change = this.#nameChange;
    if (change === undefined) return;
    const hasEnded = change.waitForEnd();
    this.#endNameChange();
    if (!hasEnded) throw new OvertakenCall();
  }

  #endNameChange(): void {
    this.#nameChange = undefined;
    this.log?.endNameChange();
  }
}
