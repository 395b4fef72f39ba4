import path from 'node:path';
import type { SweepResult } from '../../experiments/sweep/text.ts';
import { splitArgs } from '../../lib/text.ts';
import { gong } from './gong.ts';
import { STORES_DIR } from './own-stores.ts';

export const THROTTLED_STORE: string = `--target ${path.join(STORES_DIR, 'throttled/target.mjs')}`;

export type SweepJson = Pick<SweepResult, 'combinations' | 'decision' | 'setup'>;

/** Returns a function that runs a command line with `--json`, and may require an exit code. */
export function createJsonCaller(
  id: string,
  cwd: string,
): <Json>(line: string, exit?: number) => Promise<Json> {
  return async (line, exit) => {
    const options = { id, cwd, ...(exit !== undefined && { exit }) };
    return JSON.parse((await gong([...splitArgs(line), '--json'], options)).stdout);
  };
}
