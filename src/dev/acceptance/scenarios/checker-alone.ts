import { cp, readFile, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { ROOT, startProcess, createTempDirectory } from '../gong.ts';
import { must, type Scenario } from '../scenario.ts';

const NATIVE_LOADER_FLAGS = [
  '--experimental.viteModuleRunner=false',
  '--experimental.nodeLoader=false',
];

export const checkerAlone: Scenario = {
  name: 'checker-alone',
  promise: 'a copy of checker/ type-checks, passes its tests, and runs the example of its README',
  isLengthy: true,
  async run({ id, isShort, log }) {
    await using directory = await createTempDirectory();
    const home = path.join(directory.path, 'checker');
    await cp(path.join(ROOT, 'checker'), home, { recursive: true });
    // The copy needs only the compiler and the test runner; the library has no dependencies.
    await symlink(path.join(ROOT, 'node_modules'), path.join(directory.path, 'node_modules'));
    const run = async (command: string, args: readonly string[]): Promise<string> => {
      const bin = path.join(ROOT, 'node_modules/.bin', command);
      const program = command === 'node' ? process.execPath : bin;
      const env = isShort ? {} : { GONG_RUNS: 'all' };
      const ended = await startProcess(args, { id, command: program, cwd: home, env, exit: 0 })
        .ended;
      return ended.stdout;
    };
    const example = await readReadmeExample(path.join(home, 'README.md'));
    must(example.split('\n').length <= 20, 'the example has at most 20 lines');
    await writeFile(path.join(home, 'example.ts'), example);
    await run('tsc', ['--noEmit', '--project', '.']);
    log('type-checks');
    const output = await run('node', ['example.ts']);
    must(output.includes('false'), `the example printed ${output}`);
    log(`the README's example printed: ${output.trimEnd()}`);

    // `npm test` has run these tests, so the short form runs one file.
    const chosen = isShort ? ['history/drains', ...NATIVE_LOADER_FLAGS] : [];
    const tested = await run('vitest', ['run', '--no-isolate', '--test-timeout=600000', ...chosen]);
    const count = /Tests\s+.*?(\d+) passed/.exec(tested.replaceAll(ANSI_COLOUR_REGEX, ''))?.[1];
    must(count !== undefined && Number(count) > 0, `no test ran: ${tested}`);
    log(`${count} tests passed`);
  },
};

// eslint-disable-next-line no-control-regex
const ANSI_COLOUR_REGEX = /\u001b\[[\d;]*m/g;

/**
 * Returns the first TypeScript block of the README, with its import adapted to the copied folder.
 */
async function readReadmeExample(file: string): Promise<string> {
  const text = await readFile(file, 'utf8');
  const block = /```ts[^\n]*\n([\s\S]*?)\n```/.exec(text)?.[1];
  must(block !== undefined, 'the README has an example');
  return block.replace("'gong/checker'", "'./index.ts'");
}
