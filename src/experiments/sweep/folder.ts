import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { readdir, readFile, rename } from 'node:fs/promises';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { z } from 'zod';
import type { MeasuredRun } from '../compare/comparison-report.ts';
import type { MetricDefinition } from '../compare/metrics.ts';
import { selectMetrics } from '../compare/select-metrics.ts';
import type { SweepRun } from './sweep-run.ts';
import { describeHardware } from '../../results/machine.ts';
import { makeDirectory } from '../../results/make-directories.ts';
import { writeJson } from '../../results/atomic-file.ts';
import { makeFileWriteError } from '../../results/write-error.ts';
import { usageError } from '../../lib/failure-message.ts';
import { type SweepPlan, SWEEP_SCHEMA_VERSION, type SweepDefinition } from './plan.ts';
import { errorMessage } from '../../lib/text.ts';
import { ARCHIVED_SWEEPS_SUITE } from '../../results/find-shards.ts';

const SWEEP_DEFINITION_SCHEMA = z.object({ schema: z.literal(SWEEP_SCHEMA_VERSION) });
const MEASURED_RUN_SCHEMA = z.object({
  variant: z.int(),
  pair: z.int(),
  exit: z.int(),
  directory: z.string().nullable(),
  values: z.instanceof(Object),
});
const STORED_RUN_SCHEMA = MEASURED_RUN_SCHEMA.extend({ reference: MEASURED_RUN_SCHEMA.optional() });

export function buildSweepDefinition(plan: SweepPlan): SweepDefinition {
  const {
    sharedArgs,
    dimensions,
    repeat,
    seed,
    shard = null,
    metric,
    method,
    hasFaults,
    pace,
    showsLag,
    inputs,
  } = plan;
  const identity = { words: sharedArgs, dimensions, repeat, seed, metric };
  const id = createHash('sha256').update(JSON.stringify(identity)).digest('hex').slice(0, 10);
  const machine = describeHardware();
  return {
    schema: SWEEP_SCHEMA_VERSION,
    id,
    ...identity,
    hasFaults,
    pace,
    showsLag,
    method,
    shard,
    machine,
    inputs,
  };
}

export function listSweepMetrics(definition: SweepDefinition): readonly MetricDefinition[] {
  const { name, functions = [] } = definition.metric ?? {};
  return selectMetrics(name, { ...definition, functions }, definition.pace !== undefined);
}

/** Returns `results/sweep/<id>` plus the shard. The same command line gets the same path. */
export function sweepDirectoryPath(
  resultsDir: string,
  { id, shard }: Pick<SweepDefinition, 'id' | 'shard'>,
): string {
  return join(resultsDir, 'sweep', shard === null ? id : `${id}-${shard.index}-of-${shard.count}`);
}

/**
 * Stores the results of a sweep. `cells/<number>.json` is written when a run ends, so a run without
 * that file never started or did not finish.
 */
export class SweepStore {
  readonly root: string;

  constructor(root: string) {
    this.root = root;
  }

  async initialize(definition: SweepDefinition): Promise<void> {
    await makeDirectory(join(this.root, 'cells'));
    await writeJson(join(this.root, 'sweep.json'), definition);
  }

  /** Returns the results directory of a sweep run. Each attempt creates a run directory in it. */
  runFolder(number: number): string {
    return join(this.root, 'runs', String(number));
  }

  /** Returns the results directory of the reference run beside a sweep run. */
  referenceFolder(number: number): string {
    return join(this.root, 'references', String(number));
  }

  /** Moves the directory away, so that new results do not overwrite it. Returns the new path. */
  async moveToArchive(): Promise<string> {
    // A sibling would match `results/sweep/*`, and be merged by mistake.
    const parent = join(dirname(this.root), '..', ARCHIVED_SWEEPS_SUITE);
    const timestamp = new Date().toISOString().replaceAll(/[-:.]/g, '');
    const aside = join(parent, `${basename(this.root)}-${timestamp}`);
    await makeDirectory(parent);
    await rename(this.root, aside).catch((cause: unknown) => {
      throw makeFileWriteError(aside, cause);
    });
    return aside;
  }

  async saveRun(number: number, run: SweepRun): Promise<void> {
    // The paths are relative, so that the sweep directory can be moved.
    const stored = mapDirectories(run, (directory) => relative(this.root, directory));
    await writeJson(this.#runResultPath(number), stored);
  }

  /** Returns the finished runs by number. A damaged file counts as missing. */
  async readRuns(): Promise<ReadonlyMap<number, SweepRun>> {
    const names = await readdir(join(this.root, 'cells')).catch(() => []);
    const numbers = names.flatMap((name) => /^(\d+)\.json$/.exec(name)?.[1] ?? []).map(Number);
    const cells = new Map<number, SweepRun>();
    for (const number of numbers.toSorted((a, b) => a - b)) {
      const run = await readFile(this.#runResultPath(number), 'utf8')
        .then((text) => JSON.parse(text) as SweepRun)
        .catch(() => undefined);
      if (run === undefined || !STORED_RUN_SCHEMA.safeParse(run).success) continue;
      cells.set(
        number,
        mapDirectories(run, (directory) => join(this.root, directory)),
      );
    }
    return cells;
  }

  #runResultPath(number: number): string {
    return join(this.root, 'cells', `${number}.json`);
  }
}

function mapDirectories(run: SweepRun, map: (directory: string) => string): SweepRun {
  const move = (one: MeasuredRun): MeasuredRun => ({
    ...one,
    directory: one.directory === null ? null : map(one.directory),
  });
  return { ...move(run), ...(run.reference && { reference: move(run.reference) }) };
}

/** @throws UserError (`usage`, GONG-E363) if the directory was not written by a sweep */
export async function readSweepDefinition(root: string): Promise<SweepDefinition> {
  const path = join(root, 'sweep.json');
  let why = `this version of Gong reads only a sweep.json with schema version ${SWEEP_SCHEMA_VERSION}`;
  try {
    const found: unknown = JSON.parse(await readFile(path, 'utf8'));
    if (SWEEP_DEFINITION_SCHEMA.safeParse(found).success) return found as SweepDefinition;
  } catch (error) {
    why = existsSync(path) ? errorMessage(error) : 'the directory has no sweep.json';
  }
  throw usageError({
    code: 'GONG-E363',
    what: `${root} is not a sweep directory`,
    why,
    fix: `pass directories written by gong sweep or gong nightly, such as those in ${resolve('results/sweep')}`,
  });
}
