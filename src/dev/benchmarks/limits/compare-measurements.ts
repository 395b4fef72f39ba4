import { comparePairs } from '../../../analysis/statistics/comparison.ts';
import { describeRatio } from '../../../experiments/compare/answer.ts';
import type { ComparisonDocument } from '../../../experiments/compare/document.ts';
import { createTempDirectory, formatProcessResult, gong } from '../../acceptance/gong.ts';
import { must, type Scenario, type ScenarioContext } from '../../acceptance/scenario.ts';

interface SettingPair {
  readonly name: string;
  readonly base: string;
  readonly other: string;
  readonly metric: string;
}

const BATCH_DELAY = {
  name: 'batch delay',
  base: 'raft.batchDelay=0ms',
  other: 'raft.batchDelay=20ms',
  metric: 'p50',
};
const FSYNC = {
  name: 'fsync',
  base: 'raft.fsync=always',
  other: 'raft.fsync=interval',
  metric: 'p50',
};
const MORE_NODES = '--nodes 7';
const FREQUENT_SNAPSHOTS = 'raft.snapshotThreshold=100';

/** Runs `gong compare`. Every history must pass its check. */
async function compare(
  { base, other, metric }: Omit<SettingPair, 'name'>,
  flags: string,
  { id }: ScenarioContext,
): Promise<ComparisonDocument & { readonly seconds: number }> {
  await using results = await createTempDirectory();
  const variants = [
    '--variant',
    `base: ${base}`,
    '--variant',
    `other: ${other}`,
    '--metric',
    metric,
  ];
  const args = `compare --nodes 3 --json ${flags}`.trim().split(' ');
  const ended = await gong([...args, ...variants, '--results-dir', results.path], { id });
  must([0, 2, 4].includes(ended.code ?? -1), formatProcessResult(ended));
  return { ...(JSON.parse(ended.stdout) as ComparisonDocument), seconds: ended.seconds };
}

function describeComparison({ primary, seconds }: Awaited<ReturnType<typeof compare>>): string {
  return `${primary.answer}, ${describeRatio(primary)}, ${primary.pairs} pairs in ${seconds.toFixed(0)} s`;
}

const DECISION_SECONDS_MAX = 60;
const DECISION_TRIALS = { count: 5, needed: 4 };

export const compareSpeed: Scenario = {
  name: 'compare-speed',
  promise: 'gong compare decides a batch delay of 20 ms within 60 s, four times of five',
  async run(context) {
    const countDecisions = async (pair: SettingPair, answer: string): Promise<number> => {
      let decided = 0;
      for (let trial = 0; trial < DECISION_TRIALS.count; trial++) {
        const found = await compare(pair, `--max-time ${DECISION_SECONDS_MAX}s`, context);
        context.log(`${pair.name}: ${describeComparison(found)}`);
        if (found.primary.answer === answer && found.seconds <= DECISION_SECONDS_MAX) decided += 1;
      }
      context.log(`${pair.name}: ${decided} of ${DECISION_TRIALS.count} were decided in time`);
      return decided;
    };
    const decided = await countDecisions(BATCH_DELAY, 'worse');
    // The effect of fsync depends on the disk, so this figure is only reported.
    await countDecisions(FSYNC, 'better');
    must(decided >= DECISION_TRIALS.needed, 'the batch delay was decided too slowly');
  },
};

/** The metrics have the same definition in both methods. */
const REAL_SETTINGS: readonly SettingPair[] = [
  { ...BATCH_DELAY, metric: 'p50(write)' },
  { ...FSYNC, metric: 'p50(write)' },
  {
    name: 'stale reads',
    base: '--read-mode linearizable',
    other: '--read-mode stale',
    metric: 'p50(read)',
  },
  { name: 'seven nodes (CPU-heavy)', base: '--nodes 3', other: MORE_NODES, metric: 'rate' },
  {
    name: 'frequent snapshots (disk-heavy)',
    base: 'raft.snapshotThreshold=10000',
    other: FREQUENT_SNAPSHOTS,
    metric: 'rate',
  },
];

export const compareMethods: Scenario = {
  name: 'compare-methods',
  promise: 'the simultaneous and the sequential method never decide in opposite directions',
  async run(context) {
    for (const pair of REAL_SETTINGS) {
      const answers = new Set<string>();
      for (const method of ['simultaneous', 'sequential']) {
        const found = await compare(pair, `--${method} --max-time 100s`, context);
        context.log(`${pair.name}, ${pair.metric}, ${method}: ${describeComparison(found)}`);
        answers.add(found.primary.answer);
      }
      must(
        !(answers.has('better') && answers.has('worse')),
        `${pair.name}: the methods contradict each other`,
      );
    }
  },
};

/** The first partner is nearly idle: one node that does not wait for its disk. */
const PARTNERS = ['--nodes 1 raft.fsync=never', '--nodes 3', MORE_NODES, FREQUENT_SNAPSHOTS];
const INTERFERENCE_ROUNDS = 8;

export const compareInterference: Scenario = {
  name: 'compare-interference',
  promise:
    'measures how much the other variant of a simultaneous pair slows a cluster of three nodes',
  async run(context) {
    const rounds: ComparisonDocument['runs'][number]['values'][][] = [];
    for (let round = 0; round < INTERFERENCE_ROUNDS; round++) {
      const values = [];
      for (const other of PARTNERS) {
        const { runs } = await compare(
          { base: '--nodes 3', other, metric: 'p50' },
          '--max-time 1ms',
          context,
        );
        values.push(runs.find(({ variant }) => variant === 'base')?.values ?? {});
      }
      rounds.push(values);
    }
    for (const [i, partner] of [...PARTNERS.entries()].slice(1)) {
      for (const metric of ['p50', 'rate']) {
        const pairs = rounds.map((values) => ({
          base: values[0]?.[metric] ?? NaN,
          other: values[i]?.[metric] ?? NaN,
        }));
        const found = comparePairs(pairs, { precision: 0, isFixedSample: true });
        context.log(
          `${metric} beside ${partner}, instead of an idle partner: ${describeRatio(found)}`,
        );
      }
    }
  },
};

const ETCD_LIMITS = { seconds: 300, intervalWidth: 0.2 };

export const compareEtcd: Scenario = {
  name: 'compare-etcd',
  promise:
    'the interval for the median latency of etcd 3.4 against 3.5 is at most 20 points wide within 5 minutes',
  needs: ['docker'],
  async run(context) {
    const pair = {
      base: 'etcd.containerVersion=3.4',
      other: 'etcd.containerVersion=3.5',
      metric: 'p50',
    };
    // At the default rate, six nodes can saturate two cores, and queueing then dominates the latency.
    const flags = '--target etcd --cluster docker --rate 100/s --max-time';
    // The first comparison builds the images.
    await compare(pair, `${flags} 1ms`, context);
    const found = await compare(pair, `${flags} 270s`, context);
    context.log(`median latency: ${describeComparison(found)}`);
    for (const other of found.others) context.log(`${other.title}: ${describeRatio(other)}`);
    const { low, high } = found.primary;
    must(
      low !== null && high !== null && high - low <= ETCD_LIMITS.intervalWidth,
      'the interval is too wide',
    );
    must(found.seconds <= ETCD_LIMITS.seconds, 'the comparison took too long');
  },
};
