#!/usr/bin/env node
// A client driver for etcd's gRPC API. It needs: npm install @grpc/grpc-js @grpc/proto-loader
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { credentials, loadPackageDefinition } from '@grpc/grpc-js';
import { loadSync } from '@grpc/proto-loader';

const proto = fileURLToPath(new URL('etcd.proto', import.meta.url));
const api = loadPackageDefinition(loadSync(proto, { longs: String, defaults: true })).etcdserverpb;
// A resent write could take effect twice. A short backoff finds a restarted node soon.
const CHANNEL_OPTIONS = {
  'grpc.enable_retries': 0,
  'grpc.max_reconnect_backoff_ms': 200,
  'grpc.initial_reconnect_backoff_ms': 100,
  'grpc.enable_http_proxy': 0,
};
let kv, maintenance, serializable;

const encode = (value) => Buffer.from(JSON.stringify(value));

function call(service, method, request, { timeout_ms }) {
  return new Promise((resolve, reject) => {
    const options = { deadline: Date.now() + timeout_ms };
    service[method](request, options, (error, result) => (error ? reject(error) : resolve(result)));
  });
}

const handlers = {
  describe: ({ read_mode }) => ({
    name: 'etcd',
    functions: ['read', 'write', 'cas', 'status'],
    read_modes: ['linearizable', 'serializable'],
    consistency: read_mode === 'serializable' ? 'weaker' : 'linearizable',
    concurrency: 1000,
  }),
  init({ host, port, read_mode }) {
    const connect = (Service) =>
      new Service(`${host}:${port}`, credentials.createInsecure(), CHANNEL_OPTIONS);
    [kv, maintenance] = [connect(api.KV), connect(api.Maintenance)];
    serializable = read_mode === 'serializable';
  },
  async status(body) {
    const { header, leader, term, version } = await call(maintenance, 'status', {}, body);
    const role = leader === header.memberId ? 'leader' : leader === '0' ? 'candidate' : 'follower';
    return { role, term: Number(term), version };
  },
  async read(body) {
    const { kvs } = await call(kv, 'range', { key: Buffer.from(body.key), serializable }, body);
    return kvs.length === 0 ? { type: 'error', code: 20 } : { value: decode(kvs[0].value) };
  },
  async write(body) {
    await call(kv, 'put', { key: Buffer.from(body.key), value: encode(body.value) }, body);
  },
  async cas(body) {
    const key = Buffer.from(body.key);
    const expected =
      body.from === null
        ? { target: 'VERSION', version: 0 }
        : { target: 'VALUE', value: encode(body.from) };
    const request = {
      compare: [{ key, ...expected }],
      success: [{ put: { key, value: encode(body.to) } }],
    };
    const { succeeded } = await call(kv, 'txn', request, body);
    return succeeded ? {} : { type: 'error', code: 22 };
  },
};

/** A damaged value stays text, so that Gong reports it. */
function decode(bytes = Buffer.alloc(0)) {
  try {
    return JSON.parse(bytes);
  } catch {
    return String(bytes);
  }
}

async function respond({ body }) {
  let reply;
  try {
    reply = { type: `${body.type}_ok`, ...(await handlers[body.type](body)) };
  } catch (error) {
    // No gRPC status proves that a write had no effect.
    reply = { type: 'error', code: 13, text: error.details ?? error.message };
  }
  process.stdout.write(`${JSON.stringify({ body: { ...reply, in_reply_to: body.msg_id } })}\n`);
}

for await (const line of createInterface({ input: process.stdin })) void respond(JSON.parse(line));
process.exit();
