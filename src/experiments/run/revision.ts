import { gitRevision } from '../../results/manifest.ts';

/** The commit of Gong's own sources; null where nobody knows. The build writes the answer into the package. */
export async function gongRevision(): Promise<string | null> {
  return gitRevision(import.meta.dirname);
}
