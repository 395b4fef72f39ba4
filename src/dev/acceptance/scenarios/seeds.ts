import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { gong, createTempDirectory } from '../gong.ts';
import { assertNoProcessLeft } from '../processes.ts';
import { must, type Scenario } from '../scenario.ts';

export const seeds: Scenario = {
  name: 'seeds',
  promise: 'ten seeds of partitions and kills pass, each with an election that a fault caused',
  nightlyOnly: 'main-job performs the same run',
  async run({ isShort, id, log }) {
    await using results = await createTempDirectory();
    for (let seed = 1; seed <= (isShort ? 1 : 10); seed++) {
      const args = ['run', '--nodes', '5', '--nemesis', 'partition,kill', '--seed', String(seed)];
      args.push('--duration', isShort ? '15s' : '30s', '--results-dir', results.path, '--json');
      const plan = JSON.parse((await gong([...args, '--dry-run'], { id })).stdout);
      const ended = await gong(args, { id, exit: 0 });
      const result = JSON.parse(ended.stdout);
      const elections = result.faults.filter((fault: { election?: unknown }) => fault.election);
      must(elections.length > 0, `seed ${seed}: no fault caused an election`);
      const manifest = JSON.parse(
        await readFile(path.join(result.directory, 'manifest.json'), 'utf8'),
      );
      must(
        JSON.stringify(manifest.plan) === JSON.stringify(plan.plan),
        `seed ${seed} gave another plan the second time`,
      );
      await assertNoProcessLeft(id);
      log(
        `seed ${seed}: ${result.statistics.operations.ok} ok, ${result.faults.length} faults, ` +
          `${elections.length} with an election, ${result.verdict.keys.valid} keys linearizable`,
      );
    }
  },
};
