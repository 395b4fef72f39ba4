import { judgeFile, type JudgeOptions } from '../../analysis/judge/index.ts';
import type { StalenessSummary } from '../../analysis/staleness/report.ts';
import { readManifest, writeManifest } from '../../results/manifest.ts';
import type { RunPaths } from '../../results/paths.ts';
import type { JudgeVerdict } from '../../results/verdict.ts';

/**
 * A model that allows stale reads also accepts the final reads after a lost write. If those reads
 * prove a loss, this checks the history again with the workload's strict model, `options.model`.
 * The manifest then names that model, so that `gong check` reaches the same verdict.
 */
export async function recheckAfterLostWrites(
  verdict: JudgeVerdict,
  staleness: StalenessSummary | undefined,
  paths: RunPaths,
  options: JudgeOptions & { readonly model: string },
): Promise<JudgeVerdict> {
  const { model } = options;
  const hasLoss = staleness?.missingWrites.some(({ kind }) => kind !== 'possibly-lost') === true;
  if (!hasLoss || verdict.valid === false || verdict.model === model) return verdict;
  await writeManifest(paths.manifest, { ...(await readManifest(paths.manifest)), model });
  return (await judgeFile(paths.history, options)).verdict;
}
