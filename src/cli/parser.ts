import { Command, CommanderError } from 'commander';
import packageJson from '../../package.json' with { type: 'json' };
import { EXIT, type ExitCode } from '../lib/exit-codes.ts';
import { usageError } from '../lib/failure-message.ts';
import { addLayeredHelp } from './help/layered-help.ts';
import { printFatalError, expectJson } from './output.ts';
import { findSynonym, suggestFlags } from './synonyms.ts';

/**
 * Parses a command line, runs its command, and returns the exit code. It prints every error.
 *
 * @param define - adds the commands, and returns the arguments to parse
 */
export async function parseAndRun(
  argv: readonly string[],
  define: (program: Command, setExit: (code: ExitCode) => void) => Promise<readonly string[]>,
): Promise<ExitCode> {
  let code: ExitCode = EXIT.pass;
  const program = new Command('gong')
    .description(
      'Tests the consistency of replicated data stores under faults, and measures their performance.',
    )
    .version(packageJson.version, '-V, --version', 'print the version')
    .exitOverride()
    .configureOutput({ outputError: () => {} })
    .showSuggestionAfterError(true);
  // If the command line cannot be parsed, the word alone asks for JSON.
  expectJson(argv.includes('--json'));
  program.hook('preAction', (_, command) => expectJson(command.getOptionValue('json') === true));
  let current = program;
  program.hook('preSubcommand', (_, command) => void (current = command));
  try {
    const args = await define(program, (exit) => (code = exit));
    addLayeredHelp(program);
    await program.parseAsync([...args], { from: 'user' });
    return code;
  } catch (error) {
    if (error instanceof CommanderError) return reportParserExit(error, current);
    return printFatalError(error, argv.includes('--verbose'));
  }
}

/** `--help` and `--version` exit with 0. Every other parser error is a usage error. */
function reportParserExit(error: CommanderError, command: Command): ExitCode {
  if (error.exitCode === 0) return EXIT.pass;
  // Without a command, commander prints the help and reports an error.
  if (error.code === 'commander.help') return EXIT.usage;
  return printFatalError(
    usageError({
      code: 'GONG-E061',
      what: describeParserError(error, command),
      why: 'the command line has an unknown command or option, or a missing or invalid argument',
      fix: "run gong --help to list the commands, or gong COMMAND --help to list a command's options",
    }),
  );
}

function describeParserError(error: CommanderError, command: Command): string {
  const message = error.message.replace(/^error: /, '');
  if (error.code === 'commander.excessArguments') {
    const flags = suggestFlags(command, command.args.slice(command.registeredArguments.length));
    return flags === undefined ? message : `${message}\n(Did you mean ${flags}?)`;
  }
  // Commander has the unknown word only in its message.
  const [line, word = ''] = /^unknown (?:option|command) '([^'=]+).*/.exec(message) ?? [];
  const synonym = findSynonym(command, word);
  return synonym === undefined ? message : `${line}\n(Did you mean ${synonym}?)`;
}
