// A primary that sends each write to its replica after a delay: node.mjs PORT ROLE REPLICA_URL LAG_MS
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';

const [port, role, replica, lagMs] = process.argv.slice(2);
const values = new Map();
let requests = 0;
let replicated = Promise.resolve();

function replicate(key, body) {
  const due = new Promise((resolve) => setTimeout(resolve, Number(lagMs)));
  replicated = Promise.all([replicated, due]).then(() =>
    fetch(`${replica}${key}`, { method: 'POST', body }).then((response) => response.text()),
  );
}

async function serve(request, response) {
  const { method, url: key } = request;
  if (method !== 'POST') requests++;
  if (method === 'GET') return response.end(key === '/role' ? role : (values.get(key) ?? 'null'));
  if (method === 'PUT' && role !== 'leader') return response.writeHead(403).end();
  const body = await text(request);
  values.set(key, body);
  if (method === 'PUT') replicate(key, body);
  return response.end();
}

createServer((request, response) => {
  serve(request, response).catch(() => response.destroy());
}).listen(Number(port), '127.0.0.1');

setInterval(() => {
  process.stdout.write(`${JSON.stringify({ requests, keys: values.size })}\n`);
  requests = 0;
}, 1000);
