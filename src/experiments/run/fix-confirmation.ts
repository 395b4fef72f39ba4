import { isDeepStrictEqual } from 'node:util';
import { addImpliedOptions } from './implied-options.ts';
import { isWorkloadSetting } from './load-flags.ts';
import { readReplayFile } from './replay-file.ts';
import {
  type GivenOptions,
  OPTION_NAMES,
  DEFAULT_RUN_FLAGS,
  listOptionsAffecting,
  pickOptions,
} from '../../lib/options/values.ts';
import { flagOfOption } from '../../lib/options/command-line.ts';

/** The other options cannot hide a failure other than by fixing it. */
const TEST_OPTIONS = listOptionsAffecting('setup', 'load', 'faults', 'checks');

export interface MeasuredReplay {
  readonly passesToConfirm: number;
  /** The flags that change the load, the faults or the checks of the replay. */
  readonly changedFlags: readonly string[];
}

/** Returns undefined unless the run replays a failure whose rate a hunt has measured. */
export function findMeasuredReplay(flags: GivenOptions): MeasuredReplay | undefined {
  const { schedule } = flags;
  if (schedule === undefined) return undefined;
  const passesToConfirm = readReplayFile(schedule)?.passesToConfirm;
  if (passesToConfirm === undefined) return undefined;
  const measured = pickTestOptions(addImpliedOptions({ schedule }));
  const given = pickTestOptions(flags);
  const changed = OPTION_NAMES.filter((name) => !isDeepStrictEqual(measured[name], given[name]));
  const changedFlags = changed.map((name) => flagOfOption(name, given[name] === false));
  return { passesToConfirm, changedFlags };
}

function pickTestOptions(options: GivenOptions): GivenOptions {
  const flags = { ...DEFAULT_RUN_FLAGS, ...options };
  // A setting of the store may be the fix.
  return { ...pickOptions(flags, TEST_OPTIONS), set: flags.set.filter(isWorkloadSetting) };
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
