import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, test } from 'vitest';
import type { EtcdWrapperConfig } from './standby.ts';

const REMOVED =
  '{"msg":"server error","error":"the member has been permanently removed from the cluster"}';
const STOPPING = '{"level":"fatal","msg":"listener failed","error":"server is stopping"}';

test.each([
  ['a member that was removed while it was down', [REMOVED, STOPPING], 'standby'],
  ['a member that stops for another reason', [STOPPING], 'exit 1'],
  ['a removed member that panics', [REMOVED, 'panic: runtime error'], 'exit 1'],
])('the wrapper classifies the failure of %s', async (_, lines, expected) => {
  using directory = mkdtempDisposableSync(path.join(tmpdir(), 'gong-wrapper-'));
  mkdirSync(path.join(directory.path, 'member/wal'), { recursive: true });
  const config: EtcdWrapperConfig = {
    name: 'n1',
    dataDir: directory.path,
    host: '127.0.0.1',
    clientPort: 0,
    program: '/bin/sh',
    flags: ['-c', 'printf "%s\\n" "$@" >&2; exit 1', 'etcd', ...lines],
    options: [],
    founders: null,
    peers: {},
  };
  const program = path.join(import.meta.dirname, 'wrapper.ts');
  const wrapper = spawn(process.execPath, [program, JSON.stringify(config)]);
  const exited = once(wrapper, 'exit');
  const readState = (): string | undefined => {
    if (wrapper.exitCode !== null) return `exit ${wrapper.exitCode}`;
    return existsSync(path.join(directory.path, 'left')) ? 'standby' : undefined;
  };
  try {
    await expect.poll(readState, { timeout: 25_000 }).toBeDefined();
    expect(readState()).toBe(expected);
  } finally {
    wrapper.stdin.destroy();
    await exited;
  }
});
