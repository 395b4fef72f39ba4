import { readFile, rm } from 'node:fs/promises';
import { runPaths } from '../../results/paths.ts';
import { writeWhole } from '../../results/whole-file.ts';

/**
 * Of a run that passed only its figures, its verdict and how it ended are of use later: all else is most of its size.
 *
 * @throws UserError (`infrastructure`, GONG-E041)
 */
export async function shrinkPassed(directory: string): Promise<void> {
  const { history, cluster, opsCsv, staleCsv, report, logsDir, archiveDir } = runPaths(directory);
  // Lists read from the last line how a run ended.
  const outcome = (await readFile(cluster, 'utf8')).trimEnd().split('\n').at(-1) ?? '';
  await writeWhole(cluster, `${outcome}\n`);
  const large = [history, opsCsv, staleCsv, report, logsDir, archiveDir];
  await Promise.all(large.map((file) => rm(file, { recursive: true, force: true })));
}
