// Runs a store with a planted bug: `main.ts NAME PORT`. It serves the Raft node's `POST /txn`.
import { createServer, type IncomingMessage } from 'node:http';
import { json } from 'node:stream/consumers';
import { setTimeout } from 'node:timers/promises';
import { defined } from '../../lib/assert.ts';
import { makeRandom } from '../../lib/prng.ts';
import type { Transaction } from '../../raft/kv/transaction.ts';
import { type Session, TransactionalStore } from './store.ts';
import { PLANTED_STORES } from './stores.ts';

const [name = '', port] = process.argv.slice(2);
const { rules, source } = defined(PLANTED_STORES.get(name), `${name} is not a known planted store`);
const random = makeRandom(name);
const store = new TransactionalStore(rules, random, () => setTimeout(random.integer(1, 3)));
const sessions = new WeakMap<object, Session>();

async function handleTxnHttpRequest(
  request: IncomingMessage,
): Promise<readonly [status: number, body: object]> {
  if (request.url !== '/txn') return [request.url === '/status' ? 200 : 404, {}];
  const session = sessions.get(request.socket) ?? { revision: 0 };
  sessions.set(request.socket, session);
  try {
    const result = await store.runTransaction((await json(request)) as Transaction, session);
    return result === undefined ? [409, { error: 'aborted', definite: true }] : [200, result];
  } catch (error) {
    return [400, { error: String(error) }];
  }
}

// A session lasts as long as its connection, so idle connections stay open.
createServer({ keepAliveTimeout: 0 }, (request, response) => {
  void handleTxnHttpRequest(request).then(([status, body]) => {
    response.statusCode = status;
    return response.end(JSON.stringify(body));
  });
}).listen(Number(port), '127.0.0.1');
process.stdout.write(`PLANTED BUG ${name}: ${source}\n`);
process.stdin.on('end', () => process.exit(0)).resume();
