import { chooseMethod, type MethodChoice, type MethodFlags } from './method.ts';
import type { MetricDefinition } from './metrics.ts';
import {
  parseVariant,
  splitCommonAndVariedSettings,
  type NamedRunArgs,
  variantOfEndpoints,
  variantOfSetting,
} from './variants.ts';
import { usageError } from '../../lib/failure-message.ts';
import {
  listSharedOptions,
  createRunTemplate,
  type VariantRunOptions,
  type SeriesCommandLine,
} from './series.ts';
import { findMetricScope, selectMetrics } from './select-metrics.ts';
import type { LoadFlags } from '../bench/load-flags.ts';
import type { RunFlags } from '../../lib/options/values.ts';

export type PlannedVariant = VariantRunOptions & { readonly name: string };

export interface ComparisonPlan extends MethodChoice {
  readonly variants: readonly [PlannedVariant, PlannedVariant];
  /** The first metric decides the comparison. */
  readonly metrics: readonly [MetricDefinition, ...MetricDefinition[]];
  readonly warnings?: readonly string[];
}

/** Simultaneous runs differ mainly between clusters, so more pairs are better than longer ones. */
const SIMULTANEOUS_RUN_SECONDS = 2;

/** The parsed options of `gong compare`, including those inherited from `gong run`. */
export interface CompareFlags extends Omit<RunFlags, 'duration' | 'rate'>, MethodFlags, LoadFlags {
  /** The value of each `--endpoints`, in order. */
  readonly endpointLists?: readonly string[];
  readonly variant: readonly string[];
  readonly metric?: string;
  readonly precision: string;
  readonly maxTime: string;
  readonly markdown?: string;
  readonly force?: boolean;
  readonly baseline?: string;
  readonly updateBaseline?: boolean;
}

/** @throws UserError (`usage`) unless there are exactly two variants with valid run options */
export async function planComparison(
  request: SeriesCommandLine<CompareFlags>,
): Promise<ComparisonPlan> {
  const { flags } = request;
  const { common, variants, warnings } = readVariants(flags);
  const planBoth = async (seconds?: number): Promise<ComparisonPlan['variants']> => {
    const shared = listSharedOptions(request, common, seconds);
    const plan = async ({ name, words }: NamedRunArgs): Promise<PlannedVariant> => ({
      name,
      ...(await createRunTemplate(request, shared, words)),
    });
    return [await plan(variants[0]), await plan(variants[1])];
  };
  const sequential = await planBoth();
  const short = sequential.some(
    ({ config, bench }) => config.faults.planned.length > 0 || bench !== undefined,
  )
    ? sequential
    : await planBoth(SIMULTANEOUS_RUN_SECONDS);
  const choice = chooseMethod([short], flags);
  const planned = choice.method === 'simultaneous' ? short : sequential;
  return {
    ...choice,
    variants: planned,
    warnings,
    metrics: selectMetrics(flags.metric, findMetricScope(planned, flags.metric)),
  };
}

export function parseVariantOrThrow(text: string): NamedRunArgs {
  const variant = parseVariant(text);
  if (variant !== undefined) return variant;
  throw usageError({
    code: 'GONG-E341',
    what: `invalid --variant '${text}'`,
    why: 'a variant is a name, a colon, a space, and then settings or options of gong run',
    fix: "for example --variant 'quick: raft.fsync=never --nodes 3'",
  });
}

function readVariants({ set, variant: texts, endpointLists = [] }: CompareFlags): {
  readonly common: readonly string[];
  readonly variants: readonly [NamedRunArgs, NamedRunArgs];
  readonly warnings: readonly string[];
} {
  const { common, varied } = splitCommonAndVariedSettings(set);
  const named = texts.map(parseVariantOrThrow);
  const ofSettings = [...varied].flatMap(([name, values]) =>
    values.map((value) => variantOfSetting(name, value)),
  );
  const given = [...named, ...ofSettings];
  const variants =
    given.length === 0 && endpointLists.length > 1 ? endpointLists.map(variantOfEndpoints) : given;
  const [base, other] = variants;
  if (base === undefined || other === undefined) {
    throw usageError({
      code: 'GONG-E340',
      what:
        variants.length === 0
          ? 'gong compare has nothing to compare'
          : 'gong compare needs two variants, but got one',
      why: 'a comparison needs two values of one setting, two variants, two --endpoints or two directories',
      fix: 'for example gong compare --set raft.fsync=always --set raft.fsync=interval',
    });
  }
  if (variants.length > 2 || (named.length > 0 && varied.size > 0)) {
    throw usageError({
      code: 'GONG-E342',
      what: `too many variants (${variants.length}): ${variants.map(({ name }) => name).join(', ')}`,
      why: 'gong compare runs exactly two variants in pairs',
      fix: 'use gong sweep for more variants, or --variant for two that differ in several settings',
    });
  }
  if (base.name === other.name) {
    throw usageError({
      code: 'GONG-E343',
      what: `both variants are named ${base.name}`,
      why: 'reports identify the runs of a variant by its name',
      fix: 'give the variants different names, or pass two different values to --set',
    });
  }
  // Released versions accept this combination, so it is not a usage error.
  const warnings =
    given.length > 0 && endpointLists.length > 1
      ? [
          `--endpoints was given ${endpointLists.length} times, but only the last one applies, because the variants are ${base.name} and ${other.name}. ` +
            "To use two clusters, put --endpoints inside each variant: --variant 'NAME: --endpoints URLS'",
        ]
      : [];
  return { common, variants: [base, other], warnings };
}
