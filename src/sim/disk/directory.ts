import { defined } from '../../lib/assert.ts';
import type { SeededRandomGenerator } from '../../lib/prng.ts';
import type { DirectoryChangeSurvival } from './events.ts';
import { SimFile } from './file.ts';

interface DirectoryEntryChange {
  readonly sequence: number;
  readonly change: DirectoryChangeSurvival['change'];
  readonly name: string;
  /** The file that the name now refers to. Undefined for a removal. */
  readonly file: SimFile | undefined;
  /** The old name that a rename removes atomically. */
  readonly from?: string;
}

/** A simulated directory with its visible names, durable names and unsynced changes. */
export class SimDirectory {
  #names = new Map<string, SimFile>();
  readonly #durable = new Map<string, SimFile>();
  #dirty: DirectoryEntryChange[] = [];
  #sequence = 0;

  /** Creates a directory in which the given files are durable. */
  static fromDurableFiles(
    files: readonly { readonly name: string; readonly bytes: Uint8Array }[],
  ): SimDirectory {
    const directory = new SimDirectory();
    for (const { name, bytes } of files) {
      const file = new SimFile();
      file.append(bytes);
      file.completeSync(file.lastWriteNumber);
      directory.create(name, file);
    }
    directory.completeSync(directory.lastChangeNumber);
    return directory;
  }

  /** The sequence number of the last change, which a sync that starts now would cover. */
  get lastChangeNumber(): number {
    return this.#sequence;
  }

  get visibleFiles(): ReadonlyMap<string, SimFile> {
    return this.#names;
  }

  /** The names that survive a power failure, ignoring unsynced changes. */
  get durableFiles(): ReadonlyMap<string, SimFile> {
    return this.#durable;
  }

  findFile(name: string): SimFile | undefined {
    return this.#names.get(name);
  }

  create(name: string, file: SimFile): void {
    this.#recordNameChange({ change: 'create', name, file });
  }

  /** Renames a file, replacing any file named `to`. */
  rename(from: string, to: string): void {
    const file = defined(this.#names.get(from), `there is no file ${from}`);
    this.#recordNameChange({ change: 'rename', name: to, file, from });
  }

  remove(name: string): void {
    this.#recordNameChange({ change: 'remove', name, file: undefined });
  }

  /** Returns every file that is visible or could reappear after a crash, with one of its names. */
  listVisibleOrRevivableFiles(): ReadonlyMap<SimFile, string> {
    const files = new Map<SimFile, string>();
    for (const { name, file } of this.#dirty) if (file !== undefined) files.set(file, name);
    for (const [name, file] of this.#durable) files.set(file, name);
    for (const [name, file] of this.#names) files.set(file, name);
    return files;
  }

  /** Completes a sync of all changes up to `sequence`, and returns the affected names. */
  completeSync(sequence: number): readonly string[] {
    const changes = this.#takeUnsyncedChanges(sequence);
    for (const change of changes) applyNameChange(this.#durable, change);
    return changes.map(({ name }) => name);
  }

  /** Fails a sync: each change up to `sequence` randomly becomes durable or never does. */
  simulateFailedSync(sequence: number, random: SeededRandomGenerator): DirectoryChangeSurvival[] {
    return this.#takeUnsyncedChanges(sequence).map((change) => {
      const survived = random.integer(0, 1) === 1;
      if (survived) applyNameChange(this.#durable, change);
      return { change: change.change, name: change.name, survived };
    });
  }

  /** Simulates a power failure, which each unsynced change survives independently. */
  losePower(random: SeededRandomGenerator): DirectoryChangeSurvival[] {
    const fates = this.simulateFailedSync(Infinity, random);
    this.#names = new Map(this.#durable);
    return fates;
  }

  #recordNameChange(what: Omit<DirectoryEntryChange, 'sequence'>): void {
    this.#sequence += 1;
    const change = { ...what, sequence: this.#sequence };
    applyNameChange(this.#names, change);
    this.#dirty.push(change);
  }

  #takeUnsyncedChanges(sequence: number): DirectoryEntryChange[] {
    const taken = this.#dirty.filter((change) => change.sequence <= sequence);
    this.#dirty = this.#dirty.filter((change) => change.sequence > sequence);
    return taken;
  }
}

function applyNameChange(
  names: Map<string, SimFile>,
  { name, file, from }: DirectoryEntryChange,
): void {
  if (from !== undefined) names.delete(from);
  if (file === undefined) names.delete(name);
  else names.set(name, file);
}
