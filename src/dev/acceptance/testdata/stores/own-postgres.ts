import type { BuiltInClientTargetDefinition } from 'gong/target';

const START_SCRIPT = `
[ -e db ] || initdb --no-sync --no-locale --username=gong db
rm -f db/postmaster.pid
exec postgres -D db -h "$HOST" -p "$PORT" -k '' -c dynamic_shared_memory_type=mmap -c deadlock_timeout=20ms`;

export const target: BuiltInClientTargetDefinition = {
  client: { builtIn: 'postgres' },
  promises: () => ({ consistency: 'linearizable' }),
  nodes: 1,
  startNsMax: 90e9,
  resolveSettings: () => ({ 'postgres.database': 'postgres' }),
  launch: ({ host, clientPort, dataDir }) => ({
    // PostgreSQL refuses to run as root, and a kill would leave its shared memory behind.
    command: 'unshare',
    args: ['--map-user=65534', '--map-group=65534', '--ipc', 'sh', '-ec', START_SCRIPT],
    cwd: dataDir,
    env: { HOST: host, PORT: String(clientPort) },
  }),
};
