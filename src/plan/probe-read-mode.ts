import type { RunFlags } from '../lib/options/values.ts';
import { TARGETS } from '../targets/index.ts';
import { selectClusterKind } from './cluster-kinds/index.ts';
import { readEndpoints } from './flags/endpoints-flag.ts';

/**
 * Returns the read mode in which an application reads a running store, if the probe must set it. A
 * stronger mode would hide the lag. A target file and a driver have their own read modes.
 *
 * @throws UserError (`usage`) for invalid options of the cluster
 */
export async function findProbeReadMode(flags: RunFlags): Promise<string | undefined> {
  if ((flags.readMode ?? flags.client) !== undefined) return undefined;
  const [name = ''] = flags.target.split('@');
  const readMode = TARGETS.get(name)?.().unconfiguredReadMode;
  if (readMode === undefined) return undefined;
  const { startsNodes } = await selectClusterKind(flags, readEndpoints(flags));
  return startsNodes ? undefined : readMode;
}
