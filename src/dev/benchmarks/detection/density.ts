// Counts the goals and the faults of a two-minute hunt, beside those of another version.
// npm run bench:density -- [go-raft|etcd…] [--seed N] [--baseline FILE]
import path from 'node:path';
import { parseArgs } from 'node:util';
import { createTempDirectory, GONG_PROGRAM, ROOT } from '../../acceptance/gong.ts';
import { buildGoRaftStore, GO_RAFT_TARGET } from '../../acceptance/own-stores.ts';
import { runHunt } from './run-hunt.ts';
import { randomSeed } from '../../../plan/inputs.ts';

/** A hunt of etcd 3.4 would end at a published bug. */
const TARGETS: Readonly<Record<string, string>> = { 'go-raft': GO_RAFT_TARGET, etcd: 'etcd@3.5' };
/** A finding must outlast the benchmark. */
const RESULTS_DIR = path.join(ROOT, 'results');
const GOALS_MIN = 10;
/** The least multiple of the faults of commit 6fe360b2. */
const FAULT_RATIO_MIN = 2.5;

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
  process.stdout.write(
    `${name}, ${version}, seed ${values.seed}: exit ${result.exit} after ${seconds} s, ` +
      `${JSON.stringify(result.trials)}, ${goals} goals, ${faults} faults\n`,
  );
  for (const { name: finding, directory } of result.findings)
    process.stdout.write(`  ${finding}: ${directory}\n`);
  return { exit: result.exit, goals, faults };
}

for (const name of positionals.length > 0 ? positionals : Object.keys(TARGETS)) {
  const env = name === 'etcd' ? {} : { GORAFT_PROGRAM: await buildGoRaftStore(scratch.path, id) };
  const { exit, goals, faults } = await measure(GONG_PROGRAM, name, env);
  if (exit !== 0 || goals < GOALS_MIN) process.exitCode = 1;
  if (values.baseline === undefined) continue;
  const ratio = faults / (await measure(values.baseline, name, env)).faults;
  process.stdout.write(`${name}: ${ratio.toFixed(2)} times the faults of the baseline\n`);
  if (ratio < FAULT_RATIO_MIN) process.exitCode = 1;
}
