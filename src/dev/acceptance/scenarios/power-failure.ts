import { gong, createTempDirectory } from '../gong.ts';
import { type Scenario } from '../scenario.ts';

/** All writes go to one set, whose final read must contain every acknowledged element. */
const SET_WORKLOAD_FLAGS =
  '--workload set --rate 100/s --key-ops 100000 ' +
  '--set workload.keys=1 --set workload.elements=10000';
const POWER_FAULT_FLAGS = '--nemesis power:all --nemesis-interval 4s';
const POWER_FAILURE_COMMAND = `run --cluster docker --nodes 3 ${SET_WORKLOAD_FLAGS} ${POWER_FAULT_FLAGS} --json`;

/** `kill -9` cannot test fsync, because the page cache keeps unsynced data. */
export const powerFailure: Scenario = {
  name: 'power-failure',
  promise:
    'power failures of all nodes lose no acknowledged write; without fsync they lose writes, ' +
    'and Gong detects the loss',
  needs: ['docker'],
  async run({ isShort, id, log }) {
    await using results = await createTempDirectory();
    const run = async (fsync: string, duration: string) => {
      const options = ['--duration', duration, '--set', `raft.fsync=${fsync}`];
      // A short run has few operations, and its gate must not depend on drawing enough reads.
      options.push('--set', `workload.readShare=${isShort ? 0.3 : 0.05}`);
      options.push('--results-dir', results.path);
      const exit = fsync === 'always' ? 0 : 1;
      const ended = await gong([...POWER_FAILURE_COMMAND.split(' '), ...options], { id, exit });
      const { faults, statistics, verdict } = JSON.parse(ended.stdout);
      const functions: readonly { f: string; operations: { ok: number } }[] = statistics.functions;
      const injected = faults.filter((one: { outcome: string }) => one.outcome === 'injected');
      return {
        failures: injected.length,
        added: functions.find(({ f }) => f === 'add')?.operations.ok ?? 0,
        verdict,
      };
    };
    const least = isShort ? 2 : 20;
    // A run on a busy machine has fewer power failures, so runs repeat until there are enough.
    for (let failures = 0, added = 0; failures < least;) {
      const kept = await run('always', isShort ? '11s' : '60s');
      failures += kept.failures;
      added += kept.added;
      log(`raft.fsync=always: ${failures} power failures, ${added} acknowledged writes, 0 lost`);
    }
    const { verdict } = await run('never', '7s');
    log(`raft.fsync=never: ${verdict.failures[0].sentence}`);
  },
};
