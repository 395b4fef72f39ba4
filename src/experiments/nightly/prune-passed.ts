import { readFile, rm } from 'node:fs/promises';
import { runPaths } from '../../results/paths.ts';
import { writeAtomically } from '../../results/atomic-file.ts';

/** Deletes the large files of a passed run, keeping its statistics, verdict and outcome. */
export async function prunePassedRun(directory: string): Promise<void> {
  const { history, cluster, opsCsv, staleCsv, report, logsDir, archiveDir } = runPaths(directory);
  // Run listings read the outcome from the last line of the cluster log.
  const outcome = (await readFile(cluster, 'utf8')).trimEnd().split('\n').at(-1) ?? '';
  await writeAtomically(cluster, `${outcome}\n`);
  const large = [history, opsCsv, staleCsv, report, logsDir, archiveDir];
  await Promise.all(large.map((file) => rm(file, { recursive: true, force: true })));
}
