// Exercises all entry points, and prints results that must not depend on the Node version.
// The argument is the directory of the checker's golden histories.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';

const iterator = Object.getPrototypeOf(Object.getPrototypeOf([].values()));
const builtIns = [Array, Map, Object, Promise, Set, String, Symbol, URL].flatMap((one) => [
  one,
  one.prototype,
]);
const listMembers = () =>
  [globalThis, JSON, iterator, ...builtIns].map((one) => Object.getOwnPropertyNames(one));
const before = listMembers();
const checker = await import('gong/checker');
const { defineConfig } = await import('gong/config');
const { HttpClient } = await import('gong/target');
assert.deepEqual(listMembers(), before);

const print = (...values) => process.stdout.write(`${JSON.stringify(values)}\n`);
const budget = { now: () => 0, deadlineNs: Infinity, memoryBytesMax: 2 ** 30 };

const directory = process.argv[2];
for (const file of readdirSync(directory)) {
  const [, name, kind] = /^(.*)-(valid|changed|lost-write)\.jsonl$/.exec(file) ?? [];
  if (name === undefined) continue;
  const { events } = await checker.readJsonl([readFileSync(`${directory}/${file}`)]);
  const { operations } = checker.pair(events).history;
  const { valid, keys } = checker.checkHistory(operations, checker.MODELS.get(name), budget);
  assert.equal(valid, kind === 'valid', file);
  print(file, ...keys.map(({ sentence }) => sentence));
}

// These two values round to the same double.
const inexact =
  Buffer.from(`{"index":0,"time":0,"type":"invoke","process":1,"f":"write","value":36028797018963969}
{"index":1,"time":1,"type":"ok","process":1,"f":"write","value":36028797018963969}
{"index":2,"time":2,"type":"invoke","process":1,"f":"read","value":null}
{"index":3,"time":3,"type":"ok","process":1,"f":"read","value":36028797018963970}
`);
assert.equal((await checker.readJsonl([inexact])).ok, false);
const json = checker.openColumns('json', {});
json.push(inexact);
const table = new checker.Table(json.finish().history.columns);
assert.equal(checker.checkKey(table, checker.MODELS.get('register'), budget).valid, false);

const writeSkew = new checker.TransactionReader();
writeSkew.push(
  Buffer.from(`{:type :invoke, :process 1, :value [[:r :a nil] [:w :b 1]]}
{:type :invoke, :process 2, :value [[:r :b nil] [:w :a 2]]}
{:type :ok, :process 1, :value [[:r :a nil] [:w :b 1]]}
{:type :ok, :process 2, :value [[:r :b nil] [:w :a 2]]}`),
);
const { history } = writeSkew.finish();
for (const level of ['read-committed', 'causal', 'snapshot-isolation', 'serializable']) {
  const { valid, anomalies } = checker.judgeIsolation(history, level);
  assert.equal(valid, level !== 'serializable', level);
  print(level, anomalies);
}

const server = createServer(({ url, headers }, response) => {
  if (url === '/old') response.writeHead(307, { location: '/new' });
  response.end(headers['x-name']);
});
await once(server.listen(0, '127.0.0.1'), 'listening');
const http = new HttpClient(`http://127.0.0.1:${server.address().port}`, { followRedirects: true });
const answer = await http.request(
  { method: 'GET', path: '/old', headers: { 'x-name': 'gong' } },
  120e9,
);
assert.deepEqual(
  [answer.status, answer.body, answer.headers['content-length']],
  [200, 'gong', '4'],
);
await http.close();
server.close();

print(defineConfig({ suites: {} }));
