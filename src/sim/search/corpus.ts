import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { z } from 'zod';
import { DEFECTS } from '../../raft/defects/index.ts';
import { INVARIANT_DESCRIPTIONS } from '../invariants/report.ts';
import type { Violation } from '../violation.ts';
import { runScenario, type ScenarioResult } from './run-scenario.ts';
import type { Scenario } from './scenario.ts';
import { readJsonFile } from './scenario-file.ts';
import { scenarioSchema } from './scenario-schema.ts';

/** A regression scenario that once failed and must pass on the correct node. */
export interface RegressionScenario {
  /** The file name without its extension. */
  readonly name: string;
  /** A one-sentence description of the failure. */
  readonly about: string;
  /** The version of the node in which it failed. */
  readonly foundIn: string;
  /** The planted bug that must still fail the scenario, or null for a fixed real bug. */
  readonly defect: string | null;
  /** The id of the violated invariant. */
  readonly finds: string;
  readonly scenario: Scenario;
}

const CORPUS_DIRECTORY = fileURLToPath(new URL('./corpus/', import.meta.url));

const entrySchema = z.strictObject({
  schema: z.literal(1),
  about: z.string(),
  foundIn: z.string(),
  defect: z.enum([...DEFECTS.keys()]).nullable(),
  finds: z.enum([
    ...Object.keys(INVARIANT_DESCRIPTIONS),
    'linearizability',
    'liveness-leader',
    'liveness-progress',
    'liveness-steady',
    'liveness-hand-over',
    'liveness-catch-up',
    'liveness-refusal',
  ]),
  scenario: scenarioSchema,
});

/**
 * Reads the regression corpus, sorted by name.
 *
 * @throws UserError (`usage`, GONG-E157) if an entry is malformed
 */
export function readCorpus(directory: string = CORPUS_DIRECTORY): readonly RegressionScenario[] {
  const files = readdirSync(directory).filter((file) => file.endsWith('.json'));
  return files.toSorted().map((file) => {
    const { schema: _, ...read } = readJsonFile(join(directory, file), entrySchema);
    return { name: file.slice(0, -'.json'.length), ...read };
  });
}

export interface CorpusFailure {
  readonly entry: RegressionScenario;
  readonly violation: Violation;
}

export interface CorpusResult {
  readonly ran: number;
  readonly failure: CorpusFailure | undefined;
  readonly simulatedNs: number;
}

/** Runs the corpus in order on the correct node, until an entry fails or the signal is aborted. */
export async function runCorpus(
  options: {
    readonly entries?: readonly RegressionScenario[];
    readonly signal?: AbortSignal;
    readonly onRun?: (entry: RegressionScenario) => void;
    /** Replaces `runScenario` in tests. */
    readonly run?: (scenario: Scenario) => Promise<ScenarioResult>;
  } = {},
): Promise<CorpusResult> {
  const { run = runScenario } = options;
  let ran = 0;
  let simulatedNs = 0;
  for (const one of options.entries ?? readCorpus()) {
    if (options.signal?.aborted === true) break;
    options.onRun?.(one);
    const result = await run(one.scenario);
    ran += 1;
    simulatedNs += result.simulatedNs;
    const { violation } = result;
    if (violation !== undefined) return { ran, failure: { entry: one, violation }, simulatedNs };
    // Yield to the event loop so that a signal can be handled.
    await setImmediate();
  }
  return { ran, failure: undefined, simulatedNs };
}
