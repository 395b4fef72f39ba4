import { existsSync } from 'node:fs';
import { basename, join, relative, sep } from 'node:path';
import { runPaths } from '../../results/paths.ts';

/** Returns the relative URL of a run's page or directory; undefined if neither exists. */
export type RunLinker = (runDirectory: string | null | undefined) => string | undefined;

/**
 * @param location.writtenAt - the path of the result when it was written, which may since have moved
 * @param location.directory - its present path, `RESULTS/KIND/NAME`
 */
export function createRunLinker(location: {
  readonly writtenAt: string | null;
  readonly directory: string;
}): RunLinker {
  const { writtenAt, directory } = location;
  return (runDirectory) => {
    if (typeof runDirectory !== 'string') return undefined;
    // The link `latest` may by now refer to another run.
    if (basename(runDirectory) === 'latest') return undefined;
    const path = relative(writtenAt ?? directory, runDirectory);
    const parts = path.split(sep);
    const { manifest, benchPage, report } = runPaths(join(directory, path));
    // A run outside the results directory is neither served nor archived with the page.
    if (parts[2] === '..' || !existsSync(manifest)) return undefined;
    const page = [benchPage, report].find((file) => existsSync(file));
    return `${parts.map(encodeURIComponent).join('/')}/${basename(page ?? '')}`;
  };
}
