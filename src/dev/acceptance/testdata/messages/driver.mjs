// A client driver for the reference node. The arguments FAULT and SEED make it misbehave.
import { writeSync } from 'node:fs';
import { connect } from 'node:net';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';

const [fault, seed = '0'] = process.argv.slice(2);
const FAULT_PROBABILITY = 0.05;
const idle = [];
let node;
let state = Number(seed) + 1;
let output = '';

function random() {
  state = (state * 48_271) % 2_147_483_647;
  return (state % 10_007) / 10_007;
}

function print(line) {
  if (output === '') setImmediate(() => (process.stdout.write(output), (output = '')));
  output += `${line}\n`;
}

const respond = (id, body) => print(JSON.stringify({ body: { ...body, in_reply_to: id } }));

/** A minimal HTTP client like Gong's own, so that a comparison measures only the protocol. */
function open() {
  const connection = { socket: connect(node.port, node.host).setNoDelay().setEncoding('utf8') };
  let text = '';
  connection.socket.on('error', () => {});
  connection.socket.on('close', () => connection.resolve({ error: 'the connection was closed' }));
  connection.socket.on('data', (chunk) => {
    text += chunk;
    const start = text.indexOf('\r\n\r\n') + 4;
    if (start < 4 || text.length < start + Number(/content-length: (\d+)/i.exec(text)[1])) return;
    connection.resolve(JSON.parse(text.slice(start)));
    text = '';
    idle.push(connection);
  });
  return connection;
}

function request(route, payload) {
  const reused = idle.pop();
  const connection = reused?.socket.writable ? reused : open();
  const body = payload === undefined ? '' : JSON.stringify(payload);
  const headers = `host: ${node.host}:${node.port}\r\ncontent-type: application/json\r\ncontent-length: ${body.length}`;
  connection.socket.write(`${route} HTTP/1.1\r\n${headers}\r\n\r\n${body}`);
  return new Promise((resolve) => (connection.resolve = resolve));
}

const encode = (value) => (value === null ? null : JSON.stringify(value));
/** This fault affects every read, because a mistyped value after correct ones is the store's violation. */
const decode = fault === 'undecoded' ? (text) => text : JSON.parse;

async function perform({ type, key, value, from, to }) {
  const result = await (type === 'read'
    ? request(`GET /kv/${key}?consistency=${node.read_mode}`)
    : type === 'write'
      ? request(`PUT /kv/${key}`, { value: encode(value) })
      : request(`POST /kv/${key}/cas`, { from: encode(from), to: encode(to) }));
  if ('error' in result)
    return { type: 'error', code: result.definite ? 11 : 13, text: result.error };
  return result.applied === false
    ? { type: 'error', code: 22 }
    : { type: `${type}_ok`, value: decode(result.value) };
}

/** Each fault has variants. A variant strikes before or after the store has performed the request. */
const FAULTS = {
  hang: [() => {}, () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)],
  crash: [
    () => process.exit(1),
    () => process.kill(process.pid, 'SIGKILL'),
    (body) => (
      writeSync(1, `{"body":{"in_reply_to":${body.msg_id},"type":"error","code":1`),
      process.exit(0)
    ),
  ],
  twice: [{ value: -1 }, { type: 'error', code: 11 }, { type: 'error', code: 22 }].map(
    (change) => async (body, done) => {
      const response = done ?? (await perform(body));
      respond(body.msg_id, response);
      respond(body.msg_id, { ...response, ...change });
    },
  ),
  late: [0.95, 1.05, 3].map((factor) => async (body, done) => {
    await sleep(factor * body.timeout_ms);
    respond(body.msg_id, done ?? (await perform(body)));
  }),
  garbage: [
    () => print('connected to the store'),
    () => print('[1, 2]'),
    () => print('x'.repeat(9 * 1024 ** 2)),
    (body) => respond(body.msg_id + 1e6, { type: `${body.type}_ok`, value: 1 }),
    (body) => respond(body.msg_id, { type: 'ok' }),
    (body) => respond(body.msg_id, { type: 'error' }),
    (body) => respond(body.msg_id, { type: 'error', code: 1000 }),
    (body) => respond(body.msg_id, { type: 'error', code: '11' }),
  ],
};

async function handle(body) {
  const { type, msg_id: id } = body;
  if (type === 'describe') {
    const description = {
      functions: ['read', 'write', 'cas'],
      read_modes: ['linearizable'],
      concurrency: 1000,
    };
    return respond(id, { type: 'describe_ok', ...description });
  }
  if (type === 'init') {
    node = body;
    return respond(id, { type: 'init_ok' });
  }
  const variants = FAULTS[fault];
  if (!variants || random() >= FAULT_PROBABILITY) return respond(id, await perform(body));
  return variants[Number(seed) % variants.length](
    body,
    random() < 0.7 ? await perform(body) : undefined,
  );
}

const input = createInterface({ input: process.stdin });
input.on('line', (line) => void handle(JSON.parse(line).body));
input.on('close', () => process.exit());
