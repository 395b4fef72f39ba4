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
/** `kindsS` is the time by which every permitted kind of fault must have occurred. */
const STORES = [
  { name: 'go-raft', target: GO_RAFT_TARGET, kindsS: 45, crashesAfterCommits: true },
  { name: 'go-shard', target: GO_SHARD_TARGET, kindsS: 90 },
  { name: 'go-quorum', target: GO_QUORUM_TARGET, kindsS: 90 },
  // Hunts find published bugs in the watches of 3.4.23.
  { name: 'etcd', target: 'etcd@3.5' },
];
type Store = (typeof STORES)[number];

interface Measurement extends HuntKey {
  readonly holds: boolean;
  readonly text: string;
}

function judgeShortHunt({ kindsS = 0, crashesAfterCommits }: Store, result: HuntResult) {
  const { faults, untestedFaults = [], trialLog, turns } = result;
  const kinds = [
    ...Object.keys(faults),
    ...untestedFaults.flatMap((one) => (one.isSurvived ? one.kind : [])),
  ];
  // A fault has occurred by the end of its trial at the latest.
  const endsNs = kinds.map(
    (kind) => trialLog.find((one) => kind in one.faults)?.endedNs ?? Infinity,
  );
  const seconds = Math.ceil(Math.max(...endsNs) / SECOND);
  const commits = Object.keys(turns?.sites.attempts ?? {}).filter((site) => isCommitSite(site));
  const crashes = [turns?.sites.points['crash-point'], turns?.sites.points['power']].flat();
  const missed = commits.filter((site) => !crashes.includes(`after ${site}`));
  return {
    holds:
      seconds <= kindsS &&
      (crashesAfterCommits !== true || (commits.length > 0 && missed.length === 0)),
    text: `${kinds.length} kinds of fault by ${seconds} s; a crash after ${commits.length - missed.length} of ${commits.length} renames, truncations and removals; missed: ${missed.join(', ') || 'none'}`,
  };
}

function judgeLongHunt({ kindsS }: Store, { storage }: HuntResult) {
  const { known = 0, tested = 0, untested = [] } = storage ?? {};
  return {
    holds: kindsS === undefined || (known > 0 && tested >= TESTED_SITES_SHARE_MIN * known),
    text: `${tested} of ${known} sites; untested: ${untested.join(', ') || 'none'}`,
  };
}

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
const shortHunts = stores
  .filter(({ kindsS }) => kindsS !== undefined && values.part !== 'long')
  .flatMap((store) =>
    Array.from({ length: SEEDS }, (_, i) => ({
      store,
      budget: '90s',
      seed: first + i,
      judge: judgeShortHunt,
    })),
  );
const longHunts = stores
  .filter(() => values.part !== 'short')
  .map((store) => ({ store, budget: '10m', seed: first, judge: judgeLongHunt }));
for (const { store, budget, seed, judge } of [...shortHunts, ...longHunts]) {
  const key = { suite: `${store.name} ${budget}`, bug: 'none', seed: String(seed) };
  if (journal.find(key) === undefined) {
    const flags = ['--target', store.target, '--budget', budget, '--seed', key.seed, '--no-shrink'];
    const result = await runHunt(GONG_PROGRAM, [...flags, '--results-dir', resultsDir], {
      id,
      env,
    });
    const { holds, text } = judge(store, result);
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
