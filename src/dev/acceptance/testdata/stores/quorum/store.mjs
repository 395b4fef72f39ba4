// Linearizable registers without a leader (Attiya, Bar-Noy and Dolev 1995), with the API of
// store_api.py. Usage: store.mjs LAUNCH_REQUEST_JSON [--init]
import { randomUUID } from 'node:crypto';
import fs from 'node:fs';
import { createServer, request as send } from 'node:http';
import { json } from 'node:stream/consumers';

const { host, clientPort, peerPort, peers, dataDir } = JSON.parse(process.argv[2]);
const file = `${dataDir}/journal`;
// Only the first start may create the journal, because a node without its data must not vote.
const journal = fs.openSync(file, process.argv[3] === '--init' ? 'wx+' : 'r+');
fs.fsyncSync(fs.openSync(dataDir, 'r'));
const registers = new Map();
for (const line of fs.readFileSync(journal, 'utf8').split('\n')) {
  // A full disk or a power failure may have torn a record.
  if (line.endsWith('}')) registers.set(JSON.parse(line).key, JSON.parse(line));
}

const isNewer = (a, b) => a.version > b.version || (a.version === b.version && a.id > b.id);

/** Stores the record if it is newer, and returns the current one. */
function exchange(record) {
  const current = registers.get(record.key) ?? { ...record, version: 0, id: '', value: null };
  if (!isNewer(record, current)) return current;
  fs.writeFileSync(journal, `\n${JSON.stringify(record)}`);
  fs.fsyncSync(journal);
  registers.set(record.key, record);
  return record;
}

function exchangeWithPeer({ host, port }, record) {
  const options = { host, port, method: 'POST', signal: AbortSignal.timeout(1000) };
  return new Promise((resolve, reject) => {
    const receive = (response) =>
      void json(response).then(response.statusCode === 200 ? resolve : reject, reject);
    send(options, receive).on('error', reject).end(JSON.stringify(record));
  });
}

/** Returns the newest record of a majority. */
function exchangeWithMajority(record) {
  const all = [Promise.try(exchange, record), ...peers.map((to) => exchangeWithPeer(to, record))];
  const [records, errors] = [[], []];
  return new Promise((resolve, reject) => {
    const accept = (one) => {
      if (2 * records.push(one) > all.length)
        resolve(records.reduce((a, b) => (isNewer(a, b) ? a : b)));
    };
    const fail = (error) => 2 * errors.push(error) >= all.length && reject(error);
    for (const one of all) one.then(accept, fail);
  });
}

async function execute({ f, key, value }) {
  const newest = await exchangeWithMajority({ key, version: 0, id: '' });
  const written = { key, value, version: newest.version + 1, id: randomUUID() };
  await exchangeWithMajority(f === 'read' ? newest : written);
  return newest.value;
}

function serve(port, routes) {
  createServer((request, response) => {
    const route = routes[request.url];
    if (route === undefined) {
      response.writeHead(404).end('"no such path"');
      return;
    }
    void (request.method === 'GET' ? Promise.resolve() : json(request)).then(route).then(
      (result) => response.end(JSON.stringify(result)),
      (error) => response.writeHead(500).end(JSON.stringify(String(error))),
    );
  }).listen(port, host);
}

serve(peerPort, { '/': exchange });
serve(clientPort, { '/': exchange, '/status': () => ({}), '/op': execute });
