import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { makeFileWriteError } from '../../results/write-error.ts';
import { defined } from '../../lib/assert.ts';
import { getOrCreate } from '../../lib/get-or-create.ts';
import {
  type LoggedAncestry,
  type LoggedReplay,
  type LoggedRun,
  type NightlyLogLine,
  type NightlyStartOrEndEntry,
  type ShardMergeEntry,
  parseLogLine,
} from './log-line.ts';
import { EXIT } from '../../lib/exit-codes.ts';

const STORE_UNTESTED_EXIT_CODES: ReadonlySet<number | null> = new Set([
  null,
  EXIT.usage,
  EXIT.bug,
  EXIT.infrastructure,
]);

export function isMark(line: NightlyLogLine): line is NightlyStartOrEndEntry {
  return line.type === 'begin' || line.type === 'end';
}

/**
 * The append-only log of all nightly runs, with one line per finished run. A line torn by a kill is
 * ignored, so that run counts as not done.
 */
export class NightlyLog {
  readonly #path: string;
  readonly #lines: NightlyLogLine[] = [];
  /** The positions of the lines of each nightly run, so that a merge need not visit the others. */
  readonly #positions = new Map<string, number[]>();
  #isTorn: boolean;

  /** @throws UserError (`usage`, GONG-E368) for a malformed line */
  constructor(path: string) {
    this.#path = path;
    const texts = readTextLines(path);
    this.#isTorn = (texts.at(-1) ?? '') !== '';
    for (const [i, text] of texts.entries())
      for (const line of toLogLines(text, path, i + 1)) this.#remember(line);
    for (const line of this.#lines) if (line.type === 'merged') this.#applyShardMerge(line);
  }

  get runs(): readonly LoggedRun[] {
    return this.#lines.filter((line) => line.type === 'run');
  }

  get marks(): readonly NightlyStartOrEndEntry[] {
    return this.#lines.filter(isMark);
  }

  get replays(): readonly LoggedReplay[] {
    return this.#lines.filter((line) => line.type === 'replay');
  }

  get ancestry(): readonly LoggedAncestry[] {
    return this.#lines.filter((line) => line.type === 'ancestry');
  }

  /** Changes whenever a line is added. */
  get size(): number {
    return this.#lines.length;
  }

  /** Appends other machines' logs, without duplicates. @throws UserError GONG-E041, GONG-E368 */
  importLogs(others: readonly string[]): void {
    const known = new Set(readTextLines(this.#path));
    for (const other of others) {
      for (const [i, text] of readTextLines(other).entries()) {
        if (known.has(text)) continue;
        known.add(text);
        for (const line of toLogLines(text, other, i + 1)) this.add(line);
      }
    }
  }

  /** @throws UserError GONG-E041 if the write fails; the line still stays in memory */
  add(line: NightlyLogLine): void {
    this.#remember(line);
    if (line.type === 'merged') this.#applyShardMerge(line);
    try {
      appendFileSync(this.#path, `${this.#isTorn ? '\n' : ''}${JSON.stringify(line)}\n`);
    } catch (cause) {
      throw makeFileWriteError(this.#path, cause);
    }
    this.#isTorn = false;
  }

  #remember(line: NightlyLogLine): void {
    if (line.type !== 'merged')
      getOrCreate(this.#positions, line.night, () => []).push(this.#lines.length);
    this.#lines.push(line);
  }

  #applyShardMerge({ night, shards }: ShardMergeEntry): void {
    const moved = [...new Set(shards)].flatMap((shard) => this.#positions.get(shard) ?? []);
    for (const shard of shards) this.#positions.delete(shard);
    for (const position of moved) {
      const line = defined(this.#lines[position], 'the log has no such line');
      // A killed shard must not be resumed, because its results are already published.
      this.#lines[position] = isMark(line)
        ? { ...line, type: 'end', night, shardNight: line.night }
        : { ...line, night };
      getOrCreate(this.#positions, night, () => []).push(position);
    }
  }
}

/**
 * Returns the lines of a log as written, without applying merges. A missing log has no lines.
 *
 * @throws UserError (`usage`, GONG-E368) for a malformed line
 */
export function readLogLines(path: string): readonly NightlyLogLine[] {
  return readTextLines(path).flatMap((text, i) => toLogLines(text, path, i + 1));
}

function toLogLines(text: string, path: string, lineNumber: number): readonly NightlyLogLine[] {
  const line = parseLogLine(text, path, lineNumber);
  return line === undefined ? [] : [line];
}

function readTextLines(path: string): readonly string[] {
  return existsSync(path) ? readFileSync(path, 'utf8').split('\n') : [];
}

/** Returns true if a run got far enough to test the store. `exit` is null if the run was killed. */
export function didRunTestStore(exit: number | null): boolean {
  return !STORE_UNTESTED_EXIT_CODES.has(exit);
}

/** Returns true if a search has passed, and so says that the store had no finding. */
export function hasTestedStore({ purpose, exit, hunt }: LoggedRun): boolean {
  return (
    purpose === 'search' && exit === EXIT.pass && (hunt === undefined || hunt.trials.passed > 0)
  );
}

/** Returns true for the exit codes that indicate a bug in the store: a violation or a node crash. */
export function isViolationOrCrashExit(exit: number | null): boolean {
  return exit === EXIT.violation || exit === EXIT.nodeCrashed;
}
