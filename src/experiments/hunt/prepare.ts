import {
  DEFAULT_RUN_FLAGS,
  type GivenOptions,
  listOptionsIn,
  omitOptions,
  pickOptions,
} from '../../lib/options/values.ts';
import { refuseDataLossInSeries } from '../guards/data-loss.ts';
import { addMaelstromDefaults } from '../../plan/implied-options.ts';
import { locateProgram } from '../run/tested-program.ts';
import type { HuntRequest } from './hunt.ts';
import {
  activateDefect,
  findDefaultJobLimits,
  type HuntChoices,
  resolveSearchSpace,
  type SearchSpace,
} from './space.ts';
import { parseOverlapFlags } from '../../plan/faults/fault-plan.ts';

export interface HuntFlagsAndChoices extends Pick<HuntChoices, 'workloads' | 'probesEngine'> {
  /** The options that the user has set; the trials draw the others. */
  readonly given: GivenOptions;
  readonly jobs: number | undefined;
}

export type PreparedHunt = Pick<
  HuntRequest,
  'space' | 'options' | 'defect' | 'jobs' | 'faultsAtOnce' | 'faultDuration'
>;

/** @throws UserError (`usage`) as `gong run` does for the user's options */
export async function prepareHunt(
  { given, jobs, ...choices }: HuntFlagsAndChoices,
  warn?: (text: string) => void,
): Promise<PreparedHunt> {
  const { defect, nemesis, target = DEFAULT_RUN_FLAGS.target } = given;
  const overlap = parseOverlapFlags({ ...DEFAULT_RUN_FLAGS, ...given });
  const fixed = pickOptions(given, listOptionsIn('replay'));
  const complete = activateDefect(addMaelstromDefaults({ target, ...fixed }), defect);
  // The trials scale the timeout of their clients, unless the user has set it.
  const isTimeoutDefault = fixed.bin !== undefined && fixed.operationTimeout === undefined;
  const options = omitOptions(complete, isTimeoutDefault ? ['operationTimeout'] : []);
  const space = await resolveSearchSpace({ ...choices, options, defect, nemesis }, warn);
  const limits = jobs === undefined ? findDefaultJobLimits(space.base) : { min: jobs, max: jobs };
  return { ...overlap, space, options, defect, jobs: limits };
}

/** @throws UserError (`usage`, `infrastructure`) if a program is missing, or a fault could lose the user's data */
export async function requireHuntable(space: SearchSpace, signal: AbortSignal): Promise<void> {
  await space.base.system.clusterKind.requireAvailable?.();
  locateProgram(space.base);
  const drawable = space.clusters.flatMap(({ faults }) => faults);
  await refuseDataLossInSeries([space.base], signal, drawable);
}
