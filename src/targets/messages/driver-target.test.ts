import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, test, vi } from 'vitest';
import { endpointsCluster } from '../../clusters/endpoints/endpoints-cluster.ts';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import { loadDriverTarget } from './driver-target.ts';

/** The key of a read selects the behavior. A late response precedes the next one. */
const DRIVER = `
let late;
const respond = (id, body) => console.log(JSON.stringify({ body: { ...body, in_reply_to: id } }));
require('readline').createInterface({ input: process.stdin }).on('line', (line) => {
  const { type, key, msg_id: id } = JSON.parse(line).body;
  if (type !== 'read') return respond(id, { type: type + '_ok', ...(type === 'describe' && JSON.parse(process.argv[1])) });
  if (late) late = void respond(late, { type: 'read_ok', value: 9 });
  if (key === 'late') return (late = id);
  if (key === 'crash') process.exit(3);
  if (key === 'garbage') return console.log('hello');
  if (key === 'long') return console.log('x'.repeat(9 << 20));
  if (key === 'twice') respond(id, { type: 'read_ok', value: 2 });
  respond(key === 'unissued' ? 999 : id, { type: 'read_ok', value: 1 });
});`;
const NODE_URL = 'tcp://127.0.0.1:1';
const OPTIONS = { readMode: 'default', model: 'cas-register', inSessions: false };

function load(description: object = { functions: ['read'] }) {
  const spec = {
    command: process.execPath,
    args: ['-e', DRIVER, JSON.stringify(description)],
    env: {},
  };
  return loadDriverTarget({ spec, isolation: null, settings: {} }, {});
}

async function start() {
  const stack = new AsyncDisposableStack();
  const { target, protocolError } = await load();
  const logDir = stack.use(await mkdtempDisposable(path.join(tmpdir(), 'gong-'))).path;
  const attached = stack.use(
    target.attach?.({
      cluster: endpointsCluster([NODE_URL]),
      logDir,
      settings: {},
      options: OPTIONS,
    }),
  );
  await target.prepareClients?.(NODE_URL, OPTIONS, 1);
  const read = async (key: string, timeoutNs = 60 * SECOND) => {
    await using client = target.connect(NODE_URL, OPTIONS);
    return await client.invoke({ f: 'read', key, value: null }, timeoutNs);
  };
  return Object.assign(stack, { read, protocolError, counts: () => attached?.countMessages?.() });
}

test('late and repeated responses are counted and ignored, and a timeout keeps the process', async () => {
  await using driver = await start();
  expect(await driver.read('late', 50 * MILLISECOND)).toMatchObject({ type: 'info' });
  expect(await driver.read('twice')).toEqual({ type: 'ok', value: 2 });
  expect(await driver.read('plain')).toEqual({ type: 'ok', value: 1 });
  expect(driver.counts()).toEqual({
    late: 1,
    repeated: 1,
    drivers: { started: 1, crashed: 0, hung: 0 },
  });
});

test('a crash leaves the outcome unknown, and the next request gets a new process', async () => {
  await using driver = await start();
  expect(await driver.read('crash')).toEqual({
    type: 'info',
    error: 'the driver exited with code 3',
  });
  expect(await driver.read('plain')).toEqual({ type: 'ok', value: 1 });
  await vi.waitFor(() =>
    expect(driver.counts()?.drivers).toMatchObject({ started: 2, crashed: 1 }),
  );
});

test.each([
  ['garbage', 'not a JSON object', 'hello'],
  ['long', 'more than 8 MiB', 'xxx'],
  ['unissued', 'never issued', '"in_reply_to":999'],
])('%s output is a usage error that shows the line', async (key, problem, shown) => {
  await using driver = await start();
  expect(await driver.read(key)).toMatchObject({ type: 'info' });
  expect(driver.protocolError()).toMatchObject({
    kind: 'usage',
    message: expect.stringContaining(problem),
    why: expect.stringContaining(shown),
  });
  await expect(driver.read('plain')).rejects.toThrow(problem);
});

test('a misspelled promise is refused', async () => {
  await expect(load({ functions: ['read'], consistancy: 'weaker' })).rejects.toThrow('consistancy');
});
