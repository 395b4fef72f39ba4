// One node with a log. It writes each record 300 ms late, so a kill loses only a short suffix.
import { appendFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';

const [port, dir, settings] = process.argv.slice(2);
const { bug } = JSON.parse(settings);
const log = `${dir}/log`;
const isRestarted = existsSync(log);
if (!isRestarted || bug === 'wipe') writeFileSync(log, '');
const records = readFileSync(log, 'utf8')
  .split('\n')
  .slice(0, -1)
  .map((line) => JSON.parse(line));
// torn: the recovery applies only the first write of each transaction.
const data = new Map(records.flatMap((writes) => (bug === 'torn' ? writes.slice(0, 1) : writes)));
let [count, firstMs] = [0];
const age = () => performance.now() - (firstMs ??= performance.now());

function execute({ f, key, value, model }, get, set) {
  const empty = model.includes('counter') ? 0 : /set|list|queue/.test(model) ? [] : null;
  const old = get(key) ?? empty;
  if (f === 'read' || f === 'get') return { value: old };
  if (f === 'write' || f === 'put' || f === 'delete') return set(key, value);
  if (f === 'cas') return old === value[0] ? set(key, value[1]) : { applied: false };
  if (f === 'incr') return set(key, old + value) ?? { value: old + value };
  if (f === 'dequeue' && old.length > 0) set(key, old.slice(1));
  if (f === 'dequeue') return { value: old[0] ?? null };
  if (f !== 'txn') return set(key, Array.isArray(old) ? [...old, value] : (old ?? '') + value);
  if (value.some(([step, k, v]) => step === 'if' && (get(k) ?? null) !== v))
    return { applied: false };
  return {
    value: value.map(([step, k, v]) => {
      if (step === 'r' || step === 'read') return [step, k, get(k) ?? empty];
      if (step !== 'if') set(k, step === 'append' ? [...(get(k) ?? []), v] : v);
      return [step, k, v];
    }),
  };
}

async function perform(call) {
  const writes = new Map();
  const result = execute(
    call,
    (k) => (writes.has(k) ? writes : data).get(k),
    (k, v) => void writes.set(k, v),
  );
  if (writes.size === 0) return result;
  // drop: from 3 s after a restart, every fifth change is acknowledged and discarded. early: the same before the kill.
  const drops =
    bug === 'drop'
      ? isRestarted && age() > 3000
      : bug === 'early' && !isRestarted && age() > 200 && age() < 1500;
  if (drops && ++count % 5 === 0) return result;
  // racy: no lock between the reads and the writes of an operation.
  if (bug === 'racy' || (bug === 'racy-later' && isRestarted && age() > 3000)) await sleep(25);
  for (const [k, v] of writes) data.set(k, v);
  const save = () => appendFileSync(log, `${JSON.stringify([...writes])}\n`);
  setTimeout(save, 300);
  return result;
}

async function respond(request, response) {
  const call = await json(request).catch(() => undefined);
  response.end(JSON.stringify((call && (await perform(call))) ?? {}));
}

createServer((request, response) => void respond(request, response)).listen(port, '127.0.0.1');
