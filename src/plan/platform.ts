import { usageError } from '../lib/failure-message.ts';
import type { RunFlags } from '../lib/options/values.ts';
import { namesRunningCluster } from './flags/endpoints-flag.ts';

/**
 * Refuses to start nodes on Windows. Signals to process groups fail silently there, so no kill or
 * pause would take effect.
 *
 * @throws UserError (`usage`, GONG-E980)
 */
export function requireSupportedPlatform(flags: RunFlags): void {
  if (process.platform !== 'win32' || namesRunningCluster(flags)) return;
  throw usageError({
    code: 'GONG-E980',
    what: 'Gong cannot start nodes on Windows',
    why: 'its faults need the signals and process groups of Linux or macOS',
    fix: 'run Gong in WSL 2 (https://learn.microsoft.com/windows/wsl/install)',
  });
}
