import { createHash } from 'node:crypto';
import {
  appendFileSync,
  existsSync,
  lstatSync,
  mkdirSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import path from 'node:path';
import { usageError } from '../../lib/failure-message.ts';
import { UserError } from '../../lib/user-error.ts';
import { makeFileWriteError } from '../../results/write-error.ts';

/** Lists the files that Gong wrote, in the format of `sha256sum`. */
const RECORD_FILE = 'gong-site.sha256';
const RECORD_LINE_PATTERN = /^[\da-f]{64} {2}(.+)$/;
const WRITE_FIX = 'pass a writable directory with enough free space to --site';

/**
 * The output directory of a static site, which may also hold files of the user.
 *
 * SAFETY: a file is replaced or deleted only if the record lists its path with the hash of its
 * present content, and only if no symbolic link leads to it.
 */
export class SiteDirectory {
  readonly #root: string;
  readonly #recorded: ReadonlySet<string>;
  readonly #written = new Map<string, string>();

  /**
   * @param root - an absolute path without symbolic links; it need not exist
   * @throws UserError (`usage`, GONG-E297)
   */
  constructor(root: string) {
    this.#root = root;
    const record = path.join(root, RECORD_FILE);
    const found = lstatSync(record, { throwIfNoEntry: false });
    const lines = found?.isFile() ? readFileSync(record, 'utf8').split('\n').filter(Boolean) : [];
    if (found?.isFile() === false || !lines.every((line) => RECORD_LINE_PATTERN.test(line)))
      throw foreignFileError(record);
    this.#recorded = new Set(lines);
  }

  /** @throws UserError (`usage`, GONG-E297) if a file of the user has this name */
  assertWritable(name: string): void {
    const file = path.join(this.#root, name);
    const isFree = lstatSync(file, { throwIfNoEntry: false }) === undefined;
    if (resolveLinks(file) !== file || !(isFree || this.#isOwn(name))) throw foreignFileError(file);
  }

  hasForeignFile(name: string): boolean {
    return existsSync(path.join(this.#root, name)) && !this.#isOwn(name);
  }

  /** @throws UserError (`usage`, GONG-E297; `infrastructure`, GONG-E041) */
  write(name: string, content: string | Buffer): void {
    const file = path.join(this.#root, name);
    const temporary = `${file}.${process.pid}.tmp`;
    const line = formatRecordLine(name, content);
    try {
      this.assertWritable(name);
      mkdirSync(path.dirname(file), { recursive: true });
      // The file is recorded first, so that the next export can replace an interrupted one.
      appendFileSync(path.join(this.#root, RECORD_FILE), `${line}\n`);
      writeFileSync(temporary, content, { flag: 'wx' });
      renameSync(temporary, file);
    } catch (error) {
      throw error instanceof UserError ? error : makeFileWriteError(file, error, WRITE_FIX);
    }
    this.#written.set(name, line);
  }

  /** Deletes the files that only earlier exports wrote. Returns the names of the written files. */
  finish(): readonly string[] {
    try {
      for (const line of this.#recorded) {
        const [, name = ''] = RECORD_LINE_PATTERN.exec(line) ?? [];
        if (!this.#written.has(name) && this.#isOwn(name)) this.#remove(name);
      }
      const lines = Array.from(this.#written.values(), (line) => `${line}\n`);
      writeFileSync(path.join(this.#root, RECORD_FILE), lines.join(''));
    } catch (error) {
      throw makeFileWriteError(this.#root, error, WRITE_FIX);
    }
    return [...this.#written.keys(), RECORD_FILE];
  }

  #isOwn(name: string): boolean {
    const file = path.join(this.#root, name);
    if (!isInside(this.#root, file) || resolveLinks(file) !== file) return false;
    const isFile = lstatSync(file, { throwIfNoEntry: false })?.isFile() === true;
    return isFile && this.#recorded.has(formatRecordLine(name, readFileSync(file)));
  }

  #remove(name: string): void {
    rmSync(path.join(this.#root, name));
    try {
      for (let parent = path.dirname(name); parent !== '.'; parent = path.dirname(parent))
        rmdirSync(path.join(this.#root, parent));
    } catch {
      // The directory still has other files.
    }
  }
}

function formatRecordLine(name: string, content: string | Buffer): string {
  return `${createHash('sha256').update(content).digest('hex')}  ${name}`;
}

/** Returns the absolute path without symbolic links. The last segments need not exist. */
export function resolveLinks(file: string): string {
  if (existsSync(file)) return realpathSync(file);
  const absolute = path.resolve(file);
  return path.join(resolveLinks(path.dirname(absolute)), path.basename(absolute));
}

/** Returns true if `file` is `directory` or lies below it. */
export function isInside(directory: string, file: string): boolean {
  return path.relative(directory, file).split(path.sep)[0] !== '..';
}

function foreignFileError(file: string): UserError {
  return usageError({
    code: 'GONG-E297',
    what: `the site would overwrite ${file}`,
    why: 'Gong did not write this file, the file has changed since, or its path has a symbolic link',
    fix: 'move the file away, or pass a new or empty directory to --site',
  });
}
