import { lstatSync, readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, test } from 'vitest';
import { isTestDependencyAvailable } from '../../dev/testing/present.ts';
import {
  type Operation,
  startWatchedProgram,
  type WatchedProgram,
} from './testing/watched-program.ts';

const canRun =
  (await isTestDependencyAvailable('seccomp')) && (await isTestDependencyAvailable('python'));
const PAGE = 4096;
const append = (name: string, length: number): Operation => ['write', name, null, length, 7];
const createDurable = (name: string, length = 2 * PAGE): readonly Operation[] => [
  append(name, length),
  ['sync', name],
  ['sync', '.'],
];
const read = ({ root }: WatchedProgram, name: string) => readFileSync(path.join(root, name));

/** The program keeps running, which is faster than a restart. */
async function discardUnsynced({ watcher, node }: WatchedProgram): Promise<void> {
  await watcher.request({ nodes: [node], command: { type: 'begin' } });
  await watcher.request({ nodes: [node], command: { type: 'lose-power', tearSeed: undefined } });
}

/** Returns the files with data that a power failure could not test. */
async function findUntested(program: WatchedProgram, reads: readonly Operation[]) {
  const { faults, node, perform } = program;
  await (await faults.failPower([node]))[Symbol.asyncDispose]();
  await perform(...reads);
  const data = await faults.locator.findData({ groups: [], waitUntilReady: async () => {} });
  return data.untestedFiles.map(({ file, reason }) => [path.basename(file), reason]);
}

describe.runIf(canRun)('a power failure', () => {
  test.each(['ext4', 'posix'] as const)(
    'discards every kind of unsynced write (%s)',
    async (model) => {
      await using program = await startWatchedProgram(model);
      const writes: Record<string, readonly Operation[]> = {
        sendfile: [['copy', 'sendfile', 100]],
        range: [['copy', 'range', 100, 'copy_file_range']],
        splice: [['copy', 'splice', 100, 'splice']],
        append: [['write_with_flag', 'append', 0, 100, 'RWF_APPEND']],
        priority: [['write_with_flag', 'priority', 5, 100, 'RWF_HIPRI']],
        aio: [['write_asynchronously', 'aio', 5, 100]],
        mapped: [['write_mapped', 'mapped', 5, 1], append('mapped', PAGE)],
        protected: [['write_after_mprotect', 'protected', 1]],
        linked: [['link', 'linked', 'other'], append('linked', 100)],
        backed: [['link', 'backed', '../backup'], append('backed', PAGE)],
        allocated: [
          ['write', 'allocated', 0, 100, 1],
          ['allocate', 'allocated', PAGE],
        ],
        cut: [append('cut', PAGE), ['write', 'cut', 0, 100, 1], ['truncate', 'cut', 2 * PAGE]],
      };
      const names = Object.keys(writes);
      await program.perform(...names.flatMap((name) => createDurable(name)));
      expect(await program.perform(...Object.values(writes).flat())).not.toContainEqual(
        expect.any(String),
      );
      await program.faults.failPower([program.node]);
      const changed = names.filter(
        (name) => !read(program, name).equals(Buffer.alloc(2 * PAGE, 7)),
      );
      expect([changed, (await program.faults.readUsage()).unobservedFiles]).toEqual([[], []]);
    },
  );

  test('keeps exactly the pages that an msync or a synchronous write has covered', async () => {
    await using program = await startWatchedProgram('ext4');
    await program.perform(...['log', 'map', 'pages'].flatMap((name) => createDurable(name)));
    await program.perform(
      append('log', 100),
      ['write_mapped', 'map', PAGE, 1],
      ['write_mapped', 'map', 0, 2, 0],
      ['write', 'pages', PAGE, 1, 1],
      ['write_with_flag', 'pages', 0, 1, 'RWF_DSYNC'],
      ['write_synchronously', 'new', 8, 1],
    );
    await program.faults.failPower([program.node]);
    const readPages = (name: string) => [0, PAGE].map((at) => read(program, name)[at]);
    expect([readPages('map'), readPages('pages')]).toEqual([
      [2, 7],
      ['f'.codePointAt(0), 7],
    ]);
    expect([read(program, 'log').length, read(program, 'new').length]).toEqual([2 * PAGE, 8]);
  });

  test('discards an O_DIRECT write unless a commit has flushed the cache of the disk', async () => {
    await using program = await startWatchedProgram('ext4');
    await program.perform(...createDurable('a'));
    await program.perform(
      ['write_directly', 'a', 0, 1],
      ['sync', '.'],
      ['write_directly', 'a', PAGE, 2],
    );
    await discardUnsynced(program);
    expect([0, PAGE].map((at) => read(program, 'a')[at])).toEqual([1, 7]);
  });

  test('discards the writes to a log that was truncated once and stays open', async () => {
    await using program = await startWatchedProgram('ext4');
    await program.perform(...createDurable('log'), ['keep_open', 'log'], ['truncate', 'log', 0]);
    for (let i = 0; i < 3; i++) await program.perform(['write_kept', 'log', PAGE], ['sync', '.']);
    await program.faults.failPower([program.node]);
    expect(read(program, 'log').length).toBe(PAGE);
  });

  test('discards a replaced file although the node keeps rewriting another', async () => {
    await using program = await startWatchedProgram('ext4');
    await program.perform(...createDurable('state', 1), ...createDurable('status'));
    const rewrite: readonly Operation[] = [['truncate', 'status', 0], append('status', 5)];
    await program.perform(...rewrite, append('next', 9), ['rename', 'next', 'state'], ...rewrite);
    await discardUnsynced(program);
    expect(read(program, 'state').length).toBe(1);
  });

  test.each(['ext4', 'posix'] as const)(
    'restores the same inodes, with their attributes (%s)',
    async (model) => {
      await using program = await startWatchedProgram(model);
      const names = ['removed', 'replaced', 'changed', 'folder'];
      await program.perform(
        ['mkdir', 'folder'],
        ...names.flatMap((name): Operation[] => [
          append(name, 10),
          ['set_xattr', name, name],
          ['chmod', name, 0o750],
          ['set_time', name, 1_234_567_891],
          ['sync', name],
        ]),
        ['sync', '.'],
        ['note', 'before'],
      );
      const before = await program.perform(['describe']);
      await program.perform(
        ['remove', 'removed'],
        append('new', 5),
        ['rename', 'new', 'replaced'],
        ['write', 'changed', 0, 5, 1],
        ['set_xattr', 'changed', null],
        ['chmod', 'changed', 0o400],
        ['rmdir', 'folder'],
      );
      expect(readdirSync(program.root).toSorted()).toEqual(['changed', 'replaced']);
      await discardUnsynced(program);
      expect(await program.perform(['describe'])).toEqual(before);
      expect(lstatSync(path.join(program.root, 'removed'), { bigint: true }).mtimeNs).toBe(
        1_234_567_891n,
      );
    },
  );

  test('names the data whose unsynced changes it cannot undo, but no log and no synced file', async () => {
    await using program = await startWatchedProgram('ext4');
    const round: readonly Operation[] = [
      append('../wal', 1),
      append('../trace', 1),
      append('../synced', 1),
      ['sync', '../synced'],
      append('../temporary', 1),
      ['rename', '../temporary', 'state'],
    ];
    for (let i = 0; i < 10; i++) await program.perform(...round);
    const reads = ['../wal', '../synced', 'state'].map((name): Operation => ['read', name]);
    expect(await findUntested(program, reads)).toEqual([
      ['state', 'moved-in'],
      ['wal', 'outside'],
    ]);
  });

  test('names unsynced mappings and many small files outside the data directory', async () => {
    await using program = await startWatchedProgram('ext4');
    const keys = Array.from({ length: 11 }, (_, i) => `../key${i}`);
    await program.perform(
      ...['../map', '../synced-map'].flatMap((name): Operation[] => [
        ...createDurable(name),
        ['set_time', name, 1],
        ['write_mapped', name, 0, 1],
      ]),
      ...keys.map((): Operation => ['sync', '../synced-map']),
      ...keys.flatMap((name): Operation[] => [append('../new', 1), ['rename', '../new', name]]),
    );
    const reads = ['../map', '../synced-map', ...keys].map((name): Operation => ['read', name]);
    expect(await findUntested(program, reads)).toEqual([
      ['key0', 'outside'],
      ['map', 'outside'],
    ]);
  });

  test('names an unsynced file outside the data directory that the node has read before', async () => {
    await using program = await startWatchedProgram('ext4');
    await program.perform(...Array.from({ length: 10 }, () => append('../state', 1)));
    // The access time must be later than the last change, even with a coarse clock.
    await sleep(50);
    await program.perform(['read', '../state']);
    expect(await findUntested(program, [['read', '../state']])).toEqual([['state', 'outside']]);
  });

  test('names a mapping that is too large to copy, which is untested unless the node syncs it', async () => {
    await using program = await startWatchedProgram('ext4');
    await program.perform(
      append('synced', 65 * 2 ** 20),
      ['write_mapped', 'synced', 0, 1, 0],
      append('unsynced', 65 * 2 ** 20),
      ['set_time', 'unsynced', 1],
      ['write_mapped', 'unsynced', 0, 1],
    );
    // A store gets half a second for its sync.
    await sleep(600);
    const reads = ['synced', 'unsynced'].map((name): Operation => ['read', name]);
    expect(await findUntested(program, reads)).toEqual([['unsynced', 'large-mapping']]);
    expect((await program.faults.readUsage()).unobservedFiles).toEqual(['synced', 'unsynced']);
  });
});

describe.runIf(canRun)('a correct program does not notice the undo log', () => {
  test('when it runs or leases a file that it has not synced', async () => {
    await using program = await startWatchedProgram('ext4');
    const results = await program.perform(['execute', 'script'], append('log', 1), [
      'lease',
      'log',
    ]);
    expect(results).toEqual([7, 1, null]);
  });

  test('in the link counts of removed files, or in the results of failing removals', async () => {
    await using program = await startWatchedProgram('posix');
    await program.perform(
      ['keep_open', 'open'],
      append('a', 1),
      ['link', 'a', 'b'],
      ['mkdir', 'd'],
      append('d/e', 1),
    );
    expect(
      await program.perform(
        ['remove', 'open'],
        ['count_links', 'open'],
        ['remove', 'a'],
        ['count_links', 'b'],
        ['rmdir', 'd'],
        ['remove', 'd'],
        ['rename', 'd', 'b'],
        ['sync', 'b'],
        ['count_links', 'b'],
      ),
    ).toEqual([null, 0, null, 1, 'ENOTEMPTY', 'EISDIR', 'ENOTDIR', null, 1]);
  });
});

describe.runIf(canRun)('the exit of a program with a signal handler', () => {
  const DOUBTFUL = { code: null, mayBeInterrupted: true };
  test.each<[string, readonly Operation[], object]>([
    [
      'is doubtful after an interrupted call, whatever it prints',
      [
        ['catch_alarms', true],
        ['write_until_interrupted', 'log'],
        ['exit', 'bye'],
      ],
      DOUBTFUL,
    ],
    [
      'is doubtful without a message, because no call reveals the last interruption',
      [['catch_alarms', true], append('log', 1), ['exit', null]],
      DOUBTFUL,
    ],
    [
      'is its own if no call was interrupted',
      [['catch_alarms', true], append('log', 1), ['exit', 'EINTR']],
      { code: 3 },
    ],
    [
      'is its own if the handler restarts calls',
      [['catch_alarms', false], append('log', 1), ['exit', null]],
      { code: 3 },
    ],
  ])('%s', async (_name, operations, expected) => {
    await using program = await startWatchedProgram('ext4');
    await program.perform(...operations);
    expect(await program.crashed).toMatchObject(expected);
  });
});
