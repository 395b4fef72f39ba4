import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, mkdtempDisposableSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { expect, test } from 'vitest';
import { propertyTestRuns } from '../../../checker/testing/runs.ts';
import { isTestDependencyAvailable } from '../../dev/testing/present.ts';
import { makeRandom } from '../../lib/prng.ts';
import {
  connectToProgram,
  FILE_OPERATIONS_PROGRAM,
  type Operation,
  startWatchedProgram,
} from './testing/watched-program.ts';

const canRun =
  (await isTestDependencyAvailable('seccomp')) &&
  (await isTestDependencyAvailable('python')) &&
  (await isTestDependencyAvailable('ext4'));
const SEQUENCES = propertyTestRuns(480);
/** A sync of the whole machine by another process makes ext4 keep more, so a mismatch is repeated. */
const ATTEMPTS = 3;
const FILES = ['a', 'b', 'c', 'd/e'];
const LENGTHS = [1, 100, 4096, 5000, 9000];

function drawSequence(seed: number): Operation[] {
  const random = makeRandom(seed);
  const [file, length] = [() => random.pick(FILES), () => random.pick(LENGTHS)];
  const append = (): Operation => ['write', file(), null, length(), random.integer(1, 255)];
  const choices: (() => Operation)[] = [
    append,
    append,
    append,
    () => ['write', file(), length(), length(), random.integer(1, 255)],
    () => ['sync', file()],
    () => ['sync', random.pick(['.', 'd'])],
    () => ['rename', file(), file()],
    () => ['remove', file()],
    () => ['mkdir', 'd'],
    () => ['truncate', file(), random.pick([0, 100, 4096, 12_000])],
    () =>
      random.pick([
        ['allocate', file(), length()],
        ['copy', file(), length()],
        ['write_mapped', file(), random.pick([0, 4500]), random.integer(1, 255)],
      ]),
    () =>
      random.pick([
        ['link', file(), file()],
        ['exchange', file(), file()],
        ['symlink', 's'],
        ['remove', 's'],
        ['rmdir', 'd'],
      ]),
    () => changeAttribute(random.pick([...FILES, 'd'])),
  ];
  const changeAttribute = (name: string): Operation =>
    random.pick([
      ['chmod', name, random.pick([0o700, 0o755])],
      ['chown', name, random.integer(1, 9)],
      ['set_xattr', name, random.pick(['one', 'two', null])],
      ['set_time', name, random.integer(1, 2 ** 40)],
    ]);
  // Half of the sequences begin with durable files, whose removals a power failure can undo.
  const durable = ['a', 'b', 'd'].flatMap((name): Operation[] => [
    name === 'd' ? ['mkdir', name] : ['write', name, null, length(), 1],
    changeAttribute(name),
    ['sync', name],
  ]);
  const drawn = Array.from({ length: random.integer(3, 16) }, () => random.pick(choices)());
  const operations = [...(seed % 2 === 0 ? durable : []), ...drawn];
  return [['note', 0], ...operations.flatMap((one, i): Operation[] => [one, ['note', i + 1]])];
}

test.runIf(canRun)(
  'a power failure leaves the same files, inodes and attributes as one on a real ext4',
  async () => {
    using scratch = mkdtempDisposableSync(path.join(tmpdir(), 'gong-'));
    const image = path.join(scratch.path, 'ext4.img');
    const options = ['-q', '-b', '4096', '-E', 'lazy_itable_init=0,lazy_journal_init=0'];
    execFileSync('mkfs.ext4', [...options, image, '128M']);
    const args = [
      '--mount',
      '--propagation=slave',
      'python3',
      '-B',
      FILE_OPERATIONS_PROGRAM,
      '--ext4',
      image,
    ];
    const child = spawn('unshare', args, { stdio: ['pipe', 'pipe', 'inherit'] });
    const exited = once(child, 'exit');
    await using _ended = {
      [Symbol.asyncDispose]: async () => void (child.stdin.end(), await exited),
    };
    const runOnExt4 = connectToProgram(child.stdin, child.stdout);
    await using program = await startWatchedProgram('ext4');
    const { node, root, watcher, perform } = program;
    chmodSync(root, 0o755);
    const describeFiles = async () => ((await perform(['describe'])) as unknown[])[0];

    let sequencesWithLoss = 0;
    for (let seed = 1; seed <= SEQUENCES; seed++) {
      const operations = drawSequence(seed);
      for (let attempt = 1; ; attempt++) {
        for (const name of readdirSync(root)) rmSync(path.join(root, name), { recursive: true });
        await perform(['reset'], ...operations);
        const before = await describeFiles();
        await watcher.request({ nodes: [node], command: { type: 'begin' } });
        await watcher.request({
          nodes: [node],
          command: { type: 'lose-power', tearSeed: undefined },
        });
        const [modelled, real] = [await describeFiles(), await runOnExt4(...operations)];
        if (attempt < ATTEMPTS && !isDeepStrictEqual(modelled, real)) continue;
        expect
          .soft(
            modelled,
            `seed ${seed}: ${JSON.stringify(operations.filter(([name]) => name !== 'note'))}`,
          )
          .toEqual(real);
        sequencesWithLoss += Number(!isDeepStrictEqual(before, modelled));
        break;
      }
    }
    expect(sequencesWithLoss).toBeGreaterThan(SEQUENCES / 2);
  },
  600_000,
);
