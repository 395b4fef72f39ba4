import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { vi } from 'vitest';
import type { Mapping } from '../../../../checker/index.ts';
import { exitCodeOf, formatErrorForTerminal } from '../../../lib/failure-message.ts';
import { runConvertCommand } from '../../convert/convert.ts';
import { runStaleCommand, type StaleFlags } from '../../../experiments/stale/stale.ts';
import { runCheckCommand, type CheckFlags } from '../check.ts';
import { executeExperiment } from '../../execute.ts';

export type Flags = Partial<Omit<CheckFlags, 'mapping'>> & {
  readonly mapping?: Mapping;
  readonly threshold?: readonly string[];
  readonly to?: string;
};

/** Runs a command on a history or several logs, and returns its exit code followed by its output. */
export async function run(
  command: 'check' | 'stale' | 'convert',
  text: string | readonly string[],
  { mapping, ...more }: Flags = {},
): Promise<string> {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'gong-'));
  const mappingFile = join(folder.path, 'names.json');
  const files = [text].flat().map((content, i) => {
    const file = join(folder.path, i === 0 ? 'history' : `history-${i + 1}`);
    writeFileSync(file, content);
    return file;
  });
  writeFileSync(mappingFile, JSON.stringify(mapping ?? {}));
  const flags = { ...more, ...(mapping && { mapping: mappingFile }) };
  let output = '';
  const capture = (chunk: string | Uint8Array): boolean => Boolean((output += String(chunk)));
  using _stdout = vi.spyOn(process.stdout, 'write').mockImplementation(capture);
  using _stderr = vi.spyOn(process.stderr, 'write').mockImplementation(capture);
  const defaults = { budget: '5m,16GiB', engine: 'auto', explainBudget: '5s', verify: true };
  const commands = {
    check: () => runCheckCommand(files, { ...defaults, ...flags }),
    stale: () =>
      executeExperiment(flags, (control) =>
        runStaleCommand(files, { threshold: [], html: false, ...flags } as StaleFlags, {}, control),
      ),
    convert: () => runConvertCommand(files, { output: join(folder.path, 'out'), ...flags }),
  };
  try {
    return `${await commands[command]()} ${output}`;
  } catch (error) {
    return `${exitCodeOf(error)} ${formatErrorForTerminal(error)}`;
  }
}

/** A table of operations that one client runs in sequence. */
export const table = (header: string, ...rows: string[]): string =>
  [
    `client,start,end,${header}`,
    ...rows.map((row, i) => `c,${10 * i + 1},${10 * i + 5},${row}`),
    '',
  ].join('\n');
export const jsonl = (...entries: object[]): string =>
  entries.map((its) => `${JSON.stringify(its)}\n`).join('');
