import { join } from 'node:path';
import { z } from 'zod';
import { usageError } from '../../lib/failure-message.ts';
import { readOutcomeDocument } from '../outcome/stored-outcome.ts';
import type { OverallOutcome } from '../outcome/outcome.ts';
import type { ViolationCounts } from './correctness.ts';
import { COMPARISON_SCHEMA_VERSION, type ComparisonDocument } from './document.ts';
import { estimateValues } from './estimates.ts';

type Variant = ComparisonDocument['variants'][number];

export type StoredMetricComparison = ComparisonDocument['primary'] & {
  readonly isSignificant?: boolean;
};

/** The part of `comparison.json` that the page shows. The optional fields are absent in older results. */
export interface StoredComparison
  extends
    OverallOutcome,
    Pick<
      ComparisonDocument,
      'directory' | 'sentence' | 'headline' | 'ended' | 'precision' | 'runs'
    >,
    Partial<Pick<ComparisonDocument, 'details' | 'method' | 'decision' | 'setup'>> {
  readonly variants: readonly (ViolationCounts &
    Pick<Variant, 'name'> &
    Partial<Pick<Variant, 'operations' | 'failsMoreOften'>>)[];
  readonly primary: StoredMetricComparison;
  readonly others: readonly StoredMetricComparison[];
}

const OPTIONAL_NUMBER = z.number().nullable();
const METRIC_SCHEMA = z.object({
  metric: z.string(),
  title: z.string(),
  unit: z.enum(['ns', 'ratio', 'perSecond', 'count']),
  answer: z.string(),
  medians: z.tuple([OPTIONAL_NUMBER, OPTIONAL_NUMBER]),
  ratio: OPTIONAL_NUMBER,
  low: OPTIONAL_NUMBER,
  high: OPTIONAL_NUMBER,
});
const VARIANT_SCHEMA = z.object({
  name: z.string(),
  runs: z.int(),
  judged: z.int(),
  violated: z.int(),
});

/** The fields of a run in the JSON result of a comparison or a sweep. */
export const STORED_RUN_FIELDS: z.ZodRawShape = {
  exit: z.int(),
  directory: z.string().nullable(),
  values: z.record(z.string(), OPTIONAL_NUMBER),
  operations: z.object({ errorKinds: z.array(z.object({ kind: z.string() })) }).nullish(),
};

const COMPARISON_SCHEMA = z.object({
  schema: z.literal(COMPARISON_SCHEMA_VERSION),
  directory: z.string().nullable(),
  sentence: z.string(),
  headline: z.string().optional(),
  details: z.array(z.string()).optional(),
  decision: z.array(z.string()).optional(),
  setup: z.array(z.string()).optional(),
  precision: z.number(),
  variants: z.tuple([VARIANT_SCHEMA, VARIANT_SCHEMA]),
  primary: METRIC_SCHEMA,
  others: z.array(METRIC_SCHEMA),
  runs: z.array(z.object({ ...STORED_RUN_FIELDS, variant: z.string(), pair: z.int() })),
});

/** @throws UserError (`usage`, GONG-E354) if `comparison.json` is missing or corrupt */
export async function readStoredComparison(directory: string): Promise<StoredComparison> {
  const { document, missing } = await readOutcomeDocument<StoredComparison>(
    join(directory, 'comparison.json'),
    COMPARISON_SCHEMA,
  );
  if (document !== undefined)
    return addEstimates(
      Object.hasOwn(document, 'headline') ? document : addMissingFields(document),
    );
  throw usageError({
    code: 'GONG-E354',
    what: `cannot read the comparison in ${directory}`,
    why: missing,
    fix: 'pass the directory of a finished gong compare, or repeat the comparison',
  });
}

/** Older results state the headline, the loads and the directions only in their names and sentences. */
function addMissingFields(stored: StoredComparison): StoredComparison {
  const [base, other] = stored.variants.map(({ name }) => name);
  const headline = stored.sentence
    .replace(`${other} against ${base}: `, '')
    .replace(/^(?=better|worse|no difference|cannot tell)./, (letter) => letter.toUpperCase());
  const complete = (one: StoredMetricComparison): StoredMetricComparison => {
    // The metric of a benchmark is named `p99: write, connections 16`.
    const load = /: (.+)$/.exec(one.metric)?.[1];
    const ofLoad =
      load === undefined ? undefined : { load, title: one.title.replace(` (${load})`, '') };
    const title = one.metric === 'rate' ? 'throughput' : one.title;
    return { ...one, title, ofLoad, isLowerBetter: !/^(?:rate|ok)\b/.test(one.metric) };
  };
  return {
    ...stored,
    headline,
    primary: complete(stored.primary),
    others: stored.others.map(complete),
  };
}

/** Older results have only the medians. */
function addEstimates(stored: StoredComparison): StoredComparison {
  const complete = (one: StoredMetricComparison): StoredMetricComparison => {
    const variants = stored.variants.map(({ name }, i) => ({
      values: stored.runs.flatMap((run) =>
        run.variant === name ? (run.values[one.metric] ?? []) : [],
      ),
      ratio: i === 0 ? null : one.ratio,
    }));
    return { ...one, ...estimateValues({ ...one, name: one.metric }, variants) };
  };
  return { ...stored, primary: complete(stored.primary), others: stored.others.map(complete) };
}
