import type { Command } from 'commander';

/** Formats the reference page from the help text of each command, by its full name. */
export function formatCommandsPage(commands: ReadonlyMap<string, Command>): string {
  const sections = Array.from(commands, ([name, command]) => {
    let help = '';
    command.configureOutput({
      writeOut: (text) => void (help += text),
      getOutHelpWidth: () => 100,
      getOutHasColors: () => false,
    });
    command.outputHelp();
    return `## gong ${name}\n\n\`\`\`text\n${help.trim().replaceAll(/ +$/gm, '')}\n\`\`\`\n`;
  });
  const introduction =
    'This page is generated from the output of `gong COMMAND --help`. The\n' +
    '[exit codes](../guides/run.md#exit-codes) and [error codes](errors.md) have their own pages.\n';
  return ['# Commands\n', introduction, ...sections].join('\n');
}
