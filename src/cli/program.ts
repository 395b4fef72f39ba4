import { Argument, Command, CommanderError, InvalidArgumentError, Option } from 'commander';
import packageJson from '../../package.json' with { type: 'json' };
import { addCompareCommand } from './compare/commands.ts';
import { addBenchCommand } from './bench/commands.ts';
import { type Shell, SHELLS } from './completion/shells.ts';
import { addImpliedArgs } from '../experiments/run/implied-args.ts';
import type { DoctorFlags } from './doctor/doctor.ts';
import { EXIT, type ExitCode } from '../lib/exit-codes.ts';
import { exitCodeOf, formatStack, usageError } from '../lib/failure-message.ts';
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
import { printAndForwardError } from '../report/text/print-failure.ts';
import type { ReportFlags } from './report.ts';
import type { PerformRunFunction, RunHooks } from '../experiments/run/run.ts';
import { DEFAULT_RUN_FLAGS } from '../experiments/run/defaults.ts';
import type { RunFlags } from '../experiments/run/options.ts';
import type { ServeFlags } from './serve.ts';
import type { SimFlags } from './sim/flags.ts';
import { addStaleCommand } from './stale/commands.ts';
import { addSweepCommand } from './sweep/commands.ts';
import {
  CLIENT_HELP,
  type CommandContext,
  createOpenOption,
  START_HELP,
  JSON_HELP,
  KUBECONFIG_HELP,
  type JsonFlag,
  repeatableOption,
  VERBOSE_HELP,
} from './run-args.ts';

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
  let code: ExitCode = EXIT.pass;
  const names = await loadValidNamesForHelp(argv);
  try {
    const args = await addImpliedArgs(argv);
    const program = makeProgram(args, hooks, names, (exit) => (code = exit));
    await program.parseAsync([...args], { from: 'user' });
    return code;
  } catch (error) {
    if (error instanceof CommanderError) return reportParserExit(error);
    printAndForwardError(error);
    if (argv.includes('--verbose')) process.stderr.write(formatStack(error));
    return exitCodeOf(error);
  }
}

/** `--help` and `--version` exit with 0. Every other parser error is a usage error. */
function reportParserExit(error: CommanderError): ExitCode {
  if (error.exitCode === 0) return EXIT.pass;
  // Without a command, commander prints the help and reports an error.
  if (error.code === 'commander.help') return EXIT.usage;
  printAndForwardError(
    usageError({
      code: 'GONG-E061',
      what: error.message.replace(/^error: /, ''),
      why: 'the command line has an unknown command or option, or a missing or invalid argument',
      fix: "run gong --help to list the commands, or gong COMMAND --help to list a command's options",
    }),
  );
  return EXIT.usage;
}

interface CliRunHooks extends RunHooks {
  /** Replaces `performRun` in `compare`, `sweep` and `stale --read-modes`. */
  readonly perform?: PerformRunFunction;
}

const FULL_RESULT_HELP = 'print all measurements and evidence, and the stack traces of errors';

/** The commands that run their clients in this process. The others start `gong run`. */
const IN_PROCESS_COMMANDS = new Set(['run', 'bench', 'compare', 'sweep', 'stale']);

function makeProgram(
  argv: readonly string[],
  hooks: CliRunHooks,
  names: ValidNamesForHelp | undefined,
  setExit: CommandContext['setExit'],
): Command {
  const program = new Command('gong')
    .description(
      'Tests the consistency of replicated data stores under faults, and measures their performance.',
    )
    .version(packageJson.version, '-V, --version', 'print the version')
    .exitOverride()
    .configureOutput({ outputError: () => {} })
    .showSuggestionAfterError(true);
  program.commandsGroup('Run tests:');
  const run = addRunCommand(program).action(async (flags: RunFlags) => {
    if (flags.untilFailure !== undefined) {
      const { repeatUntilFailure } = await import('../experiments/run/until-failure.ts');
      return setExit(await repeatUntilFailure({ flags, argv, hooks }, flags.untilFailure));
    }
    const { performRun } = await import('../experiments/run/run.ts');
    setExit((await performRun({ flags, argv, hooks })).exit);
  });
  const context = { program, run, argv, perform: hooks.perform, setExit };
  addHuntCommand(context);
  addNightlyCommand(context);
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
    await (await import('../report/open-page.ts')).openInBrowser();
  });
  program.hook('preAction', async (_, command) => {
    const flags = command.opts<RunFlags>();
    const startsNodes =
      flags.dryRun !== true && (flags.endpoints ?? flags.kubeconfig) === undefined;
    if (flags.cluster !== 'netns' || !startsNodes || !IN_PROCESS_COMMANDS.has(command.name()))
      return;
    const { enterNamespaces } = await import('../experiments/run/namespaces.ts');
    await enterNamespaces(command === run ? flags : undefined);
  });
  program.helpCommand('help [command]', 'show the help of a command');
  return program;
}

function addRunCommand(program: Command): Command {
  return program
    .command('run')
    .description('run a workload against a cluster, inject faults, and check the history')
    .option(
      '--target <name>',
      'system under test: a name from gong target ls, one version such as postgres@18, or a ' +
        'target file such as ./my-target.ts',
      DEFAULT_RUN_FLAGS.target,
    )
    .option('--client <command>', CLIENT_HELP)
    .option('--start <command>', START_HELP)
    .option(
      '--bin <command>',
      "test a program that speaks Maelstrom's protocol; Maelstrom's flags work as aliases",
    )
    .option('--latency <ms>', 'with --bin: mean latency of the messages between nodes (default: 0)')
    .option(
      '--latency-dist <name>',
      'with --bin: constant, uniform or exponential latency (default: constant)',
    )
    .option('--log-stderr', "with --bin: print the nodes' standard error")
    .option(
      '--defect <name>',
      'plant a known bug and add the flags that expose it; flags that you pass take precedence',
    )
    .option(
      '--cluster <kind>',
      'where to start the nodes: local, netns or docker',
      DEFAULT_RUN_FLAGS.cluster,
    )
    .option(
      '--endpoints <urls>',
      'test a running cluster instead of starting one: comma-separated node URLs',
    )
    .option('--kubeconfig <file>', KUBECONFIG_HELP)
    .option('--compose <file>', 'start a private copy of the stack in this Compose file')
    .option(
      '--services <names>',
      'with --compose: the comma-separated services that are the nodes (default: all, if they have one image)',
    )
    .option(
      '--ports <client,peer>',
      "with --compose: the nodes' client port and optionally their peer port, inside the containers (default: each service's first port)",
    )
    .option(
      '--nodes <n>',
      'number of nodes (default: 5 unless the target has its own default; required to start the nodes of a target file)',
    )
    .option(
      '--workload <name>',
      'workload to run, from gong workloads (default: register, or another workload that the target supports)',
    )
    .option('--duration <time>', 'how long the workload runs', DEFAULT_RUN_FLAGS.duration)
    .option(
      '--concurrency <n>',
      'number of clients, or 2n for two per node; with --rate, the maximum number of operations in flight',
      DEFAULT_RUN_FLAGS.concurrency,
    )
    .option(
      '--rate <n/s>',
      'start operations at a fixed rate, such as 500/s (open loop); latency is measured from ' +
        'the scheduled start',
    )
    .option(
      '--operation-timeout <time>',
      'how long a client waits for a response; with --bin, as long as in Maelstrom',
      DEFAULT_RUN_FLAGS.operationTimeout,
    )
    .option(
      '--key-ops <n>',
      'number of operations on a key before a new key replaces it',
      DEFAULT_RUN_FLAGS.keyOps,
    )
    .option('--values <n>', 'write values from 0 to n-1 instead of unique values')
    .option(
      '--nemesis <kinds>',
      'comma-separated faults from gong nemeses, such as partition,kill or partition:leader-minority',
      DEFAULT_RUN_FLAGS.nemesis,
    )
    .option(
      '--nemesis-interval <time>',
      'time from one fault to the next',
      DEFAULT_RUN_FLAGS.nemesisInterval,
    )
    .option(
      '--faults-at-once <n>',
      'let up to this many faults overlap; each of n sequences has one fault per interval (default: 1)',
    )
    .option(
      '--fault-duration <range>',
      'duration of each fault, such as 2..8s (default: a share of the interval)',
    )
    .option(
      '--hook-timeout <time>',
      'timeout for each call of a fault script (--nemesis exec:FILE)',
      DEFAULT_RUN_FLAGS.hookTimeout,
    )
    .option(
      '--schedule <file>',
      'replay the faults of a run directory or a schedule file, or a replay file of gong hunt',
    )
    .option(
      '--from <version>',
      'version that the nodes start with, for --nemesis rolling:upgrade or rolling:downgrade',
    )
    .option(
      '--to <version>',
      'version that --nemesis rolling:upgrade or rolling:downgrade moves the nodes to',
    )
    .addOption(
      repeatableOption(
        '--threshold <condition>',
        "exit with 3 unless the condition holds, such as 'p99(read) < 50ms', 'unavailable < 3s', 'ok(write) > 99%', 'staleness(max) < 200ms', 'versions(max) < 2'; repeatable",
      ),
    )
    .option(
      '--spares <n>',
      'number of extra nodes that membership faults can add (default: 2 with such faults, otherwise 0)',
    )
    .option(
      '--read-mode <mode>',
      "read mode of the target, such as linearizable, lease or stale (default: the target's first mode)",
    )
    .option('--sessions', 'resend unanswered writes within client sessions, with any workload')
    .option(
      '--isolation <level>',
      'transaction isolation level: one that the target offers, or one below its guaranteed level',
    )
    .option(
      '--read-from <whom>',
      'nodes that clients send reads to: any, leader or follower',
      DEFAULT_RUN_FLAGS.readFrom,
    )
    .addOption(
      repeatableOption(
        '--set <name=value>',
        'change a target setting, or a workload setting as workload.NAME=VALUE; repeatable',
      ).argParser(appendSetOption),
    )
    .option('--base-port <port>', 'assign node ports from this one up, instead of free ports')
    .option('--seed <seed>', 'seed for the fault plan and the generated operations')
    .option(
      '--budget <time,size>',
      'time and memory limits of the checker',
      DEFAULT_RUN_FLAGS.budget,
    )
    .option('--expect <file>', 'JSON file of known violations that do not fail the run')
    .option('--allow-documented', 'do not fail for anomalies that the target documents')
    .option('--stop-on-violation', 'stop the run at the first violation (default with --defect)')
    .option('--no-stop-on-violation', 'continue after a violation, even with --defect')
    .option('--until-failure <n>', 'repeat the run until it fails, at most this many times')
    .option('--no-protocol-checks', 'do not check the roles and terms that the nodes report')
    .option(
      '--progress-timeout <time>',
      'exit with 3 if no read or no write succeeds for this long although a majority is healthy',
    )
    .option('--max-disk <size>', 'stop the run before it writes more than this, such as 2GiB')
    .option('--no-html', 'do not write report.html')
    .addOption(createOpenOption())
    .option('--dry-run', 'print the plan and exit without starting anything')
    .option('--results-dir <dir>', 'directory to write results to', DEFAULT_RUN_FLAGS.resultsDir)
    .option(
      '--suite <name>',
      'subdirectory of the results directory to store the run in',
      DEFAULT_RUN_FLAGS.suite,
    )
    .option('--json', JSON_HELP)
    .option('--verbose', FULL_RESULT_HELP);
}

function addSimCommand({ program, setExit }: CommandContext): void {
  program
    .command('sim')
    .description('search for bugs in the reference Raft node by deterministic simulation')
    .option('--seeds <a..b>', 'range of seeds to run; stops at the first failure (default: 1..100)')
    .option('--seed <seed>', 'run only this seed; the run is reproducible')
    .option('--schedule <file>', 'replay one run from a schedule.json or shrunk.json file')
    .option('--sim-time <time>', 'simulated duration of the workload and faults (default: 60s)')
    .option('--nodes <n>', 'number of nodes (default: chosen by each seed)')
    .option('--workload <name>', 'workload to run (default: chosen by each seed)')
    .option(
      '--drift-beyond-bound',
      'use lease reads with more clock drift than raft.leaseDrift allows; the search is ' +
        'expected to find a violation',
    )
    .option('--defect <name>', 'plant a known bug in every node')
    .option('--defects', 'search for every planted bug and report which check detects it')
    .option('--duration <time>', 'start no new seed after this much real time')
    .option('--threads <n>', 'number of worker threads (default: one per core)')
    .option('--trace <file>', 'write a trace of a single run to this file, with one lane per node')
    .option(
      '--trace-level <level>',
      'detail of the trace: story (main events only) or full (every step)',
      'story',
    )
    .option('--shrink', 'shrink a failing schedule to a minimal one with the same failure', true)
    .option('--no-shrink', 'do not shrink a failing schedule')
    .option(
      '--no-corpus',
      'skip the corpus of minimal schedules that exposed planted bugs, which otherwise runs first',
    )
    .option('--results-dir <dir>', 'directory to write failed runs to', 'results')
    .option('--json', JSON_HELP)
    .option('--verbose', VERBOSE_HELP)
    .action(async (flags: SimFlags) => {
      const { runSimCommand } = await import('./sim/sim.ts');
      setExit(await runSimCommand(flags));
    });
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
    .argument('<dir>', 'directory of a result, such as results/latest; with --site, of all results')
    .option('--site <dir>', 'write the pages of gong serve to this directory as static files')
    .option('--no-html', 'do not write HTML pages')
    .addOption(createOpenOption())
    .option('--json', JSON_HELP)
    .option('--verbose', FULL_RESULT_HELP)
    .action(async (directory: string, flags: ReportFlags) => {
      const { runReportCommand } = await import('./report.ts');
      setExit(await runReportCommand(directory, flags));
    });
  program
    .command('serve')
    .description('serve stored results and their pages to a local browser')
    .option('--results-dir <dir>', 'directory to read results from', 'results')
    .option('--port <n>', 'port to listen on at 127.0.0.1; 0 selects a free port', '4664')
    .addOption(createOpenOption())
    .option('--verbose', VERBOSE_HELP)
    .action(async (flags: ServeFlags) => {
      const { runServeCommand } = await import('./serve.ts');
      setExit(await runServeCommand(flags));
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
      const { runDoctorCommand } = await import('./doctor/doctor.ts');
      setExit(await runDoctorCommand(flags));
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

function appendSetOption(value: string, before: readonly string[]): readonly string[] {
  if (!/^[^=]+=/.test(value)) throw new InvalidArgumentError('expected NAME=VALUE.');
  return [...before, value];
}
