import { statSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { addImpliedOptions } from '../../plan/implied-options.ts';
import { isWorkloadSetting } from '../../plan/flags/load-flags.ts';
import { readReplayFile } from '../../plan/replay-file.ts';
import {
  type GivenOptions,
  OPTION_NAMES,
  DEFAULT_RUN_FLAGS,
  listOptionsAffecting,
  omitOptions,
  pickOptions,
} from '../../lib/options/values.ts';
import { flagOfOption } from '../../lib/options/command-line.ts';
import type { Manifest } from '../../results/manifest.ts';
import { digestCheckTerms, listWorkloadFiles } from './check-terms.ts';
import { listWorkloadNames } from '../../plan/requested-workloads.ts';
import { planSoleWorkload } from '../../plan/run-plan.ts';

/** The other options cannot hide a failure other than by fixing it. */
const TEST_OPTIONS = listOptionsAffecting('setup', 'load', 'faults', 'checks');

/** A checkout or a copy writes its files in any order, within this time. */
const COPY_MS_MAX = 2_000;

export type RunTerms = Pick<Manifest, 'terms' | 'audit'>;

export interface MeasuredReplay {
  readonly passesToConfirm: number;
  /** The flags that change the load, the faults or the checks of the replay. */
  readonly changedFlags: readonly string[];
  /** States how the terms of a run differ from those of the finding, if they do. */
  readonly findChangedTerm: (run: RunTerms | undefined) => string | undefined;
}

const PROMISE = "the target's promise has changed since the finding";
const WORKLOAD_FILE = 'the workload file has changed since the finding';
const AUDIT = 'the audit omitted a fault that the finding may need';

/** Returns undefined unless the run replays a failure whose rate a hunt has measured. */
export async function findMeasuredReplay(flags: GivenOptions): Promise<MeasuredReplay | undefined> {
  const { schedule } = flags;
  if (schedule === undefined) return undefined;
  const { reproduction, terms } = readReplayFile(schedule) ?? {};
  const passesToConfirm = reproduction?.passesToConfirm;
  if (passesToConfirm === undefined) return undefined;
  const measured = pickTestOptions(addImpliedOptions({ schedule }));
  const given = pickTestOptions(flags);
  const changed = OPTION_NAMES.filter((name) => !isDeepStrictEqual(measured[name], given[name]));
  const changedFlags = changed.map((name) => flagOfOption(name, given[name] === false));
  const inferred = terms === undefined ? await inferChangedTerm(schedule, flags) : undefined;
  return {
    passesToConfirm,
    changedFlags,
    findChangedTerm: (now) => inferred ?? compareTerms(terms, now),
  };
}

/** States how the terms have changed, if they have. */
export function compareTerms(
  before: Manifest['terms'],
  now: RunTerms | undefined,
): string | undefined {
  if (now?.audit?.mayLackFault === true) return AUDIT;
  if (before === undefined) return undefined;
  for (const [workload, { promise, workloadFile }] of Object.entries(now?.terms ?? {})) {
    if (workloadFile !== before[workload]?.workloadFile) return WORKLOAD_FILE;
    if (promise !== before[workload]?.promise) return PROMISE;
  }
  return undefined;
}

/** An older replay file has no terms. Its options give the promise, and its age shows a later edit. */
async function inferChangedTerm(
  schedule: string,
  flags: GivenOptions,
): Promise<string | undefined> {
  const names = listWorkloadNames(flags);
  const savedMs = statSync(schedule).mtimeMs + COPY_MS_MAX;
  if (names.flatMap(listWorkloadFiles).some((file) => statSync(file).mtimeMs > savedMs))
    return WORKLOAD_FILE;
  // The faults and the settings of the workloads do not affect the promise.
  const resolve = ({ set = [], ...options }: GivenOptions) => {
    const own = {
      ...DEFAULT_RUN_FLAGS,
      ...omitOptions(options, ['schedule']),
      set: set.filter((one) => !isWorkloadSetting(one)),
    };
    const plans = names.map((workload) => planSoleWorkload({ ...own, workload, dryRun: true }));
    return Promise.all(plans).then(
      (all) => digestCheckTerms(all.flatMap((one) => one.workloads)),
      () => undefined,
    );
  };
  const stored = addImpliedOptions({ schedule });
  // The files of the faulty store may no longer exist.
  const before = (await resolve(stored)) ?? (await resolve({ ...flags, set: stored.set ?? [] }));
  return compareTerms(before, { terms: (await resolve(flags)) ?? {} });
}

function pickTestOptions(options: GivenOptions): GivenOptions {
  const flags = { ...DEFAULT_RUN_FLAGS, ...options };
  // A setting of the store may be the fix.
  return { ...pickOptions(flags, TEST_OPTIONS), set: flags.set.filter(isWorkloadSetting) };
}

/** Decides whether replays without a failure confirm a fix. The counts are numbers of runs. */
export function assessFix(
  { passesToConfirm, changedFlags, findChangedTerm }: MeasuredReplay,
  { passed, excused }: { readonly passed: number; readonly excused: number },
  termsOfRuns: readonly (RunTerms | undefined)[],
): { readonly isConfirmed: boolean; readonly text: string } {
  const refuse = (text: string) => ({ isConfirmed: false, text });
  if (excused > 0) return refuse('that is no evidence of a fix, because violations were excused');
  if (changedFlags.length > 0)
    return refuse(
      `that is no evidence of a fix, because ${changedFlags.join(', ')} changed the replay`,
    );
  const term = termsOfRuns.map(findChangedTerm).find((one) => one !== undefined);
  if (term !== undefined) return refuse(`that is no evidence of a fix, because ${term}`);
  return passed < passesToConfirm
    ? refuse(`${passesToConfirm} passes would confirm a fix with 95 % confidence`)
    : { isConfirmed: true, text: 'that confirms a fix with 95 % confidence' };
}
