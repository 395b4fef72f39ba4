import { defined } from '../../lib/assert.ts';
import { LOG_START } from '../../raft/core/log.ts';
import { NO_CONFIGURATION } from '../../raft/core/configuration.ts';
import { decodeConfiguration } from '../../raft/core/configuration-codec.ts';
import type { Entry, LogPosition, Term, Configuration } from '../../raft/core/types.ts';

/** A configuration and the index at which it takes effect. */
export interface IndexedConfiguration {
  readonly index: number;
  readonly configuration: Configuration;
}

/** An observer's mirror of a node's log, either in memory or on disk. */
export class LogMirror {
  #base: LogPosition = LOG_START;
  /** The entries, starting at index `base.index + 1`. */
  #entries: Entry[] = [];
  #bytes = 0;
  /**
   * The configurations by ascending index, starting with the one at the base. They are tracked
   * independently of the Raft core.
   */
  #configurations: IndexedConfiguration[];

  /** @param first - the configuration before the first entry */
  constructor(first: Configuration = NO_CONFIGURATION) {
    this.#configurations = [{ index: 0, configuration: first }];
  }

  get base(): LogPosition {
    return this.#base;
  }

  get lastIndex(): number {
    return this.#base.index + this.#entries.length;
  }

  /** The last entry's position, or the base of an empty log. */
  get lastPosition(): LogPosition {
    return this.#entries.at(-1) ?? this.#base;
  }

  /** The total size of the entries' data. */
  get entryBytes(): number {
    return this.#bytes;
  }

  /** Returns the data size of the entries up to `index`, in linear time. */
  bytesUpTo(index: number): number {
    return totalEntryBytes(this.#entries.slice(0, Math.max(0, index - this.#base.index)));
  }

  entryAt(index: number): Entry | undefined {
    return this.#entries[index - this.#base.index - 1];
  }

  /** Returns the term at `index`, or undefined if the entry is missing or compacted. */
  termAt(index: number): Term | undefined {
    return index === this.#base.index ? this.#base.term : this.entryAt(index)?.term;
  }

  /**
   * @param position - must be committed, since positions before the base are assumed to be in a
   *   snapshot
   */
  containsPosition(position: LogPosition): boolean {
    if (position.index < this.#base.index) return true;
    return this.termAt(position.index) === position.term;
  }

  /** The configuration after the last entry (§6). */
  get configuration(): Configuration {
    return this.configurationAt(Infinity).configuration;
  }

  /** Returns the last configuration at or before `index`. */
  configurationAt(index: number): IndexedConfiguration {
    const found = this.#configurations.findLast((one) => one.index <= index);
    return defined(found ?? this.#configurations[0], 'the log has no cluster configuration');
  }

  /** @param configuration - the configuration at the base */
  reset(base: LogPosition, entries: readonly Entry[], configuration: Configuration): void {
    this.#base = base;
    this.#entries = [];
    this.#bytes = 0;
    this.#configurations = [{ index: base.index, configuration }];
    for (const entry of entries) this.truncateAndAppendEntry(entry);
  }

  /** Discards the entries up to and including `base`. */
  compactUpTo(base: LogPosition): void {
    if (base.index <= this.#base.index) return;
    const { configuration } = this.configurationAt(base.index);
    this.#configurations = [
      { index: base.index, configuration },
      ...this.#configurations.filter(({ index }) => index > base.index),
    ];
    const count = base.index - this.#base.index;
    this.#bytes -= totalEntryBytes(this.#entries.slice(0, count));
    this.#entries = this.#entries.slice(count);
    this.#base = base;
  }

  /** Stores an entry at its index, truncating the log from there, unless that would leave a gap. */
  truncateAndAppendEntry(entry: Entry): void {
    const at = entry.index - this.#base.index - 1;
    // Entries before the base are in a snapshot.
    if (at < 0 || at > this.#entries.length) return;
    if (at < this.#entries.length) {
      this.#bytes -= totalEntryBytes(this.#entries.slice(at));
      this.#entries.length = at;
      while ((this.#configurations.at(-1)?.index ?? 0) >= entry.index) this.#configurations.pop();
    }
    this.#entries.push(entry);
    this.#bytes += entry.data.length;
    if (entry.kind === 'configuration') {
      const configuration = decodeConfiguration(entry.data);
      this.#configurations.push({ index: entry.index, configuration });
    }
  }

  copy(): LogMirror {
    const copy = new LogMirror();
    copy.#base = this.#base;
    copy.#entries = [...this.#entries];
    copy.#bytes = this.#bytes;
    copy.#configurations = [...this.#configurations];
    return copy;
  }
}

function totalEntryBytes(entries: readonly Entry[]): number {
  return entries.reduce((sum, { data }) => sum + data.length, 0);
}

/** Formats a position as `entry 7 of term 3`. */
export function formatPosition({ index, term }: LogPosition): string {
  return `entry ${index} of term ${term}`;
}
