import { existsSync } from 'node:fs';
import path from 'node:path';
import type { HuntResult } from '../../../experiments/hunt/result.ts';
import { formatProcessResult, hasJsonResult, ROOT, startProcess } from '../../acceptance/gong.ts';

/**
 * Runs `gong hunt` of any version.
 *
 * @param program - the path of `gong.mjs`
 * @throws if the hunt was interrupted or broken, which must not be stored as a measurement
 */
export async function runHunt(
  program: string,
  flags: readonly string[],
  options: { readonly id: string; readonly env: NodeJS.ProcessEnv },
): Promise<HuntResult> {
  const own = flags.map((one, i) =>
    flags[i - 1] === '--target' ? findOwnTarget(program, one) : one,
  );
  const args = [path.resolve(program), 'hunt', ...own, '--json'];
  const ended = await startProcess(args, options).ended;
  const result: HuntResult | undefined = hasJsonResult(ended.stdout)
    ? JSON.parse(ended.stdout)
    : undefined;
  if (result === undefined || result.exit >= 64) throw new Error(formatProcessResult(ended));
  return result;
}

/** An older version refuses the newer members of a target file, so it gets the copy in its own checkout. */
function findOwnTarget(program: string, target: string): string {
  if (!path.isAbsolute(target)) return target;
  const copy = path.resolve(program, '../../..', path.relative(ROOT, target));
  return existsSync(copy) ? copy : target;
}
