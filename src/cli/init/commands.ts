import type { Command } from 'commander';
import type { ExitCode } from '../../lib/exit-codes.ts';
import type { InitFlags } from './init.ts';

export function addInit(program: Command, setExit: (code: ExitCode) => void): void {
  program
    .command('init')
    .description('write what your repository needs to test a store over HTTP every night')
    .option('--address <url>', 'where the store answers (default: http://127.0.0.1:8080)')
    .option('--read <request>', "how a key is read: 'GET /kv/{key}'")
    .option('--write <request>', "how it is written: 'PUT /kv/{key} {value}'")
    .option('--start <command>', "starts the store: './my-store --port {port} --data {data}'")
    .option('--ci <service>', 'also write a workflow: github, gitlab', 'none')
    .option('--yes', 'ask nothing, and take what is usual')
    .option('--no-check', 'do no first run')
    .action(async (flags: InitFlags) => {
      const { initVerb } = await import('./init.ts');
      setExit(await initVerb(flags));
    });
}
