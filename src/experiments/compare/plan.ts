import type { ComparedMetric } from './metrics.ts';
import { metricNamed, usualMetrics } from './metrics.ts';
import { parseVariant, partSettings, type Variant, variantOfSetting } from './variants.ts';
import { usageError } from '../../lib/failure-message.ts';
import { readRunConfig, type RunConfig } from '../run/options.ts';
import type { CompareFlags } from './compare.ts';
import type { ReadRunWords } from './run-words.ts';

/** A variant whose every word is known. */
export interface PlannedVariant extends Variant {
  /** The whole command line of its runs, but for `run`, the seed and the results directory. */
  readonly allWords: readonly string[];
  readonly config: RunConfig;
}

export interface ComparisonPlan {
  readonly variants: readonly [PlannedVariant, PlannedVariant];
  /** The first one decides. */
  readonly metrics: readonly [ComparedMetric, ...ComparedMetric[]];
}

/** What the command line asks for. @param parts.words - what it says to every run */
export interface PlanParts {
  readonly flags: CompareFlags;
  readonly words: readonly string[];
  readonly readRunWords: ReadRunWords;
}

/** @throws UserError (`usage`) for what is no comparison, and for whatever `gong run` refuses */
export async function planComparison(parts: PlanParts): Promise<ComparisonPlan> {
  const { flags, words, readRunWords } = parts;
  const { common, variants } = variantsOf(flags);
  const shared = [...wordsOfRuns(flags, words), ...common.flatMap((pair) => ['--set', pair])];
  const plan = async (variant: Variant): Promise<PlannedVariant> => {
    const allWords = [...shared, ...variant.words];
    const config = await readRunConfig({ ...readRunWords(allWords), seed: '0' });
    return { ...variant, allWords, config };
  };
  const planned = [await plan(variants[0]), await plan(variants[1])] as const;
  const hasFaults = planned.some(({ config }) => config.plan.length > 0);
  const { functions } = planned[0].config.workload;
  const metrics = metricsWith(flags.metric, usualMetrics(hasFaults), functions);
  return { variants: planned, metrics };
}

/** What every run is told, with what several short runs have in place of the defaults of one. */
export function wordsOfRuns(
  flags: Pick<CompareFlags, 'nemesis' | 'schedule' | 'metric'>,
  words: readonly string[],
): readonly string[] {
  // At a fixed rate there is no throughput to be compared.
  const isClosed = /^rate\b/.test(flags.metric ?? '');
  const rate = isClosed ? [] : ['--rate', '200/s'];
  return ['--no-html', '--duration', `${secondsOf(flags)}s`, ...rate, ...words];
}

/** As short as a plan of faults can be: many short runs say more than a few long ones. */
function secondsOf({ nemesis, schedule }: Pick<CompareFlags, 'nemesis' | 'schedule'>): number {
  if (schedule !== undefined) return 30;
  return nemesis === 'none' ? 5 : Math.max(12, 6 * nemesis.split(',').length);
}

/** @throws UserError (`usage`, GONG-E341) */
export function readVariant(text: string): Variant {
  const variant = parseVariant(text);
  if (variant !== undefined) return variant;
  throw usageError({
    code: 'GONG-E341',
    what: `--variant '${text}' is no variant`,
    why: 'it takes a name, a colon, and what is different in it',
    fix: "for example --variant 'quick: raft.fsync=never --nodes 3'",
  });
}

function variantsOf({ set, variant: texts }: CompareFlags): {
  readonly common: readonly string[];
  readonly variants: readonly [Variant, Variant];
} {
  const { common, varied } = partSettings(set);
  const named = texts.map(readVariant);
  const ofSettings = [...varied].flatMap(([name, values]) =>
    values.map((value) => variantOfSetting(name, value)),
  );
  const variants = [...named, ...ofSettings];
  const [base, other] = variants;
  if (base === undefined || other === undefined) {
    throw usageError({
      code: 'GONG-E340',
      what:
        variants.length === 0 ? 'gong compare has nothing to compare' : 'one variant is not enough',
      why: 'it takes two values of one setting, two variants, or two directories of runs',
      fix: 'for example gong compare --set raft.fsync=always --set raft.fsync=interval',
    });
  }
  if (variants.length > 2 || (named.length > 0 && varied.size > 0)) {
    throw usageError({
      code: 'GONG-E342',
      what: `these are ${variants.length} variants: ${variants.map(({ name }) => name).join(', ')}`,
      why: 'gong compare takes two, so that their runs stand next to each other',
      fix: 'for more of them use gong sweep; for two that differ in several settings --variant',
    });
  }
  if (base.name === other.name) {
    throw usageError({
      code: 'GONG-E343',
      what: `both variants are called ${base.name}`,
      why: 'nobody could tell their runs apart',
      fix: 'give each a name of its own, and a --set two different values',
    });
  }
  return { common, variants: [base, other] };
}

/**
 * The one that decides, and the usual others.
 *
 * @throws UserError (`usage`, GONG-E344)
 */
export function metricsWith(
  named: string | undefined,
  usual: readonly [ComparedMetric, ...ComparedMetric[]],
  functions: readonly string[],
): ComparisonPlan['metrics'] {
  if (named === undefined) return usual;
  const primary = metricNamed(named, functions);
  if (primary !== undefined) {
    return [primary, ...usual.filter(({ name }) => name !== primary.name)];
  }
  throw usageError({
    code: 'GONG-E344',
    what: `--metric ${named} is not known`,
    why: `it takes what a threshold takes, cpu, leaderless or elections; operations are ${functions.join(', ')}`,
    fix: "for example --metric p99, --metric 'p50(read)', --metric rate or --metric unavailable",
  });
}
