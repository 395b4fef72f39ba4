import type { Command } from 'commander';
import { bashScript } from './bash.ts';
import { commandsOf, type KnownCommand } from './commands.ts';
import { fishScript } from './fish.ts';
import type { Shell } from './shells.ts';
import { knownWords } from './words.ts';
import { zshScript } from './zsh.ts';
import { EXIT, type ExitCode } from '../../lib/exit-codes.ts';

const SCRIPTS: Readonly<Record<Shell, (commands: readonly KnownCommand[]) => string>> = {
  bash: bashScript,
  zsh: zshScript,
  fish: fishScript,
};

export function completionVerb(shell: Shell, program: Command): ExitCode {
  process.stdout.write(SCRIPTS[shell](commandsOf(program, knownWords())));
  return EXIT.pass;
}
