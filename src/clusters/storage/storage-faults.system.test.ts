import { existsSync, readdirSync, readFileSync, symlinkSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, test, vi } from 'vitest';
import { nodeId } from '../../contracts/names.ts';
import type { SiteFaultRequest } from '../../contracts/storage.ts';
import { isTestDependencyAvailable } from '../../dev/testing/present.ts';
import { makeRandom } from '../../lib/prng.ts';
import {
  type Operation,
  startWatchedProgram,
  type WatchedProgram,
} from './testing/watched-program.ts';

const canRun =
  (await isTestDependencyAvailable('seccomp')) && (await isTestDependencyAvailable('python'));
const append = (name: string, length: number): Operation => ['write', name, null, length, 7];
const SAVE: readonly Operation[] = [
  append('new.tmp', 10),
  ['sync', 'new.tmp'],
  ['rename', 'new.tmp', 'new'],
  append('later', 1),
];

const listSizes = ({ root }: WatchedProgram) =>
  Object.fromEntries(
    readdirSync(root).map((name) => [name, readFileSync(path.join(root, name)).length]),
  );

/** Arms a fault, and then performs the operations. */
async function strike(
  program: WatchedProgram,
  request: Pick<SiteFaultRequest, 'action' | 'point'> & Partial<Pick<SiteFaultRequest, 'nodes'>>,
  operations: readonly Operation[],
) {
  const { node, faults, perform, watcher } = program;
  await perform();
  const { signal } = new AbortController();
  const armed = Promise.withResolvers<void>();
  const send = watcher.request.bind(watcher);
  watcher.request = (one) => send(one).finally(() => one.command.type === 'arm' && armed.resolve());
  const injecting = faults.injectAtSite({
    nodes: [node],
    ...request,
    random: makeRandom(1),
    signal,
  });
  await armed.promise;
  const results = await perform(...operations);
  return { results, fault: await injecting };
}

describe.runIf(canRun)('a program under the system call filter', () => {
  test.each([
    ['before', { 'new.tmp': 10 }, 'sync new.tmp'],
    ['after', { new: 10 }, 'rename new.tmp'],
  ] as const)(
    'is killed exactly %s a site, and restarts at the heal',
    async (moment, files, last) => {
      await using program = await startWatchedProgram('ext4');
      const point = { site: 'rename new.tmp after sync', moment };
      const { results, fault } = await strike(program, { action: 'kill', point }, SAVE);
      expect([results, listSizes(program)]).toEqual([undefined, files]);
      expect(fault.looks).toMatchObject([
        {
          hit: { ...point, operation: 'rename new.tmp' },
          lastOperations: expect.arrayContaining([last]),
        },
      ]);
      await fault[Symbol.asyncDispose]();
      expect(await program.perform(append('again', 3))).toEqual([3]);
    },
  );

  test('loses a write in a power failure just before its sync, but not just after', async () => {
    for (const [moment, files] of [
      ['before', {}],
      ['after', { 'new.tmp': 10 }],
    ] as const) {
      await using program = await startWatchedProgram('ext4');
      const point = { site: 'sync new.tmp after write', moment };
      await strike(program, { action: 'power', point }, SAVE);
      expect(listSizes(program)).toEqual(files);
    }
  });

  test('keeps unsynced changes in a kill, and loses them in a later power failure', async () => {
    await using program = await startWatchedProgram('ext4');
    const point = { site: 'create later', moment: 'before' } as const;
    const { fault } = await strike(program, { action: 'kill', point }, SAVE);
    await fault[Symbol.asyncDispose]();
    const { looks } = await program.faults.failPower([program.node]);
    expect(listSizes(program)).toEqual({ 'new.tmp': 10 });
    expect(looks).toMatchObject([
      { discarded: { model: 'ext4', directoryChanges: ['rename new.tmp'] } },
    ]);
  });

  test('keeps its files outside the data directory, even behind a symbolic link', async () => {
    await using program = await startWatchedProgram('ext4');
    const outside = path.dirname(program.root);
    symlinkSync(outside, path.join(program.root, 'link'));
    await program.perform(
      append('../one', 4),
      append('link/two', 4),
      append('moved', 4),
      ['rename', 'moved', '../three'],
      append('lost', 4),
    );
    await program.faults.failPower([program.node]);
    const sizes = ['one', 'two', 'three'].map(
      (name) => readFileSync(path.join(outside, name)).length,
    );
    expect([sizes, existsSync(path.join(program.root, 'lost'))]).toEqual([[4, 4, 4], false]);
  });

  test('keeps a file that has a second link outside the data directory', async () => {
    await using program = await startWatchedProgram('ext4');
    await program.perform(
      append('a', 4),
      ['link', 'a', '../out'],
      ['write_synchronously', '../out', 4, 1],
    );
    await program.faults.failPower([program.node]);
    expect(listSizes(program)).toEqual({ a: 8 });
  });

  test('keeps synced files while two threads race for their names', async () => {
    await using program = await startWatchedProgram('ext4');
    const names = Array.from({ length: 60 }, (_, i) => String(i));
    await program.perform(
      ...names.flatMap((name): Operation[] => [append(name, 4), ['sync', name]]),
    );
    await program.perform(...names.map((name): Operation => ['race', name, `new${name}`]));
    await program.faults.failPower([program.node]);
    expect(Object.values(listSizes(program))).toEqual(names.map(() => 4));
  });

  test('loses unsynced writes despite a truncation that removes nothing', async () => {
    await using program = await startWatchedProgram('ext4');
    await program.perform(append('log', 4), ['sync', 'log'], append('log', 4), [
      'truncate',
      'log',
      8,
    ]);
    await program.faults.failPower([program.node]);
    expect(listSizes(program)).toEqual({ log: 4 });
  });

  test.each([
    ['io-error', [100, 'EIO', 5000, 5000], 10_100],
    ['no-space', [100, 'ENOSPC', 5000, 5000], 10_100],
    ['short-write', [100, 3996, 'ENOSPC', 5000], 9096],
  ] as const)('gets one %s, and then works again', async (action, expected, size) => {
    await using program = await startWatchedProgram('ext4');
    const point = { site: 'write log after write', moment: 'before' } as const;
    const writes = [100, 5000, 5000, 5000].map((length) => append('log', length));
    const { results } = await strike(program, { action, point }, writes);
    expect([results, listSizes(program)]).toEqual([expected, { log: size }]);
  });

  test('can still fill its last block on a full disk, and writes nothing on a read-only one', async () => {
    await using program = await startWatchedProgram('ext4');
    const { faults, node, perform } = program;
    await perform(append('log', 100));
    const full = await faults.injectFailure([node], { type: 'full' });
    expect(
      await perform(append('log', 100), append('log', 5000), append('log', 1), append('new', 1)),
    ).toEqual([100, 3896, 'ENOSPC', 'ENOSPC']);
    await full[Symbol.asyncDispose]();
    expect(full.looks).toMatchObject([{ action: 'full', affectedCalls: 3 }]);
    const readOnly = await faults.injectFailure([node], { type: 'read-only' });
    expect(
      await perform(['write', 'log', 0, 1, 1], ['remove', 'log'], append('../free', 1)),
    ).toEqual(['EROFS', 'EROFS', 1]);
    await readOnly[Symbol.asyncDispose]();
    expect(await perform(append('log', 1))).toEqual([1]);
  });

  test('gets ENOSPC in preallocated blocks too, after a few writes to a full disk', async () => {
    await using program = await startWatchedProgram('ext4');
    const { faults, node, perform } = program;
    await perform(append('wal', 1), ['allocate', 'wal', 100_000]);
    const full = await faults.injectFailure([node], { type: 'full' });
    const writes = Array.from({ length: 10 }, (_, i): Operation => ['write', 'wal', i, 1, 1]);
    expect(await perform(...writes)).toEqual([...Array<number>(8).fill(1), 'ENOSPC', 'ENOSPC']);
    await full[Symbol.asyncDispose]();
    expect(full.looks).toMatchObject([{ affectedCalls: 2, files: ['wal'] }]);
  });

  test('waits for each sync on a slow disk', async () => {
    await using program = await startWatchedProgram('ext4');
    const slow = await program.faults.injectFailure([program.node], {
      type: 'slow',
      writesPerSecond: 100,
    });
    expect(await program.perform(append('log', 1), ['sync', 'log'], ['sync', 'log'])).toEqual([
      1,
      null,
      null,
    ]);
    await slow[Symbol.asyncDispose]();
    expect(slow.looks).toMatchObject([{ affectedCalls: 2 }]);
  });
});

describe.runIf(canRun)('two programs in one directory', () => {
  const [n1, n2] = [nodeId('n1'), nodeId('n2')];

  test('keep what either has synced in a power failure, and lose the rest once', async () => {
    await using program = await startWatchedProgram('ext4', [n2]);
    await program.perform(append('log', 4));
    await program.performOn(n2)(['sync', 'log'], append('log', 2), append('new', 1));
    await program.perform(append('log', 1));
    const { looks } = await program.faults.failPower([n1, n2]);
    expect(listSizes(program)).toEqual({ log: 4 });
    const discarded = { files: [{ file: 'log', bytes: 3 }, { file: 'new' }] };
    expect(looks).toMatchObject([{ discarded }, { discarded }]);
  });

  test('lose a store into a mapping that has outlived the other program', async () => {
    await using program = await startWatchedProgram('ext4', [n2]);
    await program.perform(
      append('shm', 4096),
      ['sync', 'shm'],
      ['write_kept_mapping', 'shm', 0, 1],
    );
    await program.performOn(n2)(['write_kept_mapping', 'shm', 1, 2]);
    await program.processes.kill(n1);
    await program.processes.start(n1);
    await program.perform();
    await program.performOn(n2)(['write_kept_mapping', 'shm', 2, 3]);
    const readHead = () => [...readFileSync(path.join(program.root, 'shm')).subarray(0, 3)];
    expect(readHead()).toEqual([1, 2, 3]);
    await program.faults.failPower([n1, n2]);
    expect(readHead()).toEqual([7, 7, 7]);
  });

  test('cannot lose power one at a time', async () => {
    await using program = await startWatchedProgram('ext4', [n2]);
    await program.perform(append('log', 4));
    await expect(program.faults.failPower([n2])).rejects.toMatchObject({ code: 'GONG-E024' });
    expect(await program.performOn(n2)(append('log', 1))).toEqual([1]);
    expect(listSizes(program)).toEqual({ log: 5 });
  });

  test('one continues after a crash point of the other', async () => {
    await using program = await startWatchedProgram('ext4', [n2]);
    const point = { site: 'rename new.tmp after sync', moment: 'before' } as const;
    await strike(program, { action: 'kill', point }, SAVE);
    await program.performOn(n2)(append('new.tmp', 1));
    expect(listSizes(program)).toEqual({ 'new.tmp': 11 });
  });

  test('both stop at the site of a power failure that one reaches', async () => {
    await using program = await startWatchedProgram('ext4', [n2]);
    await program.performOn(n2)();
    const { watcher } = program;
    const trap = { skipped: [], moments: ['before'], operations: ['sync'] } as const;
    await watcher.request({ nodes: [n1, n2], command: { type: 'arm', trap } });
    const first = program.perform(append('log', 4), ['sync', 'log']);
    const read = () => watcher.request({ nodes: [n1], command: { type: 'read' } });
    await vi.waitUntil(async () => (await read()).states[0]?.hit, { timeout: 30_000 });
    // This operation would not fire the trap, and would sync the first program's write.
    const second = program.performOn(n2)(['write_synchronously', 'log', 1, 1]);
    await Promise.race([second, sleep(200)]);
    await program.faults.failPower([n1, n2]);
    expect([await first, await second, listSizes(program)]).toEqual([undefined, undefined, {}]);
  });
});
