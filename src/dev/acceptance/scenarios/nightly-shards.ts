import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import type { NightlyResult } from '../../../experiments/nightly/result.ts';
import { gong, createTempDirectory } from '../gong.ts';
import { awaitParts } from '../concurrency.ts';
import { must, type Scenario } from '../scenario.ts';

const WORKLOADS = ['register', 'set', 'kv', 'queue'];

export const nightlyShards: Scenario = {
  name: 'night-shards',
  promise:
    'four merged shards of a nightly run have each combination once, and the same simulated ' +
    'runs as one machine, byte for byte',
  async run({ isShort, id, log }) {
    await using folder = await createTempDirectory();
    const at = (name: string): string => path.join(folder.path, name);
    const workloads = isShort ? WORKLOADS.slice(0, 2) : WORKLOADS;
    const shards = workloads.map((_, i) => i + 1);
    // The short form simulates ten seconds for each workload, the long form twenty minutes.
    const simulated = isShort ? '20s' : '80m';
    const suite = { workloads, nemeses: ['none', 'kill'], simulated };
    writeFileSync(at('gong.config.json'), JSON.stringify({ suites: { nightly: suite } }));
    const runNightly = async (results: string, ...more: readonly string[]): Promise<string> => {
      const args = ['nightly', '--config', at('gong.config.json'), '--seed', 'same', ...more];
      const { stdout } = await gong([...args, '--results-dir', at(results)], { id, exit: 0 });
      return stdout;
    };
    const shardArgs = shards.map((index) => ['--shard', `${index}/${shards.length}`]);

    if (!isShort) {
      const listing = [[], ...shardArgs].map((args) => runNightly('listed', '--dry-run', ...args));
      const [whole = [], ...parts] = (await Promise.all(listing)).map(splitLines);
      const listed = parts.flat();
      must(listed.toSorted().join() === whole.toSorted().join(), 'shards have other combinations');
    }

    // Only simulated runs are equal across machines. They end when all their seeds are done.
    const only = ['--only', 'simulated', '--budget', '1h', '--json'];
    const [oneText] = await awaitParts([
      runNightly('one', ...only),
      ...shardArgs.map((args, i) => runNightly(`machine-${i + 1}`, ...only, ...args)),
    ]);
    const one = JSON.parse(oneText) as NightlyResult;
    const machines = shards.map((index) => at(`machine-${index}`));
    const merge = ['merge', '--json', '--results-dir', at('merged')];
    const { stdout } = await gong([...merge, ...machines], { id, exit: 0 });
    const merged = JSON.parse(stdout) as NightlyResult;
    const formatCombinations = ({ cells }: NightlyResult): string =>
      cells.map(({ cell, runs }) => `${cell}: ${runs}`).join();
    must(
      formatCombinations(merged) === formatCombinations(one),
      `${formatCombinations(merged)} is not ${formatCombinations(one)}`,
    );
    const simulatedIn = (results: string, { night: name }: NightlyResult): Buffer =>
      readFileSync(path.join(at(results), 'nights', name, 'simulated.json'));
    const bytes = simulatedIn('one', one);
    must(bytes.equals(simulatedIn('merged', merged)), 'the simulated runs are not the same');

    if (!isShort) {
      // A missing shard and a repeated shard are both errors.
      await gong([...merge, ...machines.slice(1)], { id, exit: 75 });
      await gong([...merge, ...machines, machines[0] ?? ''], { id, exit: 64 });
    }
    const { planted, found } = merged.controls;
    log(
      `${merged.cells.length} combinations once each; ${merged.simulated?.length} simulated runs, ${bytes.length} bytes, ` +
        `the same; ${found} of ${planted} planted bugs found`,
    );
  },
};

function splitLines(text: string): readonly string[] {
  return text.trim().split('\n');
}
