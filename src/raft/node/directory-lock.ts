import { once } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import path from 'node:path';
import { DatabaseSync } from 'node:sqlite';

/** Another process has locked the data directory. */
export class DirectoryInUse extends Error {
  override readonly name = 'DirectoryInUse';
}

/** The file stays empty; only its lock matters. Older versions ignore it. */
const LOCK_FILE = 'owner.lock';
/** SQLite cannot open a file with a longer real path. */
const LOCK_PATH_BYTES_MAX = 500;
const SQLITE_BUSY_ERROR_CODE = 5;

/**
 * Locks a directory, creating it if necessary, until the lock is disposed or the process ends.
 *
 * Node.js has no `flock`, but its bundled SQLite takes `fcntl` locks. They work across containers
 * that share a volume and leave no stale lock after a crash.
 *
 * @throws DirectoryInUse; also file system errors
 */
export async function lockDirectory(directory: string): Promise<Disposable> {
  await createDurably(directory);
  const file = path.join(fs.realpathSync(directory), LOCK_FILE);
  if (Buffer.byteLength(file) > LOCK_PATH_BYTES_MAX) return lockWithAbstractSocket(directory);
  const database = new DatabaseSync(file);
  try {
    database.exec('BEGIN EXCLUSIVE');
  } catch (error) {
    database.close();
    const isBusy =
      error instanceof Error && 'errcode' in error && error.errcode === SQLITE_BUSY_ERROR_CODE;
    throw isBusy ? directoryInUseError(directory, error) : error;
  }
  return { [Symbol.dispose]: () => database.close() };
}

/** Linux only. The kernel releases the socket when the process exits. */
async function lockWithAbstractSocket(directory: string): Promise<Disposable> {
  const { dev, ino } = fs.statSync(directory);
  const server = net.createServer((socket) => socket.destroy());
  server.listen({ path: `\0gong-node-${dev}-${ino}` });
  try {
    await once(server, 'listening');
  } catch (error) {
    const isBusy = error instanceof Error && 'code' in error && error.code === 'EADDRINUSE';
    throw isBusy ? directoryInUseError(directory, error) : error;
  }
  server.unref();
  return { [Symbol.dispose]: () => void server.close() };
}

function directoryInUseError(directory: string, cause: unknown): DirectoryInUse {
  return new DirectoryInUse(`another process is using ${directory}`, { cause });
}

/** SAFETY: a power failure may lose a new directory with its synced files, unless its parent is synced. */
async function createDurably(directory: string): Promise<void> {
  const first = fs.mkdirSync(directory, { recursive: true });
  if (first === undefined) return;
  const existing = path.dirname(path.resolve(first));
  for (let one = path.resolve(directory); one.length > existing.length; one = path.dirname(one)) {
    await using parent = await fs.promises.open(path.dirname(one), 'r');
    await parent.sync();
  }
}
