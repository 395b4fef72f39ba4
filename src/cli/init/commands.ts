import type { CommandContext } from '../run-args.ts';
import type { InitFlags } from './init.ts';

export function addInitCommand({ program, setExit }: CommandContext): void {
  program
    .command('init')
    .description('set up nightly tests of an HTTP store in your repository')
    .option('--address <url>', 'URL of the store (default: http://127.0.0.1:8080)')
    .option('--read <request>', "request that reads a key: 'GET /kv/{key}'")
    .option('--write <request>', "request that writes a key: 'PUT /kv/{key} {value}'")
    .option(
      '--start <command>',
      "command that starts the store: './my-store --port {port} --data {data}'",
    )
    .option('--ci <service>', 'also write a CI workflow: github, gitlab', 'none')
    .option('--yes', 'accept the defaults without prompting')
    .option('--no-check', 'skip the first test run')
    .action(async (flags: InitFlags) => {
      const { runInitCommand } = await import('./init.ts');
      setExit(await runInitCommand(flags));
    });
}
