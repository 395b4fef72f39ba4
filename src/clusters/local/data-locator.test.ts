import fs from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { describe, expect, test } from 'vitest';
import type { ProcessControl } from '../../contracts/cluster.ts';
import { nodeId } from '../../contracts/names.ts';
import { DirectoryDataLocator, updatesAccessTimes } from './data-locator.ts';

const n1 = nodeId('n1');
const DAY_S = 86_400;

/** Runs a node that changes the files under load, and returns what the search finds. */
async function findData(
  changed: readonly string[],
  onStart: (at: (name: string) => string) => void,
  restarts = 1,
) {
  using scratch = fs.mkdtempDisposableSync(path.join(tmpdir(), 'gong-'));
  const at = (name: string) => path.join(scratch.path, n1, name);
  // The times are explicit, because the clock of a file system is coarse.
  const write = (name: string, days: number): void => {
    fs.appendFileSync(at(name), 'INFO started\n');
    fs.utimesSync(at(name), 1, Date.now() / 1000 + days * DAY_S);
  };
  fs.mkdirSync(at('.'));
  write('starts', -1);
  const start = async (): Promise<void> => {
    fs.readFileSync(at('starts'));
    write('starts', 1);
    onStart(at);
  };
  const processes = { pid: () => 7, kill: async () => {}, start } as unknown as ProcessControl;
  const allowExits = () => new DisposableStack();
  const locator = new DirectoryDataLocator(
    { dataDir: scratch.path },
    {
      processes,
      isShuttingDown: false,
      allowExits,
    },
  );
  await locator.markLoadStart();
  for (const name of changed) write(name, 1);
  for (let i = 0; i < restarts; i++) {
    await locator.watchRestart(n1);
    await start();
  }
  return await locator.findData({ groups: [[n1]], waitUntilReady: async () => {} });
}

describe.runIf(process.platform === 'linux' && updatesAccessTimes(tmpdir()))('a file', () => {
  test('holds data if a restart reads it, whatever its name', async () => {
    const data = await findData(['debug.log', '7.wal'], (at) => fs.readFileSync(at('debug.log')));
    expect(data).toMatchObject({ nodes: [n1], unreadFiles: ['*.wal'] });
  });

  test('holds data if a restart reads and then removes it', async () => {
    const data = await findData(['journal'], (at) => {
      fs.readFileSync(at('journal'));
      fs.rmSync(at('journal'));
    });
    expect(data.nodes).toEqual([n1]);
  });

  test('holds data if only the restart after an interrupted recovery reads it', async () => {
    const unread = ['db', 'wal'];
    const data = await findData([...unread], (at) => fs.readFileSync(at(unread.shift() ?? '')), 2);
    expect(data.unreadFiles).toEqual([]);
  });

  test('holds no data if no restart reads it, or if only restarts change it', async () => {
    expect(await findData(['raft.db'], () => {})).toMatchObject({
      nodes: [],
      unreadFiles: ['raft.db'],
    });
  });
});
