import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, test } from 'vitest';
import { buildSampleRequest } from '../clusters/launch-request.ts';
import { commandOf } from '../dev/acceptance/message-programs.ts';
import { DEFAULT_RUN_FLAGS, type RunFlags } from '../lib/options/values.ts';
import { planFlat } from '../dev/testing/flat-plan.ts';

const client = commandOf('driver.mjs');
const bin = commandOf('flood.mjs');
const read = (flags: Partial<RunFlags>) => planFlat({ ...DEFAULT_RUN_FLAGS, ...flags });

test('--client and --start need no target, and the placeholders are quoted', async () => {
  const { target, nodes, settings } = await read({
    client,
    start: './store {port} {data} {set.sync}',
    set: ['sync=a b'],
  });
  const launch = target.launch?.(
    buildSampleRequest({ dataDir: '/my data', clientPort: 7, settings }),
  );
  expect([target.name, nodes, launch?.args]).toEqual([
    'store',
    1,
    ['-c', "exec ./store 7 '/my data' 'a b'"],
  ]);
});

test('a driver replaces only the clients of a built-in target or of a file', async () => {
  expect((await read({ client })).target).toMatchObject({
    name: 'raft',
    hasLeader: true,
    functions: ['read', 'write', 'cas'],
  });
  await using directory = await mkdtempDisposable(path.join(tmpdir(), 'gong-'));
  const target = path.join(directory.path, 'mine.mjs');
  await writeFile(
    target,
    `export const target = ${JSON.stringify({ client: { command: client }, functions: ['read', 'write'] })};`,
  );
  const config = await read({ target, endpoints: 'tcp://127.0.0.1:1' });
  expect([config.target.name, config.workload.name, config.readMode]).toEqual([
    'mine',
    'rw-register',
    'linearizable',
  ]);
});

test('Maelstrom nodes get lin-kv, and two of them can be partitioned', async () => {
  const {
    workload,
    load,
    planned: plan,
  } = await read({
    bin,
    nodes: '2',
    concurrency: '3n',
    nemesis: 'partition',
  });
  expect([workload.name, load.concurrency, plan[0]?.kind]).toEqual(['lin-kv', 6, 'partition']);
});

test.each([
  [{ start: './store {port}' }, '--start needs a client'],
  [{ client, start: './store' }, '--start needs {port}'],
  [{ client, start: './store {port} {set.sync}' }, '--start needs --set sync=VALUE'],
  [{ client: 'exit 3' }, 'the driver did not complete the handshake'],
  [{ client: import.meta.filename }, 'is not executable'],
  [{ bin, workload: 'queue' }, '--bin does not support the workload queue'],
  [{ bin, nemesis: 'kill:leader' }, 'needs a leader'],
  [{ bin, cluster: 'docker' }, '--bin cannot be used with --cluster'],
  [{ bin: 'echo hello; cat' }, 'printed a line that is not a JSON object'],
  [{ latency: '5' }, 'need --bin'],
  [{ nemesis: 'duplicate' }, 'duplicate'],
])('options that cannot work are refused before the run: $1', async (flags, message) => {
  await expect(read(flags)).rejects.toMatchObject({
    kind: 'usage',
    message: expect.stringContaining(message),
  });
});
