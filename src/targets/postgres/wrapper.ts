/** Initializes one PostgreSQL node and runs it behind a relay. Usage: `node wrapper.ts JSON`. */
import { existsSync, mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { openTcpConnection, startTcpRelay } from '../relay/tcp.ts';
import { DEFAULT_LOGIN_NAME } from '../sql/settings.ts';
import { SequentialProcessRunner } from '../sql/steps.ts';
import type { PostgresWrapperConfig } from './launch.ts';
import { prepareNonRootUser } from './other-user.ts';
import { markSharedMemoryForRemoval } from './shared-memory.ts';

// Gong generated this argument, so it needs no validation.
const launch = JSON.parse(process.argv[2] ?? '') as PostgresWrapperConfig;
const home = path.join(launch.dataDir, 'postgres');
mkdirSync(home, { recursive: true });
const access = await prepareNonRootUser(launch.user, launch.programs, home);
// PGPORT, PGSSLMODE and the like are meant for the user's own servers.
const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith('PG'));
const steps = new SequentialProcessRunner({
  ...access.options,
  cwd: '/',
  env: { ...Object.fromEntries(inherited), ...access.programs.env, LC_ALL: 'C', TZ: 'GMT' },
  // After SIGTERM, the server would wait until all clients have disconnected.
  stopSignal: 'SIGINT',
});
const program = (name: string): string => path.join(access.programs.folder, name);
const [data, draft] = [path.join(home, 'data'), path.join(home, 'draft')];
const inDraft = ['-D', path.join(access.home, 'draft')];
const lockFile = path.join(data, 'postmaster.pid');

await startTcpRelay(launch.behindLinks, () => openTcpConnection(launch.server));
if (!existsSync(data)) {
  // Use a draft directory, so that a node that is killed meanwhile starts over.
  rmSync(draft, { recursive: true, force: true });
  await (launch.primary === undefined ? initPrimaryDataDir() : takeBaseBackup(launch.primary));
  renameSync(draft, data);
}
// The previous server has exited, but its pid may now belong to a zombie or another process.
rmSync(lockFile, { force: true });
void markSharedMemoryForRemoval(lockFile, access);
process.exit(
  await steps.run(program('postgres'), ['-D', path.join(access.home, 'data'), ...launch.args]),
);

/** Only an unprivileged user may log in, because a superuser could run commands on this machine. */
async function initPrimaryDataDir(): Promise<void> {
  const flags = ['--username=postgres', '--auth=reject', '--encoding=UTF8', '--no-sync'];
  await steps.runOrExit(program('initdb'), [...inDraft, ...flags]);
  const rules = [DEFAULT_LOGIN_NAME, 'replication'].map(
    (what) => `host ${what} ${DEFAULT_LOGIN_NAME} all trust\n`,
  );
  writeFileSync(path.join(draft, 'pg_hba.conf'), rules.join(''));
  await steps.runOrExit(
    program('postgres'),
    ['--single', ...inDraft, '-F', '-c', 'exit_on_error=on', 'postgres'],
    `CREATE ROLE ${DEFAULT_LOGIN_NAME} LOGIN REPLICATION\nCREATE DATABASE ${DEFAULT_LOGIN_NAME} OWNER ${DEFAULT_LOGIN_NAME}\n`,
  );
  // Sync the initial state, so that a disk fault cannot lose it.
  await steps.runOrExit(program('initdb'), [...inDraft, '--sync-only']);
}

/** Takes a base backup of the primary, retrying until the primary is up. */
async function takeBaseBackup(primary: string): Promise<void> {
  const args = [...inDraft, '--dbname', primary, '--checkpoint=fast', '--no-password'];
  while ((await steps.run(program('pg_basebackup'), args)) !== 0) await sleep(300);
  writeFileSync(path.join(draft, 'standby.signal'), '');
}
