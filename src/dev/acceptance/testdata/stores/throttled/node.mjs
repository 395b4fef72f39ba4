// A store with known performance: node.mjs PORT SETTINGS_AS_JSON
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';

// `capacity` is in requests per second. `aging` lowers it with each second, and each miss of an LRU
// cache of `cache` keys costs ten requests. Every `loseEvery`-th write is acknowledged and dropped.
const { capacity = Infinity, aging = 0, cache = Infinity, loseEvery } = JSON.parse(process.argv[3]);
// Each answer takes `delayMs` more, and the store stalls for the last tenth of each `stallEveryMs`.
const { delayMs = 0, stallEveryMs = Infinity } = JSON.parse(process.argv[3]);
const values = new Map();
const cached = new Set();
let [writes, freeMs] = [0, 0];

async function serve(request, response) {
  const { f, key, value } = JSON.parse(await text(request));
  const isMiss = !cached.delete(key) && f === 'read' && values.has(key);
  if (cached.add(key).size > cache) cached.delete(cached.values().next().value);
  const nowMs = performance.now();
  freeMs = Math.max(freeMs, nowMs) + ((isMiss ? 10 : 1) * (1000 + aging * nowMs)) / capacity;
  const phaseMs = nowMs % stallEveryMs;
  const stallMs = phaseMs > 0.9 * stallEveryMs ? stallEveryMs - phaseMs : 0;
  const waitMs = Math.max(freeMs - nowMs, stallMs) + Number(delayMs);
  if (waitMs > 0) await sleep(waitMs);
  if (f === 'write' && ++writes % loseEvery !== 0) values.set(key, value);
  const stored = values.get(key) ?? null;
  response.end(
    JSON.stringify(
      { read: stored, write: value, scan: f === 'scan' && Array(value).fill(stored) }[f],
    ),
  );
}

createServer((request, response) => {
  serve(request, response).catch(() => response.end());
}).listen(Number(process.argv[2]), '127.0.0.1');
