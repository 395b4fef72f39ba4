import { createTempDirectory, gong } from '../gong.ts';
import {
  buildGoQuorumStore,
  GO_QUORUM_DIR,
  GO_QUORUM_TARGET,
  requireInjectedFaults,
  testGoStore,
} from '../own-stores.ts';
import type { Scenario } from '../scenario.ts';

const FAULT_GROUPS = [
  'replace-voter,partition,kill,pause',
  'replace-voter,slow,reset,flap',
  'replace-voter,crash-point,power,disk',
];
const RUN_FLAGS = '--duration 30s --nemesis-interval 2s --no-html --json'.split(' ');

/** The short form runs only the Go tests. */
export const goQuorum: Scenario = {
  name: 'go-quorum',
  promise:
    'each bug of the leaderless Go store causes a failure in its directed test, and the correct ' +
    'store passes runs with every kind of fault that it declares',
  needs: ['go'],
  nightlyOnly: 'only benchmarks and nightly scenarios use this store',
  async run({ isShort, id, log }) {
    log(`go test: ${await testGoStore(GO_QUORUM_DIR, id)}`);
    if (isShort) return;

    await using directory = await createTempDirectory();
    const env = { GOQUORUM_PROGRAM: await buildGoQuorumStore(directory.path, id) };
    for (const faults of FAULT_GROUPS) {
      const args = ['run', '--target', GO_QUORUM_TARGET, '--nemesis', faults, ...RUN_FLAGS];
      const { stdout } = await gong(args, { id, cwd: directory.path, env, exit: 0 });
      log(requireInjectedFaults(stdout, faults));
    }
  },
};
