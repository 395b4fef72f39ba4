import { defined } from '../../lib/assert.ts';
import { decodeConfiguration } from './configuration-codec.ts';
import {
  type Entry,
  type LogIndex,
  logIndex,
  type LogPosition,
  type Configuration,
} from './types.ts';

interface IndexedConfiguration {
  readonly index: LogIndex;
  readonly configuration: Configuration;
}

/**
 * Tracks which configuration is in effect at each log index. SAFETY (Raft §6): a configuration
 * takes effect when its entry is appended, committed or not, and is undone if that entry is
 * truncated.
 */
export class ConfigurationHistory {
  /** Ordered by index. The first configuration is the one in effect at the log's base. */
  #history: IndexedConfiguration[];

  constructor(base: LogPosition, configuration: Configuration) {
    this.#history = [{ index: base.index, configuration }];
  }

  get current(): Configuration {
    return this.#last.configuration;
  }

  /** The configuration before the current one, or the current one if no earlier one is known. */
  get previous(): Configuration {
    return (this.#history.at(-2) ?? this.#last).configuration;
  }

  /** The index of the current configuration's entry, or the log base if it was compacted. */
  get currentIndex(): LogIndex {
    return this.#last.index;
  }

  /** Returns the configuration in effect at `index`, which must not precede the log base. */
  at(index: LogIndex): Configuration {
    const found = this.#history.findLast((since) => since.index <= index);
    return defined(found, () => `no configuration is known at index ${index}`).configuration;
  }

  onAppended(entries: readonly Entry[]): void {
    for (const { kind, index, data } of entries) {
      if (kind !== 'configuration') continue;
      this.#history.push({ index, configuration: decodeConfiguration(data) });
    }
  }

  /** Drops the configurations at index `from` and later. */
  onTruncated(from: LogIndex): void {
    while (this.#history.length > 1 && this.#last.index >= from) this.#history.pop();
  }

  onCompacted(base: LogPosition): void {
    const configuration = this.at(base.index);
    const later = this.#history.filter((since) => since.index > base.index);
    this.#history = [{ index: logIndex(base.index), configuration }, ...later];
  }

  /** Resets the history after a snapshot has replaced the whole log. */
  reset(base: LogPosition, configuration: Configuration): void {
    this.#history = [{ index: base.index, configuration }];
  }

  get #last(): IndexedConfiguration {
    return defined(this.#history.at(-1), 'the configuration history must not be empty');
  }
}
