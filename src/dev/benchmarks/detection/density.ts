// Counts the goals and the faults of a two-minute hunt, beside those of another version.
// npm run bench:density -- [go-raft|etcd|go-engine…] [--seed N] [--baseline FILE]
import path from 'node:path';
import { parseArgs } from 'node:util';
import { createTempDirectory, GONG_PROGRAM, ROOT } from '../../acceptance/gong.ts';
import {
  buildGoEngine,
  buildGoRaftStore,
  GO_ENGINE_TARGET,
  GO_RAFT_TARGET,
} from '../../acceptance/own-stores.ts';
import { runHunt } from './run-hunt.ts';
import { randomSeed } from '../../../plan/inputs.ts';

/** A hunt of etcd 3.4 would end at a published bug. */
const TARGETS: Readonly<Record<string, string>> = {
  'go-raft': GO_RAFT_TARGET,
  etcd: 'etcd@3.5',
  'go-engine': GO_ENGINE_TARGET,
};
/** A finding must outlast the benchmark. */
const RESULTS_DIR = path.join(ROOT, 'results');
const GOALS_MIN = 10;
/** The least multiple of the faults of commit 6fe360b2. */
const FAULT_RATIO_MIN = 2.5;
/** On a single node: the least multiple of the crashes per minute of commit 48727241. */
const CRASH_RATIO_MIN = 4;
const CRASH_KINDS = ['kill', 'power', 'crash-point'];

const { values, positionals } = parseArgs({
  options: {
    seed: { type: 'string', default: randomSeed() },
    // The `gong.mjs` of another version.
    baseline: { type: 'string' },
  },
  allowPositionals: true,
});
if (!positionals.every((name) => name in TARGETS)) {
  process.stderr.write(`name the stores ${Object.keys(TARGETS).join(' or ')}\n`);
  process.exit(64);
}
const id = `density-${process.pid}`;
await using scratch = await createTempDirectory();

async function measure(program: string, name: string, env: NodeJS.ProcessEnv) {
  const flags = ['--target', TARGETS[name] ?? name, '--budget', '2m', '--no-shrink'];
  flags.push('--seed', values.seed);
  const result = await runHunt(program, [...flags, '--results-dir', RESULTS_DIR], { id, env });
  const goals = result.scenarios?.filter(({ reached }) => reached > 0).length ?? 0;
  // An older version counts the faults without evidence too, which favours the baseline.
  const faults =
    result.effectiveFaults ?? Object.values(result.faults).reduce((sum, count) => sum + count, 0);
  const version = program === GONG_PROGRAM ? 'this version' : 'baseline';
  const seconds = Math.round(result.searchNs / 1e9);
  const crashes = CRASH_KINDS.reduce((sum, kind) => sum + (result.faults[kind] ?? 0), 0);
  const crashesPerMinute = Math.round((60 * crashes) / seconds);
  process.stdout.write(
    `${name}, ${version}, seed ${values.seed}: exit ${result.exit} after ${seconds} s, ` +
      `${JSON.stringify(result.trials)}, ${goals} goals, ${faults} faults, ${crashesPerMinute} crashes per minute\n`,
  );
  for (const { name: finding, directory } of result.findings)
    process.stdout.write(`  ${finding}: ${directory}\n`);
  return { exit: result.exit, goals, faults, crashesPerMinute };
}

async function build(name: string): Promise<NodeJS.ProcessEnv> {
  if (name === 'go-engine') return buildGoEngine(scratch.path, id);
  return name === 'etcd' ? {} : { GORAFT_PROGRAM: await buildGoRaftStore(scratch.path, id) };
}

for (const name of positionals.length > 0 ? positionals : Object.keys(TARGETS)) {
  const [env, isSingle] = [await build(name), name === 'go-engine'];
  const own = await measure(GONG_PROGRAM, name, env);
  if (own.exit !== 0 || (!isSingle && own.goals < GOALS_MIN)) process.exitCode = 1;
  if (values.baseline === undefined) continue;
  const figure = isSingle ? 'crashesPerMinute' : 'faults';
  const ratio = own[figure] / (await measure(values.baseline, name, env))[figure];
  const unit = isSingle ? 'crashes' : 'faults';
  process.stdout.write(`${name}: ${ratio.toFixed(2)} times the ${unit} of the baseline\n`);
  if (ratio < (isSingle ? CRASH_RATIO_MIN : FAULT_RATIO_MIN)) process.exitCode = 1;
}
