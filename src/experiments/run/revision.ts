import { gitRevision } from '../../results/manifest.ts';

let revision: Promise<string | null> | undefined;

/** Returns Gong's own Git commit, or null if unknown. The package build inlines the value. */
export async function gongRevision(): Promise<string | null> {
  return (revision ??= gitRevision(import.meta.dirname));
}
