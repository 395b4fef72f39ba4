import { fileURLToPath } from 'node:url';
import type { Target } from '../../contracts/target.ts';
import { UserError } from '../../lib/user-error.ts';
import { Connection } from '../http/connection.ts';
import { connectTo } from '../raft/client.ts';
import type { PlantedStore } from './stores.ts';

const PROGRAM = fileURLToPath(new URL('./main.ts', import.meta.url));

/** A planted store as a target: one process, spoken to by the clients of the Raft node. */
export function makePlantedTarget({ name, promises }: PlantedStore): Target {
  return {
    name: 'planted-store',
    readModes: ['default'],
    functions: ['txn'],
    nodesDefault: () => 1,
    promises: () => ({
      consistency: 'linearizable',
      models: ['list-append', 'rw-transactions', 'txn-kv'],
      isolation: promises,
    }),
    launch: ({ clientPort }) => ({
      command: process.execPath,
      args: [PROGRAM, name, String(clientPort)],
      env: {},
    }),
    resolveSettings(settings) {
      const [setting] = Object.keys(settings);
      if (setting !== undefined) throw notForPlantedStore(name, `--set ${setting}`);
      return {};
    },
    async probe(url, timeoutNs) {
      await using connection = new Connection(url);
      const { type } = await connection.exchange({ method: 'GET', path: '/status' }, timeoutNs);
      return type === 'answer' ? {} : undefined;
    },
    connect: connectTo,
  };
}

/** GONG-E504. */
export function notForPlantedStore(name: string, what: string): UserError {
  return new UserError({
    kind: 'usage',
    code: 'GONG-E504',
    what: `--defect ${name} does not go with ${what}`,
    why: 'a planted store is one process without settings, which keeps its data in memory',
    fix: `leave ${what} out`,
  });
}
