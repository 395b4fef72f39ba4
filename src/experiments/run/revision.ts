import { gitRevision } from '../../results/manifest.ts';

/** Returns Gong's own Git commit, or null if unknown. The package build inlines the value. */
export async function gongRevision(): Promise<string | null> {
  return gitRevision(import.meta.dirname);
}
