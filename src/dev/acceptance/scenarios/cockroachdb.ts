import type { BenchJson } from '../../../experiments/bench/document.ts';
import type { ComparisonDocument } from '../../../experiments/compare/document.ts';
import type { HuntResult } from '../../../experiments/hunt/result.ts';
import type { ReadModeResult } from '../../../experiments/stale/read-modes.ts';
import { SECOND } from '../../../lib/duration.ts';
import { createTempDirectory, gong, ROOT } from '../gong.ts';
import { Inconclusive, requireNoErrors } from '../inconclusive.ts';
import { must, type Scenario } from '../scenario.ts';
import { TRACK_RECORD_CASES, type TrackRecordCase } from '../track-record/cases.ts';
import { runTrials } from '../track-record/trials.ts';

/** Only one fault waits for a lease to expire, which takes over 10 s, and 40 s on a busy machine. */
const SHORT_FORM_CASE: TrackRecordCase = {
  name: 'list-append',
  target: 'cockroachdb',
  promise: 'serializable',
  flags:
    '--cluster netns --workload list-append --nemesis partition:leader,kill:follower,pause:follower ' +
    '--nemesis-interval 3s --failover-timeout 3m',
  rate: 30,
  seconds: 12,
};

/** One node needs no replication, and starts in a few seconds. */
const SHORT_STALE_FLAGS = '--nodes 1 --read-modes historical --duration 3s';

export const cockroachdb: Scenario = {
  name: 'cockroachdb',
  promise:
    'CockroachDB passes register, bank and list-append with partitions, kills and pauses of the ' +
    'leaseholder, five seeds each; its historical reads are found stale',
  isQuiet: true,
  needs: ['cockroachdb', 'netns'],
  async run({ isShort, id, log }) {
    const cases = isShort
      ? [SHORT_FORM_CASE]
      : TRACK_RECORD_CASES.filter(({ target }) => target === 'cockroachdb');
    const trials = await runTrials(cases, { id, isShort, resultsDir: `${ROOT}/results`, log });
    requireNoErrors(trials.flatMap(({ mismatch }) => mismatch ?? []));
  },
};

export const cockroachdbReadModes: Scenario = {
  name: 'cockroachdb-read-modes',
  promise:
    'gong stale measures historical reads of CockroachDB as up to a second old, and others as current',
  needs: ['cockroachdb'],
  async run({ isShort, id, log }) {
    const flags = isShort ? SHORT_STALE_FLAGS : '--read-modes all --duration 10s';
    const { readModes } = await runCommand<{ readonly readModes: readonly ReadModeResult[] }>(
      `stale ${flags} --nemesis none --rate 300/s`,
      id,
    );
    must(readModes.length === (isShort ? 1 : 2), 'not every mode was run');
    for (const { readMode, reads, stale, staleMaxNs } of readModes) {
      log(`${readMode}: ${stale} of ${reads} reads stale, by ${staleMaxNs} ns`);
      must(reads > 0 && stale > 0 === (readMode === 'historical'), `wrong row for ${readMode}`);
      must((staleMaxNs ?? 0) <= SECOND, 'a read is older than its timestamp allows');
    }
  },
};

export const cockroachdbCommands: Scenario = {
  name: 'cockroachdb-commands',
  promise:
    'gong bench and gong compare measure CockroachDB, and a hunt of ten minutes finds nothing',
  nightlyOnly: 'each command starts new clusters, which takes minutes',
  needs: ['cockroachdb', 'netns'],
  isLengthy: true,
  async run({ isShort, id, log }) {
    const { figures } = await runCommand<BenchJson>('bench --connections 1,16', id);
    must(figures.length === 4, 'the benchmark lacks a measurement');
    // One node commits without a round trip to its peers.
    const variants = ['--variant', 'three: --nodes 3', '--variant', 'one: --nodes 1'];
    const comparison = 'compare --metric p50(write) --precision 20%';
    const { sentence, primary } = await runCommand<ComparisonDocument>(comparison, id, variants);
    log(sentence);
    must(primary.answer === 'better', sentence);
    // CockroachDB 19.2.7 lets two racing inserts of one key succeed.
    const hunt = `hunt --cluster netns --no-absent-keys --budget ${isShort ? '2m' : '10m'} --no-shrink`;
    const { trials } = await runCommand<HuntResult>(hunt, id);
    log(`hunt: ${JSON.stringify(trials)}`);
    if (trials.passed <= trials.inconclusive)
      throw new Inconclusive('most trials of the hunt proved nothing');
  },
};

/** Runs a command that must exit with 0, and returns its JSON. */
async function runCommand<T>(line: string, id: string, more: readonly string[] = []): Promise<T> {
  await using results = await createTempDirectory();
  const args = [...line.split(' '), ...more, '--target', 'cockroachdb', '--json'];
  const { stdout } = await gong([...args, '--results-dir', results.path], { id, exit: 0 });
  return JSON.parse(stdout) as T;
}
