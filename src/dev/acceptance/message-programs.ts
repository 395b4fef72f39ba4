/** Helpers for the scenarios that run client drivers and Maelstrom nodes. */
import path from 'node:path';
import { shellQuote } from '../../lib/text.ts';
import { gong, type ProcessResult, ROOT, type StartOptions } from './gong.ts';

export const EXAMPLES_DIR: string = path.join(ROOT, 'docs/examples');
export const PROGRAMS_DIR: string = path.join(ROOT, 'src/dev/acceptance/testdata/messages');

/** Returns the shell command for a Python or JavaScript program in `PROGRAMS_DIR`. */
export function commandOf(file: string, ...args: readonly string[]): string {
  const interpreter = file.endsWith('.py') ? 'python3' : process.execPath;
  return [interpreter, path.resolve(PROGRAMS_DIR, file), ...args].map(shellQuote).join(' ');
}

/** Performs `gong run --json`. `flags` are separated by spaces, and `program` is passed as it is. */
export function runWithProgram(
  program: readonly string[],
  flags: string,
  options: StartOptions,
): Promise<ProcessResult> {
  return gong(['run', ...program, ...flags.split(' '), '--json', '--no-html'], options);
}

export function listSeeds(count: number): readonly number[] {
  return Array.from({ length: count }, (_, i) => i + 1);
}
