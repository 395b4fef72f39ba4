import { stat } from 'node:fs/promises';
import { formatDuration } from '../lib/duration.ts';
import type { RunRecord } from './record.ts';

/** A run that writes nothing for this long has died, or is in a long check. */
const SILENT_MS_MAX = 60_000;

/** Returns the formatted time since the last write of a run in progress, or else undefined. */
export async function timeSinceLastWrite({
  outcome,
  paths,
}: RunRecord): Promise<string | undefined> {
  if (outcome !== undefined) return undefined;
  const changed = await Promise.all(
    [paths.history, paths.cluster, paths.manifest].map((file) =>
      stat(file).then(
        ({ mtimeMs }) => mtimeMs,
        () => 0,
      ),
    ),
  );
  const silentMs = Math.max(0, Date.now() - Math.max(...changed));
  return silentMs > SILENT_MS_MAX ? undefined : formatDuration(silentMs * 1e6);
}
