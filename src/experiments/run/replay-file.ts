import { existsSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { z } from 'zod';
import { invalidScheduleError } from '../../harness/faults/schedule-file.ts';
import { readTextFile } from '../../results/text-file.ts';
import { flagOfOption } from './flag-values.ts';

/** The options of `gong run` that a replay file may hold and that have one value. */
export const REPLAY_VALUE_OPTIONS = [
  'target',
  'client',
  'start',
  'bin',
  'latency',
  'latencyDist',
  'cluster',
  'endpoints',
  'kubeconfig',
  'compose',
  'services',
  'ports',
  'dataDir',
  'egress',
  'nodes',
  'spares',
  'workload',
  'duration',
  'concurrency',
  'rate',
  'operationTimeout',
  'keyOps',
  'values',
  'readMode',
  'readFrom',
  'isolation',
  'allow',
  'hookTimeout',
  'progressTimeout',
  'expect',
  'seed',
] as const;

export type ReplayOptions = {
  readonly [Name in (typeof REPLAY_VALUE_OPTIONS)[number]]?: string;
} & {
  readonly set?: readonly string[];
  readonly sessions?: boolean;
  readonly protocolChecks?: boolean;
  readonly allowDocumented?: boolean;
};

const VALUE_SCHEMA = z.union(
  [z.string().refine((text) => !text.includes('\0')), z.number().transform(String)],
  {
    error: 'expected a string or a number',
  },
);
const OPTIONS_SCHEMA = z.strictObject({
  ...Object.fromEntries(REPLAY_VALUE_OPTIONS.map((name) => [name, VALUE_SCHEMA.optional()])),
  set: z.array(z.string()).optional(),
  sessions: z.boolean().optional(),
  protocolChecks: z.boolean().optional(),
  allowDocumented: z.boolean().optional(),
});
const REPLAY_FILE_SCHEMA = z.looseObject({
  options: z.unknown().refine((value) => value !== undefined),
  reproduction: z.object({ passesToConfirm: z.number() }).optional().catch(undefined),
});

/** The replay file in the run directory of a trial. */
export const TRIAL_FILE_NAME = 'trial.json';

export interface ReplayFile {
  readonly options: ReplayOptions;
  /** The number of consecutive passes that would confirm a fix, if the hunt measured it. */
  readonly passesToConfirm: number | undefined;
}

/**
 * Reads the parts of a schedule that only replay files have. Returns undefined for any other path,
 * whose errors the reader of the faults reports.
 *
 * @throws UserError (`usage`, GONG-E122) if the options are invalid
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
  const { data, error } = OPTIONS_SCHEMA.safeParse(file.options);
  if (data !== undefined)
    return { options: data as ReplayOptions, passesToConfirm: file.reproduction?.passesToConfirm };
  const [issue] = error.issues;
  const location = ['options', ...(issue?.path ?? [])].map(String).join('.');
  throw invalidScheduleError(`${path}, ${location}`, issue?.message ?? '');
}

/**
 * Converts the options of a replay file to arguments, without those that the user's flags replace.
 *
 * @param given - returns the value of a flag on the command line
 */
export function replayOptionsToArgs(
  options: ReplayOptions,
  given: (flag: string) => string | undefined,
): readonly string[] {
  const { set = [], sessions = false, protocolChecks = true, allowDocumented = false } = options;
  const isReplaced = (name: string): boolean =>
    given(flagOfOption(name)) !== undefined ||
    ((given('--endpoints') ?? given('--kubeconfig')) !== undefined &&
      [
        'nodes',
        'spares',
        'cluster',
        'start',
        'compose',
        'services',
        'ports',
        'dataDir',
        'egress',
      ].includes(name));
  // Another workload may lack the settings of the recorded one.
  const isOtherWorkload = ![undefined, options.workload].includes(given('--workload'));
  return [
    ...REPLAY_VALUE_OPTIONS.flatMap((name) => {
      const value = options[name];
      return value === undefined || isReplaced(name) ? [] : [flagOfOption(name), value];
    }),
    ...set
      .filter((pair) => !isOtherWorkload || !pair.startsWith('workload.'))
      .flatMap((pair) => ['--set', pair]),
    ...(sessions ? ['--sessions'] : []),
    ...(protocolChecks ? [] : ['--no-protocol-checks']),
    ...(allowDocumented ? ['--allow-documented'] : []),
  ];
}
