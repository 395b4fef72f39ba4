import { spawn } from 'node:child_process';
import { mkdirSync, mkdtempDisposableSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, test } from 'vitest';
import { nodeId } from '../../contracts/names.ts';
import { isTestDependencyAvailable } from '../../dev/testing/present.ts';
import { defined } from '../../lib/assert.ts';
import { StorageWatcher } from '../storage/watcher.ts';
import { type SpawnCommand, wrapInLauncher } from './launch-command.ts';
import { wrapInPerlLauncher } from './perl-launcher.ts';

const node = nodeId('n1');
/** Prints what a program inherits, and makes one file operation. */
const SCRIPT = `printf '[%s]' "$@"; cat /proc/$$/environ; ls /proc/$$/fd; : >"$FILE$$"
exec grep -E '^(SigBlk|SigIgn|Seccomp_filters|NoNewPrivs)' /proc/self/status`;
const hasPerl = wrapInPerlLauncher({}, { command: '', args: [], env: {}, extraFds: [] });

async function readOutput({ command, args, env, extraFds }: SpawnCommand): Promise<string> {
  const { stdout } = spawn(command, args, {
    env,
    stdio: ['ignore', 'pipe', 'inherit', ...extraFds],
  });
  return text(defined(stdout ?? undefined, 'the child has no output'));
}

test.runIf((await isTestDependencyAvailable('seccomp')) && hasPerl).each(['sh', 'a=b'])(
  'both launchers give the program %s the same arguments, variables, descriptors, signals and filter',
  async (name) => {
    using scratch = mkdtempDisposableSync(path.join(tmpdir(), 'gong-'));
    mkdirSync(path.join(scratch.path, node));
    symlinkSync('/bin/sh', path.join(scratch.path, 'a=b'));
    const setup = { dataDir: scratch.path, model: undefined };
    await using watcher = await StorageWatcher.start(setup, () => {});
    const { filter, socket } = watcher.greeting;
    const command = {
      command: name === 'sh' ? name : path.join(scratch.path, name),
      args: ['-c', SCRIPT, 'sh', '', '-e', '--', 'a "b"\n$ü'],
      env: {
        PATH: '/usr/bin:/bin',
        FILE: path.join(scratch.path, node, 'file'),
        PERL5OPT: '-MMissing',
        NODE_OPTIONS: '--missing',
        GONG_NODE_ENV_0: 'x=y\nü',
        EMPTY: '',
        UNSET: undefined,
      },
      extraFds: [socket],
    };
    const task = { watcher: { node, filter } };
    const fast = await readOutput(defined(wrapInPerlLauncher(task, command), 'Perl is missing'));
    expect(fast).toBe(await readOutput(wrapInLauncher(task, command)));
    expect(fast).toContain('[][-e][--][a "b"\n$ü]');
    expect(fast).toContain('\0GONG_NODE_ENV_0=x=y\nü\0EMPTY=\0');
    const { states } = await watcher.request({ nodes: [node], command: { type: 'read' } });
    expect(states).toMatchObject([{ operations: 2 }]);
  },
);
