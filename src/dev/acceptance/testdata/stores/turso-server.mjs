// Serves Turso in MVCC mode, with its default checkpoint threshold: node server.mjs PORT FILE
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import { connect } from '@tursodatabase/database';

const [port, file] = process.argv.slice(2);
const db = await connect(file);
await db.all("PRAGMA journal_mode = 'mvcc'");
await db.all('PRAGMA synchronous = FULL');
await db.all('CREATE TABLE IF NOT EXISTS kv (k TEXT PRIMARY KEY, v TEXT)');

async function perform({ f, key, value }) {
  if (f === 'write') {
    await db.all('REPLACE INTO kv VALUES (?, ?)', key, JSON.stringify(value));
    return { type: 'ok' };
  }
  const [row] = await db.all('SELECT v FROM kv WHERE k = ?', key);
  return { type: 'ok', value: JSON.parse(row?.v ?? 'null') };
}

/** The connection runs one statement at a time. */
let previous = Promise.resolve();

async function answer(request) {
  const call = await json(request);
  const result = previous.then(() => perform(call));
  previous = result.catch(() => {});
  return result;
}

createServer((request, response) => {
  if (request.method === 'GET') response.end();
  else
    void answer(request)
      .catch((error) => ({ type: 'info', error: error.message }))
      .then((result) => response.end(JSON.stringify(result)));
}).listen(Number(port), '127.0.0.1');
