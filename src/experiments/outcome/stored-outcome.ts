import { readFile } from 'node:fs/promises';
import { basename } from 'node:path';
import { z } from 'zod';
import { type DocumentReadResult, describeReadError } from '../../report/documents.ts';
import type { Durability } from './durability.ts';
import type { OverallOutcome } from './outcome.ts';

const RUN_COUNTS_SCHEMA = z.object({ count: z.int(), of: z.int() });
export const DURABILITY_SCHEMA: z.ZodType<Durability> = z.discriminatedUnion('isTested', [
  z.object({ isTested: z.literal(true) }),
  z.object({ isTested: z.literal(false), why: z.string() }),
]);
const OUTCOME_SCHEMA = z.object({
  exit: z.int(),
  reasons: z
    .array(
      z.object({
        exit: z.int(),
        subject: z.string().nullable(),
        text: z.string(),
        runs: RUN_COUNTS_SCHEMA.optional(),
      }),
    )
    .optional(),
  excused: z
    .array(
      z.object({
        subject: z.string(),
        runs: RUN_COUNTS_SCHEMA,
        anomalies: z.array(z.object({ kind: z.string(), count: z.int() })),
      }),
    )
    .optional(),
  durability: z.array(z.object({ subject: z.string() }).and(DURABILITY_SCHEMA)).optional(),
});

/**
 * Reads the JSON result of a set of runs. Older results lack `reasons` and `excused`.
 *
 * @param schema - checks the fields of `T` that the caller relies on
 */
export async function readOutcomeDocument<T extends OverallOutcome>(
  path: string,
  schema: z.ZodType,
): Promise<DocumentReadResult<T>> {
  const name = basename(path);
  let found: unknown;
  try {
    found = JSON.parse(await readFile(path, 'utf8'));
  } catch (error) {
    const why = describeReadError(error);
    return { missing: why === 'ENOENT' ? `there is no ${name}` : `${name} is corrupt: ${why}` };
  }
  const [issue] = [schema, OUTCOME_SCHEMA].flatMap(
    (one) => one.safeParse(found).error?.issues ?? [],
  );
  if (issue !== undefined)
    return {
      missing: `${name} is corrupt or of a later version: ${[issue.path.join('.'), issue.message].filter(Boolean).join(': ')}`,
    };
  const defaults: Partial<OverallOutcome> = { reasons: [], excused: [] };
  return { document: { ...defaults, ...(found as T) } };
}
