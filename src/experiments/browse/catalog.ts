import { readdirSync, statSync } from 'node:fs';
import path from 'node:path';
import { errorMessage } from '../../lib/text.ts';
import { UserError } from '../../lib/user-error.ts';
import { exitCodeName, listResultDirectories } from '../../report/index.ts';
import { findResultKinds, type ResultKind } from './result-kinds.ts';
import { UNFINISHED_MEANING } from '../../report/list.ts';
import type { ResultKindName } from '../../results/paths.ts';

/** A result other than a run, as `gong ls --all --json` prints it. */
export interface ListedResult {
  readonly kind: ResultKindName;
  readonly directory: string;
  /** The name of the result's page in `directory`. `gong report` writes a missing page. */
  readonly page: string;
  /** The start time, in ISO 8601 format. */
  readonly startedAt: string | null;
  /** Null if the result is unfinished or unreadable. */
  readonly exit: number | null;
  /** The exit code's name, `no end` or `unreadable`. */
  readonly meaning: string;
  readonly summary: string;
}

/** Caches a value for each directory until a file is added to, removed from or replaced in it. */
export class DirectoryCache<T> {
  readonly #known = new Map<string, { readonly changedMs: number; readonly value: Promise<T> }>();
  readonly #read: (directory: string) => Promise<T>;

  constructor(read: (directory: string) => Promise<T>) {
    this.#read = read;
  }

  /** Returns undefined if the directory was deleted in the meantime. */
  async get(directory: string): Promise<T | undefined> {
    // Results are written as new files, so they change the directory's modification time.
    const changedMs = statSync(directory, { throwIfNoEntry: false })?.mtimeMs;
    if (changedMs === undefined) return undefined;
    const known = this.#known.get(directory);
    if (known?.changedMs === changedMs) return known.value;
    const value = this.#read(directory);
    this.#known.set(directory, { changedMs, value });
    return value;
  }

  forget(directory: string): void {
    this.#known.delete(directory);
  }
}

/** Lists the results other than runs, newest first. A corrupt result is listed as unreadable. */
export async function listResults(
  resultsDir: string,
  cache: DirectoryCache<readonly ListedResult[]> = new DirectoryCache(readResultsIn),
): Promise<readonly ListedResult[]> {
  const results: ListedResult[] = [];
  for (const directory of await listResultDirectories(resultsDir)) {
    results.push(...((await cache.get(directory).catch(() => undefined)) ?? []));
  }
  return results.toSorted((a, b) => (b.startedAt ?? '').localeCompare(a.startedAt ?? ''));
}

export async function readResultsIn(directory: string): Promise<readonly ListedResult[]> {
  const files = readdirSync(directory);
  const kinds = findResultKinds(directory, (name) => files.includes(name));
  return Promise.all(kinds.map((kind) => readListedResult(kind, directory, files)));
}

async function readListedResult(
  { name, page, summarize }: ResultKind,
  directory: string,
  files: readonly string[],
): Promise<ListedResult> {
  const listed = { kind: name, directory, page, startedAt: parseNameTime(directory) };
  try {
    const { exit, summary, startedAt = listed.startedAt } = await summarize(directory, files);
    const meaning = exit === null ? UNFINISHED_MEANING : exitCodeName(exit);
    return { ...listed, startedAt, exit, meaning, summary };
  } catch (error) {
    return { ...listed, exit: null, meaning: 'unreadable', summary: describeCause(error) };
  }
}

/** Returns why a result cannot be read, without the advice that a command prints. */
export function describeCause(error: unknown): string {
  return error instanceof UserError ? error.why : errorMessage(error);
}

function parseNameTime(directory: string): string | null {
  const [, year, month, day, hour, minute, second] =
    /^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z/.exec(path.basename(directory)) ?? [];
  return year === undefined ? null : `${year}-${month}-${day}T${hour}:${minute}:${second}.000Z`;
}

/** Returns a name such as `nightly/20261221T141223Z-1`. */
export function nameOfResult(directory: string): string {
  return `${path.basename(path.dirname(directory))}/${path.basename(directory)}`;
}
