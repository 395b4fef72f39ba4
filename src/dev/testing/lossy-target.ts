import type { Weakness } from '../../contracts/anomaly.ts';
import type { ScratchProject } from './scratch-project.ts';

/** Writes a target file that can be planned but not run. By default, a kill loses the last 6 s. */
export function writeLossyTarget(project: ScratchProject, limits: Partial<Weakness> = {}): string {
  const loss = { allows: ['lost-write'], note: 'lazy', faults: ['kill'], windowNs: 6e9, ...limits };
  return project.write(
    'lossy.ts',
    `export const target = {
      name: 'lossy', functions: ['read', 'write', 'txn'], nodes: 1, survives: ['kill', 'pause'],
      launch: () => ({ command: 'true' }), probe: async () => ({}), connect: () => ({}),
      promises: () => ({ consistency: 'linearizable', isolation: 'strict-serializable', models: ['register', 'rw-transactions'], weaknesses: [${JSON.stringify(loss)}] }),
    };`,
  );
}
