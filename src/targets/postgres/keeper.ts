/** Sets up the data of one PostgreSQL node, and runs it behind a relay: `node keeper.ts JSON`. */
import { existsSync, mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { open, relay } from '../relay/tcp.ts';
import { OWN_NAME } from '../sql/settings.ts';
import { Steps } from '../sql/steps.ts';
import type { KeptPostgres } from './launch.ts';
import { accessFor } from './other-user.ts';
import { releaseSharedMemory } from './shared-memory.ts';

// Gong's own launch wrote it.
const kept = JSON.parse(process.argv[2] ?? '') as KeptPostgres;
const home = path.join(kept.dataDir, 'postgres');
mkdirSync(home, { recursive: true });
const access = await accessFor(kept.user, kept.programs, home);
// PGPORT, PGSSLMODE and the like are meant for the user's own servers.
const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith('PG'));
const steps = new Steps({
  ...access.options,
  cwd: '/',
  env: { ...Object.fromEntries(inherited), ...access.programs.env, LC_ALL: 'C', TZ: 'GMT' },
  // After SIGTERM the server would wait until all clients have left.
  stopSignal: 'SIGINT',
});
const program = (name: string): string => path.join(access.programs.folder, name);
const [data, draft] = [path.join(home, 'data'), path.join(home, 'draft')];
const inDraft = ['-D', path.join(access.home, 'draft')];
const lockFile = path.join(data, 'postmaster.pid');

await relay(kept.behindLinks, () => open(kept.server));
if (!existsSync(data)) {
  // A node that is killed in the middle of this begins again.
  rmSync(draft, { recursive: true, force: true });
  await (kept.primary === undefined ? createPrimary() : copyPrimary(kept.primary));
  renameSync(draft, data);
}
// The last server is gone, but its pid may belong to a zombie or to another process now.
rmSync(lockFile, { force: true });
void releaseSharedMemory(lockFile, access);
process.exit(
  await steps.run(program('postgres'), ['-D', path.join(access.home, 'data'), ...kept.args]),
);

/** Only a user without special rights may log in: a superuser could run commands on this machine. */
async function createPrimary(): Promise<void> {
  const flags = ['--username=postgres', '--auth=reject', '--encoding=UTF8', '--no-sync'];
  await steps.must(program('initdb'), [...inDraft, ...flags]);
  const rules = [OWN_NAME, 'replication'].map((what) => `host ${what} ${OWN_NAME} all trust\n`);
  writeFileSync(path.join(draft, 'pg_hba.conf'), rules.join(''));
  await steps.must(
    program('postgres'),
    ['--single', ...inDraft, '-F', '-c', 'exit_on_error=on', 'postgres'],
    `CREATE ROLE ${OWN_NAME} LOGIN REPLICATION\nCREATE DATABASE ${OWN_NAME} OWNER ${OWN_NAME}\n`,
  );
  // A fault of the disk must find the first state on it.
  await steps.must(program('initdb'), [...inDraft, '--sync-only']);
}

/** Tries until the primary is up. */
async function copyPrimary(primary: string): Promise<void> {
  const args = [...inDraft, '--dbname', primary, '--checkpoint=fast', '--no-password'];
  while ((await steps.run(program('pg_basebackup'), args)) !== 0) await sleep(300);
  writeFileSync(path.join(draft, 'standby.signal'), '');
}
