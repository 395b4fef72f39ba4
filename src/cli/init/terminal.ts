import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface, type Interface } from 'node:readline/promises';
import { stringifyOptions } from '../../experiments/nightly/combinations.ts';
import { type ExitCode, toKnownExitCode } from '../../lib/exit-codes.ts';
import type { StarterSuiteOptions } from '../../experiments/init/config-file.ts';
import { buildChildArgs } from '../../experiments/run/child-run.ts';

export function openPrompt(): Interface | undefined {
  const { stdin: input, stderr: output } = process;
  return input.isTTY ? createInterface({ input, output }) : undefined;
}

export async function runFirstTest({
  target,
  workloads,
  options,
}: StarterSuiteOptions): Promise<ExitCode> {
  const run = {
    ...stringifyOptions(options),
    target,
    ...(workloads && { workload: workloads[0] }),
    duration: '10s',
  };
  const child = spawn(process.execPath, buildChildArgs({ command: 'run', options: run }), {
    stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
  });
  // Ctrl-C in a terminal also reaches the child, which shuts down cleanly.
  const wait = (): void => {};
  process.on('SIGINT', wait);
  const [code] = (await once(child, 'exit')) as [number | null];
  process.off('SIGINT', wait);
  return toKnownExitCode(code);
}
