import { isDeepStrictEqual } from 'node:util';
import { flagOfOption } from './flag-values.ts';
import { addImpliedArgs } from './implied-args.ts';
import { isWorkloadSetting } from './load-flags.ts';
import type { RunFlags } from './options.ts';
import { readReplayFile } from './replay-file.ts';

/**
 * The options that cannot hide a failure other than by fixing it. A change of any other option,
 * including one that is added later, invalidates the measured failure rate of a replay.
 */
const NEUTRAL_OPTIONS: ReadonlySet<string> = new Set<keyof RunFlags | 'open'>([
  // The store under test.
  'target',
  'client',
  'start',
  'bin',
  'defect',
  'endpoints',
  'kubeconfig',
  'compose',
  'services',
  'ports',
  'basePort',
  // Limits that never turn a failure into a pass.
  'untilFailure',
  'stopOnViolation',
  'budget',
  // The output.
  'resultsDir',
  'suite',
  'html',
  'open',
  'json',
  'verbose',
  'logStderr',
]);

export interface MeasuredReplay {
  readonly passesToConfirm: number;
  /** The flags that change the load, the faults or the checks of the replay. */
  readonly changedFlags: readonly string[];
}

/** Returns undefined unless the run replays a failure whose rate a hunt has measured. */
export async function findMeasuredReplay(
  flags: RunFlags,
  parseRunArgs: (args: readonly string[]) => RunFlags,
): Promise<MeasuredReplay | undefined> {
  const { schedule } = flags;
  const passesToConfirm =
    schedule === undefined ? undefined : readReplayFile(schedule)?.passesToConfirm;
  if (passesToConfirm === undefined) return undefined;
  const [, ...args] = await addImpliedArgs(['run', `--schedule=${schedule}`]);
  const [measured, given] = [listTestOptions(parseRunArgs(args)), listTestOptions(flags)];
  const changedFlags = Object.keys({ ...measured, ...given })
    .filter((name) => !isDeepStrictEqual(measured[name], given[name]))
    .map((name) => flagOfOption(name).replace('--', given[name] === false ? '--no-' : '--'));
  return { passesToConfirm, changedFlags };
}

function listTestOptions(flags: RunFlags): Readonly<Record<string, unknown>> {
  // A setting of the store may be the fix.
  const all = { ...flags, set: flags.set.filter(isWorkloadSetting) };
  return Object.fromEntries(Object.entries(all).filter(([name]) => !NEUTRAL_OPTIONS.has(name)));
}

/** Decides whether replays without a failure confirm a fix. The counts are numbers of runs. */
export function assessFix(
  { passesToConfirm, changedFlags }: MeasuredReplay,
  { passed, excused }: { readonly passed: number; readonly excused: number },
): { readonly isConfirmed: boolean; readonly text: string } {
  const refuse = (text: string) => ({ isConfirmed: false, text });
  if (excused > 0) return refuse('that is no evidence of a fix, because violations were excused');
  if (changedFlags.length > 0)
    return refuse(
      `that is no evidence of a fix, because ${changedFlags.join(', ')} changed the replay`,
    );
  return passed < passesToConfirm
    ? refuse(`${passesToConfirm} passes would confirm a fix with 95 % confidence`)
    : { isConfirmed: true, text: 'that confirms a fix with 95 % confidence' };
}
