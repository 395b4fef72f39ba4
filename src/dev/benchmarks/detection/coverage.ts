// Measures what hunts of correct stores cover, and that they raise no false alarm.
// npm run bench:detection -- coverage [STORE…] [--seed N] [--part short|long]
import path from 'node:path';
import { parseArgs } from 'node:util';
import { isCommitSite } from '../../../contracts/storage.ts';
import type { HuntResult } from '../../../experiments/hunt/result.ts';
import { SECOND } from '../../../lib/duration.ts';
import { createTempDirectory, GONG_PROGRAM, ROOT } from '../../acceptance/gong.ts';
import {
  buildGoQuorumStore,
  buildGoRaftStore,
  buildGoShardStore,
  GO_QUORUM_TARGET,
  GO_RAFT_TARGET,
  GO_SHARD_TARGET,
} from '../../acceptance/own-stores.ts';
import { DetectionJournal, type HuntKey } from './journal.ts';
import { runHunt } from './run-hunt.ts';

const SEEDS = 3;
const TESTED_SITES_SHARE_MIN = 0.8;
interface Judgement {
  readonly holds: boolean;
  readonly text: string;
}
interface Measurement extends HuntKey, Judgement {}

/** Whether every permitted kind of fault has occurred. */
function judgeKinds({ faults, untestedFaults = [], trialLog }: HuntResult): Judgement {
  const kinds = [
    ...Object.keys(faults),
    ...untestedFaults.flatMap((one) => (one.isSurvived ? one.kind : [])),
  ];
  const missed = kinds.filter((kind) => !trialLog.some((one) => kind in one.faults));
  return {
    holds: missed.length === 0,
    text: `${kinds.length - missed.length} of ${kinds.length} kinds of fault; missed: ${missed.join(', ') || 'none'}`,
  };
}

function judgeCommits({ turns }: HuntResult): Judgement {
  const commits = Object.keys(turns?.sites.attempts ?? {}).filter((site) => isCommitSite(site));
  const crashes = [turns?.sites.points['crash-point'], turns?.sites.points['power']].flat();
  const missed = commits.filter((site) => !crashes.includes(`after ${site}`));
  return {
    holds: commits.length > 0 && missed.length === 0,
    text: `a crash after ${commits.length - missed.length} of ${commits.length} renames, truncations and removals; missed: ${missed.join(', ') || 'none'}`,
  };
}

function judgeSites({ storage }: HuntResult): Judgement {
  const { known = 0, tested = 0, untested = [] } = storage ?? {};
  return {
    holds: known > 0 && tested >= TESTED_SITES_SHARE_MIN * known,
    text: `${tested} of ${known} sites; untested: ${untested.join(', ') || 'none'}`,
  };
}

const judgeOnlyExit = (): Judgement => ({ holds: true, text: 'no coverage is required' });

const LONG = '10m';
/** The judge of each store for each budget. Every hunt must also exit with 0. */
const STORES = [
  {
    name: 'go-raft',
    target: GO_RAFT_TARGET,
    judges: { '45s': judgeKinds, '90s': judgeCommits, [LONG]: judgeSites },
  },
  { name: 'go-shard', target: GO_SHARD_TARGET, judges: { '90s': judgeKinds, [LONG]: judgeSites } },
  {
    name: 'go-quorum',
    target: GO_QUORUM_TARGET,
    judges: { '90s': judgeKinds, [LONG]: judgeSites },
  },
  // Hunts find published bugs in the watches of 3.4.23.
  { name: 'etcd', target: 'etcd@3.5', judges: { [LONG]: judgeOnlyExit } },
];

const { values, positionals } = parseArgs({
  args: process.argv.slice(3),
  options: { seed: { type: 'string' }, part: { type: 'string' } },
  allowPositionals: true,
});
const stores = STORES.filter(({ name }) => positionals.length === 0 || positionals.includes(name));
if (
  stores.length < positionals.length ||
  !/^[1-9]\d*$/.test(values.seed ?? '1') ||
  !/^(short|long)$/.test(values.part ?? 'long')
) {
  process.stderr.write(
    `name the stores ${STORES.map(({ name }) => name).join(', ')}; --seed takes an integer, and --part short or long\n`,
  );
  process.exit(64);
}
const id = `coverage-${process.pid}`;
const resultsDir = path.join(ROOT, 'results');
const journal = new DetectionJournal<Measurement>(resultsDir, { coverage: positionals, values });
const first = Number(values.seed ?? journal.firstSeed);
await using scratch = await createTempDirectory();
const env = {
  GORAFT_PROGRAM: await buildGoRaftStore(scratch.path, id),
  GOSHARD_PROGRAM: await buildGoShardStore(scratch.path, id),
  GOQUORUM_PROGRAM: await buildGoQuorumStore(scratch.path, id),
};
const hunts = stores.flatMap((store) =>
  Object.entries(store.judges).flatMap(([budget, judge]) => {
    const part = budget === LONG ? 'long' : 'short';
    const length = (values.part ?? part) !== part ? 0 : part === 'long' ? 1 : SEEDS;
    return Array.from({ length }, (_, i) => ({ store, budget, judge, seed: first + i }));
  }),
);
for (const { store, budget, seed, judge } of hunts) {
  const key = { suite: `${store.name} ${budget}`, bug: 'none', seed: String(seed) };
  if (journal.find(key) === undefined) {
    const flags = ['--target', store.target, '--budget', budget, '--seed', key.seed, '--no-shrink'];
    const result = await runHunt(GONG_PROGRAM, [...flags, '--results-dir', resultsDir], {
      id,
      env,
    });
    const { holds, text } = judge(result);
    const { exit, trials, searchNs, findings } = result;
    const outcome = [
      `exit ${exit} after ${Math.round(searchNs / SECOND)} s`,
      JSON.stringify(trials),
      text,
    ];
    journal.append({
      ...key,
      holds: holds && exit === 0,
      text: [...outcome, ...findings.map(({ directory }) => directory)].join('; '),
    });
  }
  const { holds, text } = journal.find(key) ?? {};
  process.stdout.write(`${holds ? 'ok    ' : 'MISSED'}  ${key.suite}, seed ${seed}: ${text}\n`);
  if (holds !== true) process.exitCode = 1;
}
journal.remove();
