import { expect, test } from 'vitest';
import { IS_LONG_FORM } from '../../../../checker/testing/runs.ts';
import { startProcess } from '../../acceptance/gong.ts';
import { assertNoProcessLeft } from '../../acceptance/processes.ts';
import { nodeId } from '../../../raft/core/types.ts';
import { MemoryDisk } from '../../../raft/driver/testing/memory-disk.ts';
import { Wal } from '../../../raft/driver/wal.ts';
import { sendOnNewConnection } from './connection.ts';
import { FuzzedProcessCluster } from './live-cluster.ts';
import { mutateByteCopy } from './mutation.ts';

// A failure prints the seed that reproduces it.
test.each([
  ['a damaged WAL', 'wal', 1000, /refused to start/],
  ['damaged snapshots', 'snapshots', 150, /the damage reported/],
  ['Byzantine peer messages', 'liars', 1500, /^liars: \d+ rejected: /m],
  ['malformed streams on the peer port', 'peers', 750, /writes acknowledged/],
  ['malformed requests on the client port', 'http', 750, /writes acknowledged/],
])('the node survives fuzzing with %s', async (_name, target, few, happened) => {
  const inputs = IS_LONG_FORM ? 100_000 : few;
  const id = `fuzz-${target}-${process.pid}`;
  const command = `src/dev/fuzz/raft/main.ts --target ${target} --inputs ${inputs} --seed 7`;
  const { stdout } = await startProcess(command.split(' '), { id, exit: 0 }).ended;
  expect(Number(/passed (\d+) inputs/.exec(stdout)?.[1])).toBeGreaterThanOrEqual(inputs);
  expect(stdout).toMatch(happened);
  await assertNoProcessLeft(id);
});

test("the fuzzer's health check detects a node that has exited", async () => {
  await using cluster = await FuzzedProcessCluster.start({ hasToken: false });
  const { clientPort, child } = cluster.node(0);
  await cluster.checkHealth();
  const bytes = new TextEncoder().encode('GET /healthz HTTP/1.1\r\nhost: x\r\n\r\n');
  expect(await sendOnNewConnection(clientPort, bytes, 25)).toMatch(/^HTTP\/1\.1 200 /);
  const ended = new Promise((resolve) => child.on('exit', resolve));
  child.kill('SIGKILL');
  await ended;
  await expect(cluster.checkHealth()).rejects.toThrow(/n1 exited with SIGKILL/);
});

test('WAL recovery rejects a damaged batch that valid batches follow', async () => {
  const disk = new MemoryDisk();
  const open = (on: MemoryDisk) =>
    Wal.open(on, {
      identity: { clusterId: 'test', node: nodeId('n1') },
      fsync: 'always',
      salt: 7,
      onFailure: () => {},
    });
  const { wal } = await open(disk);
  await new Promise<void>((resolve) => wal.persist({ entries: [] }, resolve));
  await new Promise<void>((resolve) => wal.persist({ entries: [] }, resolve));
  const [name = '', file] = [...disk.files][0] ?? [];
  const { bytes, touched } = mutateByteCopy(file?.bytes ?? new Uint8Array(0), [
    { type: 'flip', at: 30, bit: 3 },
  ]);
  expect(touched).toEqual({ start: 30, end: 31 });
  const damaged = new MemoryDisk();
  damaged.append(name, bytes);
  await expect(open(damaged)).rejects.toThrow(/batch 1\b.*\bbyte \d+/);
});
