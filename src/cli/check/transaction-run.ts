import { workloads } from '../../../workloads/index.ts';
import { type IsolationBudget, judgeRun } from '../../judge/isolation/judge.ts';
import type { Judgement } from '../../judge/judge.ts';
import type { Manifest } from '../../rundir/manifest.ts';
import { isJudgedByModel } from '../isolation-flag.ts';
import type { CheckFlags } from './check.ts';
import { levelOf, requireFitting } from './transactions.ts';

/**
 * Judges a run directory as the run did: at its own level, or at that of `--isolation`.
 *
 * @returns undefined when the model of the run must judge it
 * @throws UserError (`usage`): GONG-E390 for an unknown level, GONG-E392 for flags that do not fit
 */
export async function judgeTransactionRun(
  {
    file,
    path,
    manifest,
  }: { readonly file: string; readonly path: string; readonly manifest: Manifest },
  flags: CheckFlags,
  { budgetNs, memoryBytesMax, signal }: IsolationBudget,
): Promise<Omit<Judgement, 'witnesses'> | undefined> {
  const { model } = manifest;
  const isolation = levelOf(flags.isolation ?? manifest.isolation);
  const workload = workloads.get(manifest.workload);
  // A run can have known failures, which the caller applies.
  const { expect: _, ...others } = flags;
  requireFitting(file, others, workload?.isolationBy === undefined ? model : undefined);
  if (workload?.isolationBy === undefined || isJudgedByModel(workload, isolation)) return undefined;
  const task = { path, model, isolation, by: workload.isolationBy };
  const verdict = await judgeRun(task, { budgetNs, memoryBytesMax, signal });
  return { verdict, isWhole: true, remarks: [] };
}
