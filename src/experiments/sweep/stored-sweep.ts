import { join } from 'node:path';
import { z } from 'zod';
import { usageError } from '../../lib/failure-message.ts';
import { STORED_RUN_FIELDS } from '../compare/stored-comparison.ts';
import type { OverallOutcome } from '../outcome/outcome.ts';
import { readOutcomeDocument } from '../outcome/stored-outcome.ts';
import type { SweepDefinition } from './plan.ts';
import { readSweepDefinition } from './folder.ts';
import { summarizeSweep } from './summary.ts';
import type { SweepRun } from './sweep-run.ts';
import type { SweepResult } from './text.ts';

export interface FinishedSweep {
  readonly definition: SweepDefinition;
  readonly result: SweepResult;
  readonly outcome: OverallOutcome;
  readonly runs: readonly SweepRun[];
  /** The path of the sweep when it was written. The directories of the runs are based on it. */
  readonly writtenAt: string;
}

/** The part of `result.json` from which the rest is derived. */
interface SweepDocument extends OverallOutcome {
  readonly directory: string;
  readonly cells: number;
  /** Absent in older results. */
  readonly notes?: readonly string[];
  readonly combinations: readonly { readonly name: string }[];
  readonly runs: readonly (Omit<SweepRun, 'variant' | 'pair'> & {
    readonly cell: number;
    readonly combination: string;
    readonly repetition: number;
  })[];
}

const RESULT_SCHEMA = z.object({
  schema: z.literal(1),
  directory: z.string(),
  cells: z.int(),
  notes: z.array(z.string()).optional(),
  combinations: z.array(z.object({ name: z.string() })),
  runs: z.array(
    z.object({
      ...STORED_RUN_FIELDS,
      cell: z.int(),
      combination: z.string(),
      repetition: z.int(),
      reference: z.object(STORED_RUN_FIELDS).optional(),
    }),
  ),
});
const ARGUMENTS_SCHEMA = z.array(z.string());
const DEFINITION_SCHEMA = z.object({
  words: ARGUMENTS_SCHEMA,
  dimensions: z.array(
    z.object({ choices: z.array(z.object({ name: z.string(), words: ARGUMENTS_SCHEMA })) }),
  ),
});

/**
 * Reads a sweep and summarizes its runs again, because older results lack the differences and the
 * disqualifications.
 *
 * @throws UserError (`usage`): GONG-E363 without `sweep.json`, GONG-E367 without a valid result
 */
export async function readFinishedSweep(directory: string): Promise<FinishedSweep> {
  const definition = await readSweepDefinition(directory);
  const { document, missing } = await readOutcomeDocument<SweepDocument>(
    join(directory, 'result.json'),
    RESULT_SCHEMA,
  );
  if (document === undefined || !DEFINITION_SCHEMA.safeParse(definition).success) {
    throw usageError({
      code: 'GONG-E367',
      what: `cannot read the result of the sweep in ${directory}`,
      why: missing ?? 'sweep.json is corrupt',
      fix: 'repeat gong sweep with the same options, which reuses the finished runs',
    });
  }
  const { exit, reasons, excused, durability, cells, notes = [] } = document;
  const names = document.combinations.map(({ name }) => name);
  const done = new Map(
    document.runs.map(({ cell, combination, repetition, ...run }) => [
      cell,
      { ...run, variant: names.indexOf(combination), pair: repetition },
    ]),
  );
  return {
    definition,
    result: { ...summarizeSweep(definition, done, cells), notes },
    outcome: { exit, reasons, excused, ...(durability && { durability }) },
    runs: [...done.values()],
    writtenAt: document.directory,
  };
}
