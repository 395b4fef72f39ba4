// Starts a node that loses unsynced data when it is killed, for durability tests. Not for
// production.
process.on('uncaughtException', (error) => {
  process.stderr.write(`stopped by a bug: ${error.stack ?? error.message}\n`);
  process.exit(70);
});
process.stdout.write('*** volatile disk: a killed node loses what it did not sync ***\n');

const { PRODUCTION_COMPONENTS: PRODUCTION, startNode } = await import('../../node/start.ts');
const { openDiskLosingUnsyncedData } = await import('./volatile-disk.ts');
await startNode(process.argv.slice(2), { ...PRODUCTION, openDisk: openDiskLosingUnsyncedData });
