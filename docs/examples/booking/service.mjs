// A replicated booking service. The leader stores each change of a show on a majority.
// Usage: node service.mjs LAUNCH_REQUEST_JSON
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';

const { node, host, clientPort, peerPort, peers, settings } = JSON.parse(process.argv[2]);
const size = peers.length + 1;
/** The latest version of each show: `{ term, version, seats }`. */
const shows = new Map();
const queues = new Map();
let term = 0;
let isLeader = false;
let electionAt = 0;

function postponeElection(ms = 400) {
  electionAt = Date.now() + ms + 400 * Math.random();
}

function keepNewer(name, show) {
  const known = shows.get(name) ?? { term: 0, version: 0 };
  if ((show.term - known.term || show.version - known.version) > 0) shows.set(name, show);
}

function handlePeerMessage(message) {
  if (message.term < term) return null;
  if (message.term > term) [term, isLeader] = [message.term, false];
  postponeElection();
  if (message.show !== undefined) keepNewer(message.name, message.show);
  return message.isTakeover ? [...shows] : [];
}

/** Resolves with the responses of a majority, or with null. */
function sendToMajority(message) {
  const responses = [handlePeerMessage(message)];
  const request = { method: 'POST', body: JSON.stringify(message) };
  return new Promise((resolve) => {
    if (responses[0] === null) return resolve(null);
    setTimeout(() => resolve(null), 1000);
    for (const peer of peers) {
      fetch(`http://${peer.host}:${peer.port}`, { ...request, signal: AbortSignal.timeout(1000) })
        .then((response) => response.json())
        .then((one) => one !== null && 2 * responses.push(one) > size && resolve(responses))
        .catch(() => {});
    }
  });
}

async function takeOver() {
  // No two nodes use the same term.
  const wanted = size * (Math.floor(term / size) + 1) + Number(node.slice(1)) - 1;
  const responses = await sendToMajority({ term: wanted, isTakeover: true });
  if (responses === null || term !== wanted) return;
  // The bug: without this step, a new leader lacks the bookings that it has missed.
  if (settings.takeover === 'merge') for (const entry of responses.flat()) keepNewer(...entry);
  isLeader = true;
}

async function replicate(fields) {
  const sent = term;
  if ((await sendToMajority({ term: sent, ...fields })) !== null) return true;
  if (term === sent) isLeader = false;
  return false;
}

async function handleClientRequest({ f, key: name, value }) {
  if (!isLeader) return [421, 'not the leader'];
  const { version = 0, seats = {} } = shows.get(name) ?? {};
  const isBooked = f === 'book' && !(value.seat in seats);
  const next = isBooked ? { ...seats, [value.seat]: value.who } : seats;
  const isStored = await replicate({ name, show: { term, version: version + 1, seats: next } });
  return isStored ? [200, f === 'book' ? isBooked : seats] : [503, 'no majority'];
}

async function route(request) {
  if (request.url === '/status') return [200, { role: isLeader ? 'leader' : 'follower', term }];
  if (request.url === '/step-down') {
    isLeader = false;
    postponeElection(1500);
    return [200, null];
  }
  const call = await json(request);
  const handled = Promise.resolve(queues.get(call.key)).then(() => handleClientRequest(call));
  queues.set(call.key, handled);
  return handled;
}

function listen(port, handle) {
  createServer((request, response) => {
    handle(request).then(
      ([status, body]) => response.writeHead(status).end(JSON.stringify(body)),
      () => response.destroy(),
    );
  }).listen(port, host);
}

listen(clientPort, route);
listen(peerPort, async (request) => [200, handlePeerMessage(await json(request))]);
postponeElection();
setInterval(() => {
  if (isLeader) void replicate({});
  else if (Date.now() > electionAt) void takeOver();
}, 100);
