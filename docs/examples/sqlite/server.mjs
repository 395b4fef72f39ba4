// Serves the SQLite of Node.js over HTTP: node server.mjs PORT FILE JOURNAL_MODE SYNCHRONOUS
import { createServer } from 'node:http';
import { DatabaseSync } from 'node:sqlite';
import { json } from 'node:stream/consumers';

const [port, file, journal, synchronous] = process.argv.slice(2);
const db = new DatabaseSync(file, { timeout: 200 });
const isBusy = (error) => (error.errcode & 0xff) === 5;

// Another process may hold a lock, for example while it recovers the database.
for (let isOpen = false; !isOpen;) {
  try {
    db.exec(`PRAGMA synchronous = ${synchronous}; PRAGMA journal_mode = ${journal};
      PRAGMA wal_autocheckpoint = 100; CREATE TABLE IF NOT EXISTS kv (k TEXT PRIMARY KEY, v TEXT)`);
    isOpen = true;
  } catch (error) {
    if (!isBusy(error)) throw error;
  }
}

/** Each operation is one statement, and so one transaction. */
function perform({ f, key, value }) {
  const run = (sql, ...values) =>
    db.prepare(sql).run(key, ...values.map((one) => JSON.stringify(one))).changes > 0;
  if (f === 'read')
    return { value: JSON.parse(db.prepare('SELECT v FROM kv WHERE k = ?').get(key)?.v ?? 'null') };
  if (f === 'write') return void run('REPLACE INTO kv VALUES (?, ?)', value);
  const [from, to] = value;
  if (from === null) return { applied: run('INSERT OR IGNORE INTO kv VALUES (?, ?)', to) };
  return { applied: run('UPDATE kv SET v = ?3 WHERE k = ?1 AND v = ?2', from, to) };
}

async function answer(request) {
  try {
    return { type: 'ok', ...perform(await json(request)) };
  } catch (error) {
    // After an I/O error, the commit may still be in the files.
    return { type: isBusy(error) ? 'fail' : 'info', error: error.message };
  }
}

createServer((request, response) => {
  if (request.method === 'GET') response.end();
  else void answer(request).then((result) => response.end(JSON.stringify(result)));
}).listen(Number(port), '127.0.0.1');
