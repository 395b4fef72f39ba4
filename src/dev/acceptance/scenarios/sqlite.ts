import { cp, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { createTempDirectory, gong, ROOT } from '../gong.ts';
import { must, type Scenario } from '../scenario.ts';

/** Reaches the directory of n1 by its path, as a target file without `sharesDataDir` must. */
const UNDECLARED_TARGET = `
import { target as sqlite } from './target.ts';
const { sharesDataDir, ...members } = sqlite;
const launch = (request) => sqlite.launch({ ...request, dataDir: request.dataDir.replace(/n\\d$/, 'n1') });
export const target = { ...members, launch };`;

const RUNS = [
  ['target.ts --nemesis power,crash-point', 0],
  ['target.ts --nodes 3 --nemesis power,crash-point', 0],
  ['target.ts --nodes 3 --nemesis power:all --set synchronous=normal', 1],
  ['undeclared.ts --nodes 3 --nemesis power:all', 0],
] as const;

export const sqlite: Scenario = {
  name: 'sqlite',
  promise:
    'SQLite passes crash points and power failures, alone and as three processes on one file, unless ' +
    'it syncs only its checkpoints; hunts of five minutes raise no false alarm',
  needs: ['seccomp'],
  isLengthy: true,
  async run({ id, isShort, log }) {
    await using project = await createTempDirectory();
    const cwd = project.path;
    await cp(path.join(ROOT, 'docs/examples/sqlite'), cwd, { recursive: true });
    await writeFile(path.join(cwd, 'undeclared.ts'), UNDECLARED_TARGET);
    const load = '--duration 7s --nemesis-interval 2s --rate 100/s --seed 1 --no-html';
    for (const [flags, exit] of RUNS) {
      const args = `run --target ./${flags} ${load}`.split(' ');
      const { stdout } = await gong(args, { id, cwd, exit });
      must(exit === 0 || /discarded: .*db-wal/.test(stdout), `no loss in the WAL:\n${stdout}`);
      log(`${flags}: ${/^faults +(.*)/m.exec(stdout)?.[1]}`);
    }
    for (const nodes of isShort ? [] : [1, 3]) {
      const args = `hunt --target ./target.ts --nodes ${nodes} --budget 5m`.split(' ');
      const { stdout } = await gong(args, { id, cwd, exit: 0 });
      if (nodes > 1) {
        const skipsFailover = /deposed-leader.*: needs a store that fails over/.test(stdout);
        must(skipsFailover, `the hunt plans a failover on shared data:\n${stdout}`);
        must(!stdout.includes('wipe'), `the hunt advises a wipe of shared data:\n${stdout}`);
      }
      log(`a hunt with --nodes ${nodes} found nothing`);
    }
  },
};
