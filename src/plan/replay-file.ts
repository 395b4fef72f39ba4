import { existsSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { z } from 'zod';
import { invalidScheduleError } from '../harness/faults/schedule-file.ts';
import { readTextFile } from '../results/text-file.ts';
import {
  type GivenOptions,
  type NamesIn,
  OPTION_SPECS,
  OPTION_NAMES,
  listOptionsIn,
  omitOptions,
  mergeOptions,
} from '../lib/options/values.ts';
import { namesRunningCluster } from './flags/endpoints-flag.ts';
import { REMOTE_OPTION_NAMES } from './flags/remote-flags.ts';
import type { Manifest } from '../results/manifest.ts';
import type { FindingIdentity } from '../results/finding.ts';

export type ReplayOptions = Pick<GivenOptions, NamesIn<'replay'>>;

const VALUE_SCHEMA = z.union(
  [z.string().refine((text) => !text.includes('\0')), z.number().transform(String)],
  {
    error: 'expected a string or a number',
  },
);
const OPTIONS_SCHEMA = z.strictObject(
  Object.fromEntries(
    listOptionsIn('replay').map((name) => {
      const { type, value } = OPTION_SPECS[name];
      const single = value === undefined ? z.boolean() : VALUE_SCHEMA;
      if (type === 'files') return [name, single.or(z.array(VALUE_SCHEMA).min(1)).optional()];
      return [name, (type === 'list' ? z.array(z.string()) : single).optional()];
    }),
  ),
);
/** No hunt repeats a finding this often, and the time to compute a confidence bound grows with the count. */
export const REPRODUCTION_RUNS_MAX = 100_000;
/** The passes that confirm a fix of the rarest failure in that many runs, rounded up. */
const PASSES_MAX = 1_000 * REPRODUCTION_RUNS_MAX;
const COUNT_LIMITS = {
  runs: REPRODUCTION_RUNS_MAX,
  failed: REPRODUCTION_RUNS_MAX,
  otherFindings: REPRODUCTION_RUNS_MAX,
  passesToConfirm: PASSES_MAX,
};
const NAMES_SCHEMA = z.array(z.string()).optional();
const REPLAY_FILE_SCHEMA = z.looseObject({
  options: z.unknown().refine((value) => value !== undefined),
  finding: z.string().optional().catch(undefined),
  kind: z.string().optional().catch(undefined),
  cause: z
    .object({ families: NAMES_SCHEMA, sufficientFaults: NAMES_SCHEMA, neededFaults: NAMES_SCHEMA })
    .optional()
    .catch(undefined),
  reproduction: z
    .object({
      passesToConfirm: z.number().min(1),
      runs: z.int().min(0).catch(0),
      failed: z.int().min(0).catch(0),
      otherFindings: z.int().min(0).catch(0),
    })
    .refine(({ runs, failed }) => failed <= runs)
    .optional()
    .catch(undefined),
  terms: z
    .record(z.string(), z.object({ promise: z.string(), workloadFile: z.string().optional() }))
    .optional()
    .catch(undefined),
});

/** The replay file in the run directory of a trial. */
export const TRIAL_FILE_NAME = 'trial.json';

export interface ReplayFile {
  readonly options: ReplayOptions;
  readonly finding: FindingIdentity | undefined;
  /** The measured runs, and the consecutive passes that would confirm a fix. Undefined if none of the runs failed. */
  readonly reproduction:
    | Readonly<Record<'passesToConfirm' | 'runs' | 'failed' | 'otherFindings', number>>
    | undefined;
  /** Those of the run with the finding. Older files have none. */
  readonly terms: Manifest['terms'];
}

/**
 * Reads the parts of a schedule that only replay files have. Returns undefined for any other path,
 * whose errors the reader of the faults reports.
 *
 * @throws UserError (`usage`, GONG-E122) if the options are invalid, or a count is too large
 */
export function readReplayFile(schedule: string): ReplayFile | undefined {
  const isRunFile = ['manifest.json', 'cluster.jsonl'].includes(basename(schedule));
  const ofTrial = join(isRunFile ? dirname(schedule) : schedule, TRIAL_FILE_NAME);
  const path = existsSync(ofTrial) ? ofTrial : schedule;
  let parsed: unknown;
  try {
    parsed = JSON.parse(readTextFile(path));
  } catch {
    return undefined;
  }
  const file = REPLAY_FILE_SCHEMA.safeParse(parsed).data;
  if (file === undefined) return undefined;
  requirePlausibleCounts(path, Object(parsed).reproduction);
  const { data, error } = OPTIONS_SCHEMA.safeParse(file.options);
  if (data !== undefined)
    return {
      // Earlier releases had no such requests, and later ones always record the option.
      options: { absentKeys: false, ...data },
      finding:
        file.finding === undefined
          ? undefined
          : {
              finding: file.finding,
              kind: file.kind as FindingIdentity['kind'],
              cause: file.cause,
            },
      reproduction: file.reproduction,
      terms: file.terms,
    };
  const [issue] = error.issues;
  const location = ['options', ...(issue?.path ?? [])].map(String).join('.');
  throw invalidScheduleError(`${path}, ${location}`, issue?.message ?? '');
}

function requirePlausibleCounts(path: string, reproduction: unknown): void {
  for (const [name, max] of Object.entries(COUNT_LIMITS)) {
    const count: unknown = Reflect.get(Object(reproduction), name);
    if (typeof count === 'number' && count > max)
      throw invalidScheduleError(
        `${path}, reproduction.${name}`,
        `expected a count of at most ${max}, but found ${count}`,
      );
  }
}

/** Returns the options as a replay file stores them. */
export function pinReplayOptions(options: ReplayOptions): ReplayOptions {
  return { ...options, absentKeys: options.absentKeys ?? true };
}

/** Adds the options of the replay file that `schedule` names. Returns undefined without one. */
export function addReplayOptions(given: GivenOptions): GivenOptions | undefined {
  const stored = given.schedule === undefined ? undefined : readReplayFile(given.schedule)?.options;
  if (stored === undefined) return undefined;
  const isRunning = namesRunningCluster(given);
  const replaced = OPTION_NAMES.filter((name) => isRunning && OPTION_SPECS[name].startsNodes);
  // The faults must not hit the recorded hosts while the clients test another cluster.
  if (isRunning && given.endpoints !== stored.endpoints) {
    replaced.push(...REMOTE_OPTION_NAMES, 'allowDataLoss');
    if (stored.pods !== undefined) replaced.push('kubeconfig');
  }
  if (given.allow !== undefined) replaced.push('allow');
  // Another workload may lack the settings of the recorded one.
  const isSameWorkload = [undefined, stored.workload].includes(given.workload);
  const set = (stored.set ?? []).filter((pair) => isSameWorkload || !pair.startsWith('workload.'));
  return mergeOptions(omitOptions({ ...stored, set }, replaced), given);
}
