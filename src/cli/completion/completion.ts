import type { Command } from 'commander';
import { bashScript, zshScript } from './posix.ts';
import { listCommands } from './commands.ts';
import { fishScript } from './fish.ts';
import type { Shell } from './shells.ts';
import { listCompletions } from './values.ts';
import { EXIT, type ExitCode } from '../../lib/exit-codes.ts';

const SCRIPT_GENERATORS = { bash: bashScript, zsh: zshScript, fish: fishScript };

export function runCompletionCommand(shell: Shell, program: Command): ExitCode {
  process.stdout.write(SCRIPT_GENERATORS[shell](listCommands(program, listCompletions())));
  return EXIT.pass;
}
