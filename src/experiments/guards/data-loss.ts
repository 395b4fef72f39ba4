/** Refuses the faults that would destroy existing data of a running cluster. */
import { listEffects } from '../../contracts/fault-effects.ts';
import type { PlannedFault } from '../../contracts/nemesis.ts';
import { findShape } from '../../harness/faults/selection.ts';
import { DEFAULT_RUN_TIMEOUTS } from '../../harness/run-options.ts';
import { SECOND } from '../../lib/duration.ts';
import { usageError } from '../../lib/failure-message.ts';
import { escapeToOneLine } from '../../lib/one-line.ts';
import { unlessAborted } from '../../lib/unless-aborted.ts';
import { UserError } from '../../lib/user-error.ts';
import { retry, toUserError, UNREACHABLE_ENDPOINTS_FIX } from '../../plan/server-settings.ts';
import type { RunPlan } from '../../plan/run-plan.ts';

type NamedFault = Pick<PlannedFault, 'kind' | 'shape'>;

export const DATA_LOSS_ERROR_CODE = 'GONG-E910';
const REQUEST_TIMEOUT_NS = 10 * SECOND;

/**
 * Searches the running cluster for data of the user, if a fault of the run can restart a node. It
 * returns early if the signal aborts.
 *
 * @throws UserError: GONG-E910 (`usage`) if it finds such data, GONG-E033 if a server does not respond
 */
export async function refuseDataLoss(
  plan: RunPlan,
  signal: AbortSignal,
  print: (text: string) => void,
): Promise<void> {
  const { settleNs } = { ...DEFAULT_RUN_TIMEOUTS, ...plan.rules.limits };
  const warnings = new Set<string>();
  const search = () => searchOnce(plan, [], signal, (clause) => void warnings.add(clause));
  await unlessAborted(retry(search, settleNs, signal), signal).catch((cause: unknown) => {
    throw toUserError(cause, settleNs, UNREACHABLE_ENDPOINTS_FIX);
  });
  for (const clause of warnings)
    print(`  warning   a kill may lose data that Gong cannot see: ${escapeToOneLine(clause)}\n`);
}

/**
 * Lets a command with many runs refuse before its first run writes. Each run repeats the search,
 * and reports any other error.
 *
 * @param drawable - the faults that the command may add to the plans of the runs
 * @throws UserError (`usage`, GONG-E910)
 */
export async function refuseDataLossInSeries(
  plans: readonly RunPlan[],
  signal: AbortSignal,
  drawable: readonly NamedFault[] = [],
): Promise<void> {
  for (const plan of plans) {
    await searchOnce(plan, drawable, signal, () => {}).catch((error: unknown) => {
      if (error instanceof UserError && error.code === DATA_LOSS_ERROR_CODE) throw error;
    });
  }
}

async function searchOnce(
  plan: RunPlan,
  drawable: readonly NamedFault[],
  signal: AbortSignal,
  onUninspected: (clause: string) => void,
): Promise<void> {
  const [{ target, clusterKind, endpoints: urls = [] }, { audit }] = [plan.system, plan];
  const { footprint } = target;
  if (clusterKind.startsNodes || footprint === undefined || plan.rules.allowsDataLoss) return;
  const faults = [
    ...plan.faults.planned,
    ...drawable,
    audit?.isolation ?? [],
    audit?.restart ?? [],
  ].flat();
  const fault = faults.find((one) => footprint.losesDataInFailover || mayRestartNode(plan, one));
  if (fault === undefined) return;
  const search = { urls, timeoutNs: REQUEST_TIMEOUT_NS, signal, onUninspected };
  const found = await footprint.findVolatileData(search);
  if (found === undefined) return;
  throw usageError({
    code: 'GONG-E910',
    what: `the fault ${fault.kind} could destroy existing data of the running cluster`,
    why: escapeToOneLine(found.finding),
    fix: `${escapeToOneLine(found.remedy)}; or remove the fault; or accept the loss with --allow-data-loss`,
  });
}

function mayRestartNode(
  { faults: { nemeses }, system: { capabilities } }: RunPlan,
  fault: NamedFault,
): boolean {
  const nemesis = nemeses.get(fault.kind);
  if (nemesis === undefined) return false;
  // A fault file may call `cluster.kill` without declaring an effect.
  if (nemesis.requires === 'hooks' && capabilities.has('processes')) return true;
  return listEffects(nemesis, findShape(nemesis, fault.shape)).includes('may-restart-node');
}
