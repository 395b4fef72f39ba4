import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { startProcess, createTempDirectory } from '../../acceptance/gong.ts';
import { assertNoProcessLeft } from '../../acceptance/processes.ts';
import { must, type Scenario } from '../../acceptance/scenario.ts';

export const raftFailover: Scenario = {
  name: 'raft-failover',
  promise:
    'after kill -9 of the leader, the reference node recovers as fast as etcd with equal ' +
    'settings; a leadership transfer takes milliseconds',
  async run({ isShort, id, log }) {
    await using results = await createTempDirectory();
    const json = path.join(results.path, 'figures.json');
    const args = ['src/dev/benchmarks/raft/failover-main.ts', '--json', json];
    const run = await startProcess([...args, ...(isShort ? ['--short', '--kills', '3'] : [])], {
      id,
    }).ended;
    for (const line of run.stdout.trimEnd().split('\n')) log(line);
    must(run.code === 0 || (isShort && run.code === 1), `exit ${run.code}: ${run.stderr}`);
    const { milliseconds } = JSON.parse(await readFile(json, 'utf8'));
    for (const [name, { kills, transfers, refused }] of Object.entries<{
      readonly kills: readonly number[];
      readonly transfers: readonly number[];
      readonly refused: readonly string[];
    }>(milliseconds)) {
      // On a busy machine a transfer may time out, so the short form tolerates failed ones.
      must(isShort || refused.length === 0, `${name}: ${refused.join('; ')}`);
      must(kills.length >= (isShort ? 3 : 30), `${name}: ${kills.length} kills`);
      must(
        transfers.length >= (isShort ? 1 : 10),
        `${name}: ${transfers.length} transfers; ${refused.join('; ')}`,
      );
    }
    await assertNoProcessLeft(id);
  },
};
