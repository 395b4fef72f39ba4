/**
 * A store of registers, sets and lists that survives kills, for long runs. It reads one JSON request
 * per line. Usage: `node durable-store.ts PORT DATA_DIRECTORY SETTINGS_JSON`.
 */
import { mkdirSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { DatabaseSync } from 'node:sqlite';

/** Flaws are counted in writes, so that they do not depend on the speed of the machine. */
interface DurableStoreSettings {
  /** A key is lost when this many writes have followed its last one. */
  readonly forgetAfter?: string;
  /** After this many writes, every tenth one is acknowledged and dropped. */
  readonly loseAfter?: string;
  /** All data is lost at these events: `restart`, `resume`, or `restart+resume`. */
  readonly forgetAt?: string;
  /** Every Nth transaction loses its connection, and commits `lateBy` writes later. No flaw. */
  readonly lateEvery?: string;
  readonly lateBy?: string;
}

type MicroOp = readonly [kind: string, key: string, value: unknown];

interface StoreRequest {
  readonly f: string;
  readonly key: string;
  readonly value: unknown;
  /** The value of a key that was never written. */
  readonly absent: unknown;
}

const [port = '', directory = '', json = '{}'] = process.argv.slice(2);
const settings: DurableStoreSettings = JSON.parse(json);
const setting = (name: keyof DurableStoreSettings): number => Number(settings[name] ?? Infinity);

mkdirSync(directory, { recursive: true });
const database = new DatabaseSync(join(directory, 'store.db'));
// A killed process leaves the page cache intact, so the store needs no sync.
database.exec(`
  PRAGMA locking_mode = EXCLUSIVE; PRAGMA journal_mode = WAL; PRAGMA synchronous = OFF;
  PRAGMA wal_autocheckpoint = 32;
  CREATE TABLE IF NOT EXISTS cells (key TEXT PRIMARY KEY, value TEXT, written INTEGER)`);
const forget = (): void => database.exec('DELETE FROM cells');
if (settings.forgetAt?.includes('restart')) forget();
if (settings.forgetAt?.includes('resume')) process.on('SIGCONT', forget);
const select = database.prepare('SELECT value FROM cells WHERE key = ? AND written > ?');
const replace = database.prepare('REPLACE INTO cells VALUES (?, ?, ?)');
let writes = Number(database.prepare('SELECT max(written) AS n FROM cells').get()?.['n'] ?? 0);
let transactions = 0;
const late: { readonly request: StoreRequest; readonly dueAt: number }[] = [];

function apply({ f, key, value, absent }: StoreRequest): object {
  const get = (name: string): unknown => {
    const row = select.get(name, writes - setting('forgetAfter'));
    return row === undefined ? absent : JSON.parse(String(row['value']));
  };
  const put = (name: string, next: unknown): void => {
    if (++writes <= setting('loseAfter') || writes % 10 !== 0)
      replace.run(name, JSON.stringify(next), writes);
  };
  const append = (name: string, element: unknown) => put(name, [get(name), element].flat());
  if (f === 'read') return { value: get(key) };
  if (f === 'txn') {
    const steps = (value as readonly MicroOp[]).map((step): MicroOp => {
      const [kind, name, written] = step;
      if (kind === 'r') return [kind, name, get(name)];
      (kind === 'w' ? put : append)(name, written);
      return step;
    });
    return { value: steps };
  }
  if (f === 'cas') {
    const [from, to] = value as readonly unknown[];
    if (get(key) !== from) return { applied: false };
    put(key, to);
    return { applied: true };
  }
  (f === 'add' ? append : put)(key, value);
  return {};
}

function commit(request: StoreRequest): object {
  database.exec('BEGIN');
  const result = apply(request);
  database.exec('COMMIT');
  return result;
}

createServer({ noDelay: true }, (socket) => {
  socket.on('error', () => socket.destroy());
  const lines = createInterface({ input: socket }).on('error', () => socket.destroy());
  lines.on('line', (line) => {
    const request: StoreRequest = JSON.parse(line);
    const due = (late[0]?.dueAt ?? Infinity) <= writes ? late.shift() : undefined;
    if (due !== undefined) commit(due.request);
    if (request.f === 'txn' && ++transactions % setting('lateEvery') === 0) {
      late.push({ request, dueAt: writes + setting('lateBy') });
      socket.destroy();
    } else {
      const result = request.f === 'ping' ? {} : commit(request);
      socket.write(`${JSON.stringify({ type: 'ok', ...result })}\n`);
    }
  });
}).listen(Number(port), '127.0.0.1');
