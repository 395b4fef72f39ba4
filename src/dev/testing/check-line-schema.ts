import { z } from 'zod';
import { CHECK_SCHEMA_VERSION, type CheckCommandJsonLine } from '../../results/check-line.ts';

const count = z.int().nonnegative();
const ofAll = { schema: z.literal(CHECK_SCHEMA_VERSION), file: z.string() };

/** The fields that every line must have. Later versions may add fields. */
const line = z.union([
  z.looseObject({
    ...ofAll,
    valid: z.union([z.boolean(), z.literal('unknown')]),
    model: z.string(),
    operations: count,
    completed: count,
    crashed: count,
    failed: count,
    keys: z.looseObject({ total: count, valid: count, invalid: count, unknown: count }),
    failures: z.array(z.looseObject({ key: z.string().nullable(), sentence: z.string() })),
    stale: z.looseObject({
      total: count,
      worst: z.looseObject({ sentence: z.string() }).nullable(),
    }),
    unknown: z.array(z.looseObject({ key: z.string().nullable(), reason: z.string() })),
    elapsedNs: z.number().nonnegative(),
  }),
  z.looseObject({ ...ofAll, valid: z.null(), error: z.string() }),
]);

/**
 * Validates one line of `gong check --json`. The command itself does not use this, to avoid loading
 * zod.
 */
export function parseCheckJsonLine(text: string): CheckCommandJsonLine {
  return line.parse(JSON.parse(text)) as CheckCommandJsonLine;
}
