import { Argument, type Command, Option } from 'commander';
import { addCompareCommand } from './compare/commands.ts';
import { addBenchCommand } from './bench/commands.ts';
import { addBisectCommand } from './bisect/commands.ts';
import { type Shell, SHELLS } from './completion/shells.ts';
import { translateMaelstromFlags } from './maelstrom-aliases.ts';
import type { DoctorFlags } from '../experiments/doctor/doctor.ts';
import type { ExitCode } from '../lib/exit-codes.ts';
import {
  addHistoryCommands,
  type ValidNamesForHelp,
  loadValidNamesForHelp,
} from './check/commands.ts';
import type { ImageBuildFlags } from './image.ts';
import { addHuntCommand } from './hunt/commands.ts';
import { addInitCommand } from './init/commands.ts';
import type { ListFlags } from './ls.ts';
import { addNightlyCommand } from './nightly/commands.ts';
import { parseAndRun } from './parser.ts';
import type { RemoveKeysFlags } from '../experiments/remove-keys/remove-keys.ts';
import type { ReportFlags } from './report.ts';
import type { RunHooks } from '../experiments/run/record.ts';
import type { ServeFlags } from './serve.ts';
import { addSimCommand } from './sim/commands.ts';
import { addStaleCommand } from './stale/commands.ts';
import { addSweepCommand } from './sweep/commands.ts';
import {
  type CommandContext,
  JSON_HELP,
  type JsonFlag,
  type RunSubstitutes,
  VERBOSE_HELP,
} from './run-args.ts';
import { executeExperiment } from './execute.ts';
import { listOptionsIn } from '../lib/options/values.ts';
import { createFlag, addFlags, readGivenOptions } from '../lib/options/command-line.ts';

/**
 * Runs one command line and returns its exit code. Commands are loaded on demand, so `gong --help`
 * loads none of them.
 *
 * @param argv - the arguments without `node` and the script
 * @param hooks - substitutes for tests and acceptance scenarios
 */
export async function runProgram(
  argv: readonly string[],
  hooks: CliRunHooks = {},
): Promise<ExitCode> {
  const names = await loadValidNamesForHelp(argv);
  return parseAndRun(argv, async (program, setExit) => {
    const args = await translateMaelstromFlags(argv, (text) => void process.stderr.write(text));
    addCommands(program, args, hooks, names, setExit);
    // Without a name, the error of --defect lists the planted bugs.
    return args[0] === 'run' && args.at(-1) === '--defect' ? [...args, ''] : args;
  });
}

type CliRunHooks = RunHooks & RunSubstitutes;

/** Like `gong run`, these commands run their clients in this process. */
const IN_PROCESS_COMMANDS = new Set(['bench', 'compare', 'sweep', 'stale']);

export function addCommands(
  program: Command,
  argv: readonly string[],
  hooks: CliRunHooks,
  names: ValidNamesForHelp | undefined,
  setExit: CommandContext['setExit'],
): void {
  program.commandsGroup('Run tests:');
  const run = program
    .command('run')
    .description('run a workload against a cluster, inject faults, and check the history');
  addFlags(run, listOptionsIn('run')).action(async () => {
    const { runRunCommand } = await import('./run.ts');
    setExit(await runRunCommand(readGivenOptions(run), argv, hooks));
  });
  // `translateMaelstromFlags` has replaced this command, unless it has no arguments or needs help.
  program
    .command('test')
    .description(
      "like maelstrom test: gong run with Maelstrom's defaults of 5 nodes, one client per node, " +
        '5 operations/s, 60 s, and a fault every 10 s',
    )
    .option(
      '--bin <command>',
      'the node; the flags of maelstrom test (docs/guides/maelstrom.md) and of gong run may follow',
    )
    .argument('[arguments...]', 'arguments of the node')
    .action((_arguments, _flags, test: Command) => test.help({ error: true }));
  const context = { ...hooks, program, argv, setExit };
  addHuntCommand(context);
  addNightlyCommand(context);
  addBisectCommand(context);
  addSimCommand(context);
  program.commandsGroup('Check recorded histories:');
  addHistoryCommands(context, names);
  addStaleCommand(context, names);
  program.commandsGroup('Measure performance:');
  addBenchCommand(context);
  addCompareCommand(context);
  addSweepCommand(context);
  program.commandsGroup('View results:');
  addStoredRunCommands(context);
  program.commandsGroup('List faults, workloads and targets:');
  addCatalogCommands(context);
  program.commandsGroup('Set up:');
  addInitCommand(context);
  addSetupCommands(context);
  program.hook('postAction', async (_, command) => {
    const { open, dryRun } = command.opts<{ open?: boolean; dryRun?: boolean }>();
    if (open !== true || dryRun === true || command.name() === 'serve') return;
    await (await import('./open-page.ts')).openInBrowser();
  });
  program.hook('preAction', async (_, command) => {
    if (!IN_PROCESS_COMMANDS.has(command.name())) return;
    const { enterNamespaces } = await import('./namespaces.ts');
    await enterNamespaces(readGivenOptions(command), { command: 'gong', argv });
  });
  program.helpCommand('help [command]', 'show the help of a command');
}

function addStoredRunCommands({ program, setExit }: CommandContext): void {
  program
    .command('ls')
    .description('list stored runs and other results, newest first')
    .option('--results-dir <dir>', 'directory to read results from', 'results')
    .option('--limit <n>', 'maximum number of runs, and of other results, to list', '20')
    .option('--all', 'with --json: also list the results that are not runs')
    .option('--json', JSON_HELP)
    .option('--verbose', VERBOSE_HELP)
    .action(async (flags: ListFlags) => {
      const { runListCommand } = await import('./ls.ts');
      setExit(await runListCommand(flags));
    });
  program
    .command('report')
    .description('regenerate the reports of a result, or write all results as a static site')
    .argument(
      '[dir]',
      'directory of a result (default: results/latest); with --site, of all results (default: results)',
    )
    .option('--site <dir>', 'write the pages of gong serve to this directory as static files')
    .option('--workload <file>', 'workload file whose model checks a run that has no verdict')
    .option('--no-html', 'do not write HTML pages')
    .addOption(createFlag('open'))
    .option('--json', JSON_HELP)
    .addOption(createFlag('verbose'))
    .action(async (directory: string | undefined, flags: ReportFlags) => {
      const { runReportCommand } = await import('./report.ts');
      setExit(await runReportCommand(directory, flags));
    });
  program
    .command('serve')
    .description('serve stored results and their pages to a local browser')
    .option('--results-dir <dir>', 'directory to read results from', 'results')
    .option('--port <n>', 'port to listen on at 127.0.0.1; 0 selects a free port', '4664')
    .addOption(createFlag('open'))
    .option('--verbose', VERBOSE_HELP)
    .action(async (flags: ServeFlags) => {
      const { runServeCommand } = await import('./serve.ts');
      setExit(await runServeCommand(flags));
    });
  program
    .command('remove-keys')
    .description('remove the keys that stored runs and benchmarks wrote to a running cluster')
    .argument('<dirs...>', 'directories of results, such as results/latest, or of all results')
    .option(
      '--endpoints <urls>',
      'comma-separated node URLs or env:NAME, if they have changed since the run',
    )
    .option(
      '--primary <node>',
      'the primary, such as n1, if the login cannot see which servers replicate',
    )
    .option(
      '--target <file>',
      'target file whose footprint.removeKeys removes the keys of its runs',
    )
    .option(
      '--request-limit <n,size>',
      'for an S3 store: the most requests and bytes, as in gong run',
    )
    .option('--dry-run', 'print the prefixes and endpoints, and remove nothing')
    .option('--json', JSON_HELP)
    .option('--verbose', VERBOSE_HELP)
    .action(async (directories: string[], flags: RemoveKeysFlags) => {
      const { removeStoredKeys } = await import('../experiments/remove-keys/remove-keys.ts');
      setExit(
        await executeExperiment(flags, (control) => removeStoredKeys(directories, flags, control)),
      );
    });
}

function addCatalogCommands({ program, setExit }: CommandContext): void {
  program
    .command('nemeses')
    .description('list the fault kinds, or show the shapes and required evidence of one kind')
    .argument('[kind]', 'fault kind to describe, such as partition')
    .option('--json', JSON_HELP)
    .action(async (kind: string | undefined, flags: JsonFlag) => {
      const { runNemesesCommand } = await import('./nemeses.ts');
      setExit(runNemesesCommand(kind, flags));
    });
  program
    .command('workloads')
    .description('list the workloads, or show the purpose and settings of one workload')
    .argument('[name]', 'workload to describe, such as queue')
    .option('--json', JSON_HELP)
    .action(async (name: string | undefined, flags: JsonFlag) => {
      const { runWorkloadsCommand } = await import('./workloads.ts');
      setExit(runWorkloadsCommand(name, flags));
    });
  const target = program
    .command('target')
    .description('list the built-in targets or download their programs');
  target
    .command('ls', { isDefault: true })
    .description('list the built-in targets and the paths of their programs')
    .option('--json', JSON_HELP)
    .action(async (flags: JsonFlag) => {
      const { runTargetListCommand } = await import('./target.ts');
      setExit(runTargetListCommand(flags));
    });
  target
    .command('fetch')
    .description(
      'download the program of a target from Debian or conda-forge into your cache; needs no ' +
        'root and installs nothing',
    )
    .argument('<names...>', 'targets to fetch, such as consul, or etcd@3.4 for a specific version')
    .option('--dry-run', 'print what would be downloaded and exit')
    .action(async (names: string[], flags: { readonly dryRun?: boolean }) => {
      const { runTargetFetchCommand } = await import('./target.ts');
      setExit(await runTargetFetchCommand(names, flags));
    });
}

function addSetupCommands({ program, setExit }: CommandContext): void {
  program
    .command('doctor')
    .description('check this machine for missing tools')
    .option('--results-dir <dir>', 'results directory to check', 'results')
    .option('--json', 'print the findings as JSON on standard output')
    .action(async (flags: DoctorFlags) => {
      const { runDoctorCommand } = await import('../experiments/doctor/doctor.ts');
      setExit(await executeExperiment(flags, (control) => runDoctorCommand(flags, control)));
    });
  const image = program
    .command('image')
    .description('build or list the container images for --cluster docker');
  image
    .command('build')
    .description(
      'build missing images ahead of a run; uses local packages if no registry is reachable',
    )
    .argument(
      '[names...]',
      'images to build: raft, tools, etcd:3.4, etcd:3.5 (or etcd), consul, redis, postgres, ' +
        'reaper (default: all)',
    )
    .addOption(
      new Option(
        '--from <source>',
        'rebuild the images only from official images, or only from local packages',
      ).choices(['official', 'packages']),
    )
    .option('--fresh', 'rebuild the images from the latest published versions')
    .option('--json', 'print the images as JSON on standard output')
    .action(async (names: string[], flags: ImageBuildFlags) => {
      const { runImageBuildCommand } = await import('./image.ts');
      setExit(await runImageBuildCommand(names, flags));
    });
  image
    .command('ls')
    .description('list the images and whether the Docker engine has them')
    .option('--json', JSON_HELP)
    .action(async (flags: JsonFlag) => {
      const { runImageListCommand } = await import('./image.ts');
      setExit(await runImageListCommand(flags));
    });
  program
    .command('completion')
    .description('print a shell completion script; its header explains how to install it')
    .addArgument(new Argument('<shell>', 'shell to print the script for').choices(SHELLS))
    .action(async (shell: Shell) => {
      const { runCompletionCommand } = await import('./completion/completion.ts');
      setExit(runCompletionCommand(shell, program));
    });
}
