import { setTimeout } from 'node:timers/promises';
import type { Disk } from '../../driver/ports.ts';

// Starts a node with a planted defect: `main.ts NAME [node flags]`. Not for production.
process.on('uncaughtException', (error) => {
  process.stderr.write(`stopped by a bug: ${error.stack ?? error.message}\n`);
  process.exit(70);
});

const { NODE_EXIT_CODES, PRODUCTION_COMPONENTS, startNode } = await import('../../node/start.ts');
const { rulesWithDefect } = await import('../defect.ts');
const { DEFECTS } = await import('../index.ts');
const { openDiskLosingUnsyncedData } = await import('./volatile-disk.ts');

const [name = '', ...argv] = process.argv.slice(2);
const defect = DEFECTS.get(name);
if (defect === undefined) {
  const known = [...DEFECTS.keys()].join(', ');
  process.stderr.write(`unknown planted bug ${JSON.stringify(name)}; known bugs: ${known}\n`);
  process.exit(NODE_EXIT_CODES.usage);
}
/** The fsync latency of a spinning disk, which leaves time for a kill to lose unsynced data. */
const FSYNC_LATENCY_MS = 10;

process.stdout.write(`*** PLANTED BUG ${name}: ${defect.clientSees} ***\n`);

await startNode(argv, {
  ...rulesWithDefect(defect),
  openDisk: (directory) => {
    // A killed process loses nothing on a real disk, so a missing fsync would go unnoticed.
    const volatile = openDiskLosingUnsyncedData(directory);
    const disk: Disk = {
      ...volatile,
      async sync(file) {
        await setTimeout(FSYNC_LATENCY_MS);
        await volatile.sync(file);
      },
    };
    return defect.disk?.(disk) ?? disk;
  },
  wrapNetwork: defect.network ?? PRODUCTION_COMPONENTS.wrapNetwork,
});
