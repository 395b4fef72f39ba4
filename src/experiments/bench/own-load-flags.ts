/** Selects and reads the user's own load. */
import { usageError } from '../../lib/failure-message.ts';
import { flagOfOption } from '../../lib/options/command-line.ts';
import { namesScripts } from '../../plan/flags/script-names.ts';
import type { RunPlan } from '../../plan/run-plan.ts';
import type { TimedLoadFlags } from './load-flags.ts';
import type { OwnLoad } from './load/own-kinds.ts';
import { parseRequests } from './request-flag.ts';
import { readScripts, refuseScriptFlags } from './script-flags.ts';

/** Whether the flags describe an own load. This is decided before the target is loaded. */
export function selectsOwnLoad(flags: TimedLoadFlags): boolean {
  return flags.request !== undefined || namesScripts(flags.workload);
}

/**
 * Returns undefined unless `selectsOwnLoad`. No server has been contacted yet.
 *
 * @throws UserError (`usage`)
 */
export function readOwnLoad(flags: TimedLoadFlags, run: RunPlan): OwnLoad | undefined {
  const { request, header, workload } = flags;
  if (!namesScripts(workload)) refuseScriptFlags(flags);
  if (request === undefined) {
    if (header === undefined)
      return namesScripts(workload) ? readScripts(workload, flags, run) : undefined;
    throw usageError({
      code: 'GONG-E976',
      what: '--header needs --request',
      why: 'the headers apply only to your own HTTP requests',
      fix: "add a request such as --request 'GET /health', or remove --header",
    });
  }
  const other = (['operations', 'workload'] as const).find((name) => flags[name] !== undefined);
  if (other !== undefined)
    throw usageError({
      code: 'GONG-E310',
      what: `--request cannot be used with ${flagOfOption(other)}`,
      why: 'both options describe the whole load',
      fix: 'remove one of the two options',
    });
  return parseRequests({ request, header }, run.system);
}

export function warnOfUnusedData(
  flags: TimedLoadFlags,
  own: OwnLoad | undefined,
): readonly string[] {
  return (['keys', 'distribution', 'valueSize'] as const)
    .filter((name) => own?.usesData === false && flags[name] !== undefined)
    .map((name) => `${flagOfOption(name)} has no effect, because the load has no placeholder`);
}
