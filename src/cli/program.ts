import { Argument, Command, CommanderError, InvalidArgumentError, Option } from 'commander';
import packageJson from '../../package.json' with { type: 'json' };
import { addCompare } from './compare/commands.ts';
import { addBench } from './bench/commands.ts';
import { type Shell, SHELLS } from './completion/shells.ts';
import { withDefectWords } from '../experiments/run/defect-words.ts';
import type { DoctorFlags } from './doctor/doctor.ts';
import { EXIT, type ExitCode } from '../lib/exit-codes.ts';
import { exitCodeOf, stackOf, usageError } from '../lib/failure-message.ts';
import { addHistoryCommands, type HistoryNames, historyNames } from './check/commands.ts';
import type { ImageBuildFlags } from './image.ts';
import { addInit } from './init/commands.ts';
import type { ListFlags } from './ls.ts';
import { addNightly } from './nightly/commands.ts';
import { printFailure } from '../report/text/print-failure.ts';
import type { ReportFlags } from './report.ts';
import type { NemesesFlags } from './nemeses.ts';
import type { PerformRun, RunHooks, runVerb } from '../experiments/run/run.ts';
import { USUAL_FLAGS } from '../experiments/run/defaults.ts';
import type { RunFlags } from '../experiments/run/options.ts';
import type { ServeFlags } from './serve.ts';
import type { SimFlags } from './sim/flags.ts';
import { addStale } from './stale/commands.ts';
import { addSweep } from './sweep/commands.ts';
import type { WorkloadsFlags } from './workloads.ts';

/**
 * Runs one command line. The verbs are loaded when they are called: `gong --help` reads none of them.
 *
 * @param argv - without `node` and the script
 * @param hooks - for acceptance runs
 * @returns the exit code
 */
export async function runProgram(
  argv: readonly string[],
  hooks: ProgramHooks = {},
): Promise<ExitCode> {
  let code: ExitCode = EXIT.pass;
  const names = await historyNames(argv);
  try {
    const words = await withDefectWords(argv);
    const program = makeProgram({ argv: words, hooks, names, setExit: (exit) => (code = exit) });
    await program.parseAsync([...words], { from: 'user' });
    return code;
  } catch (error) {
    if (error instanceof CommanderError) return onParserExit(error);
    printFailure(error);
    if (argv.includes('--verbose')) process.stderr.write(stackOf(error));
    return exitCodeOf(error);
  }
}

/** Help and version end with 0; everything else that the parser refuses is usage. */
function onParserExit(error: CommanderError): ExitCode {
  if (error.exitCode === 0) return EXIT.pass;
  // Without a verb the parser prints its help and calls that an error.
  if (error.code === 'commander.help') return EXIT.usage;
  const message = error.message.replace(/^error: /, '');
  printFailure(
    usageError({
      code: 'GONG-E061',
      what: message,
      why: 'the command line has no such word, or the word has no such value',
      fix: 'gong --help lists the commands, gong COMMAND --help its options',
    }),
  );
  return EXIT.usage;
}

interface ProgramHooks extends RunHooks {
  /** Replaces each run of `compare`, `sweep` and `stale --read-modes`. */
  readonly perform?: PerformRun;
}

interface ProgramParts {
  readonly argv: readonly string[];
  readonly hooks: ProgramHooks;
  readonly names: HistoryNames | undefined;
  readonly setExit: (code: ExitCode) => void;
}

function makeProgram({ argv, hooks, names, setExit }: ProgramParts): Command {
  const program = new Command('gong')
    .description('Finds out whether a replicated store keeps its promises, and what they cost.')
    .version(packageJson.version, '-V, --version', 'print the version')
    .exitOverride()
    .configureOutput({ outputError: () => {} })
    .showSuggestionAfterError(true);
  addRun(program, (flags, runVerb) => runVerb(flags, argv, hooks).then(setExit));
  addHistoryCommands(program, names, setExit);
  addStale(program, argv, names, setExit, hooks.perform);
  addNightly(program, setExit);
  addInit(program, setExit);
  addCompare(program, argv, setExit, hooks.perform);
  addSweep(program, argv, setExit, hooks.perform);
  addBench(program, argv, setExit);
  addSim(program, setExit);
  addList(program, setExit);
  addReport(program, setExit);
  addServe(program, setExit);
  addNemeses(program, setExit);
  addWorkloads(program, setExit);
  addDoctor(program, setExit);
  addImage(program, setExit);
  addTarget(program, setExit);
  addCompletion(program, setExit);
  return program;
}

function addRun(
  program: Command,
  begin: (flags: RunFlags, verb: typeof runVerb) => Promise<void>,
): void {
  program
    .command('run')
    .description('run clients against a cluster, break it, and judge what they saw')
    .addOption(
      new Option('--target <name>', 'the system under test, or a file: ./my-target.ts').default(
        USUAL_FLAGS.target,
      ),
    )
    .option(
      '--defect <name>',
      'plant a bug in every node, and run what shows it: every flag of your own counts',
    )
    .addOption(
      new Option('--cluster <kind>', 'where its nodes run: local, docker').default(
        USUAL_FLAGS.cluster,
      ),
    )
    .option('--endpoints <urls>', 'the nodes of a cluster that runs already, by comma')
    .option(
      '--nodes <n>',
      'number of nodes (default: 5, or what the target prefers; required for a target file)',
    )
    .option('--workload <name>', 'what clients do (default: register, or what the target can do)')
    .option('--duration <time>', 'how long clients run', USUAL_FLAGS.duration)
    .option(
      '--concurrency <n>',
      'logical clients, or with --rate the most operations in flight',
      USUAL_FLAGS.concurrency,
    )
    .option('--rate <n/s>', 'open loop at this rate; latency counts from the intended start')
    .option(
      '--operation-timeout <time>',
      'how long a client waits for one answer',
      USUAL_FLAGS.operationTimeout,
    )
    .option(
      '--key-ops <n>',
      'operations per key before a new key takes its place',
      USUAL_FLAGS.keyOps,
    )
    .option('--values <n>', 'draw written values from 0..n-1 instead of unique ones')
    .option(
      '--nemesis <kinds>',
      'faults, such as partition,kill or partition:leader-minority',
      USUAL_FLAGS.nemesis,
    )
    .option('--nemesis-interval <time>', 'from one fault to the next', USUAL_FLAGS.nemesisInterval)
    .option(
      '--hook-timeout <time>',
      'for each call of a script of --nemesis exec:FILE',
      USUAL_FLAGS.hookTimeout,
    )
    .option('--schedule <file>', 'repeat the faults of a run directory, or those that a file names')
    .option('--from <version>', 'the version that nodes start with, for --nemesis rolling:upgrade')
    .option('--to <version>', 'the version that rolling:upgrade or rolling:downgrade gives them')
    .addOption(
      new Option(
        '--threshold <condition>',
        "'p99(read) < 50ms', 'unavailable < 3s', 'ok(write) > 99%', 'staleness(max) < 200ms', 'versions(max) < 2'; repeatable",
      )
        .argParser(append)
        .default([], 'none'),
    )
    .option('--spares <n>', 'nodes beside the members, to be added (2 where members are to change)')
    .option('--read-mode <mode>', 'how reads are asked for: linearizable, lease, stale')
    .option(
      '--isolation <level>',
      'of transactions: one that the target offers, or less than it promises',
    )
    .option(
      '--read-from <whom>',
      'who is asked for reads: any, leader, follower',
      USUAL_FLAGS.readFrom,
    )
    .addOption(
      new Option('--set <name=value>', 'a tunable of the target, or workload.NAME; repeatable')
        .argParser(collect)
        .default([], 'none'),
    )
    .option('--base-port <port>', 'use the ports from here on instead of free ones')
    .option('--seed <seed>', 'repeats the plan of faults and the operations drawn')
    .option('--budget <time,size>', 'what the checker may use', USUAL_FLAGS.budget)
    .option('--expect <file>', 'known failures: violations that do not fail the run')
    .option('--stop-on-violation', 'end the run at the first violation (with --defect the default)')
    .option('--no-stop-on-violation', 'do not')
    .option('--max-disk <size>', 'end the run before it has written more, such as 2GiB')
    .option('--no-html', 'write no report.html')
    .option('--dry-run', 'print the plan and start nothing')
    .option('--results-dir <dir>', 'where run directories go', USUAL_FLAGS.resultsDir)
    .option('--suite <name>', 'the folder in there that it belongs to', USUAL_FLAGS.suite)
    .option('--json', 'the result as JSON on standard output')
    .option('--verbose', 'more of what happens, on standard error')
    .action(async (flags: RunFlags) => {
      const verb = await import('../experiments/run/run.ts');
      await begin(flags, verb.runVerb);
    });
}

function addSim(program: Command, setExit: (code: ExitCode) => void): void {
  program
    .command('sim')
    .description('search the reference node for bugs in simulated time: seeds, faults, invariants')
    .option('--seeds <a..b>', 'seeds to run, until one fails (default: 1..100)')
    .option('--seed <seed>', 'one run, the same every time')
    .option('--schedule <file>', 'one run from a schedule.json or shrunk.json')
    .option('--sim-time <time>', 'how long clients and faults go on, simulated (default: 60s)')
    .option('--nodes <n>', 'number of nodes (default: each seed draws its own)')
    .option('--workload <name>', 'what clients do (default: each seed draws its own)')
    .option(
      '--drift-beyond-bound',
      'leases everywhere, on clocks that are more wrong than raft.leaseDrift allows: they must be caught',
    )
    .option('--defect <name>', 'plant a bug in every node')
    .option('--defects', 'hunt every planted bug, and say what finds it')
    .option('--duration <time>', 'begin no other seed after so much time')
    .option('--threads <n>', 'worker threads (default: one per core)')
    .option('--trace <file>', 'write what happens in one run, a lane for each node')
    .option('--trace-level <level>', 'story: what matters; full: every step', 'story')
    .option('--shrink', 'look for the smallest schedule that fails in the same way', true)
    .option('--no-shrink', 'do not')
    .option('--no-corpus', 'do not begin with the smallest runs that showed planted bugs')
    .option('--results-dir <dir>', 'where directories of failed runs go', 'results')
    .option('--json', 'the result as JSON on standard output')
    .option('--verbose', 'more of what happens, on standard error')
    .action(async (flags: SimFlags) => {
      const { simVerb } = await import('./sim/sim.ts');
      setExit(await simVerb(flags));
    });
}

function addList(program: Command, setExit: (code: ExitCode) => void): void {
  program
    .command('ls')
    .description('list runs, the newest first')
    .option('--results-dir <dir>', 'where run directories are', 'results')
    .option('--limit <n>', 'how many at most', '20')
    .option('--json', 'the list as JSON on standard output')
    .option('--verbose', 'more of what happens, on standard error')
    .action(async (flags: ListFlags) => {
      const { listVerb } = await import('./ls.ts');
      setExit(await listVerb(flags));
    });
}

function addServe(program: Command, setExit: (code: ExitCode) => void): void {
  program
    .command('serve')
    .description('show runs and their reports in a browser of this machine')
    .option('--results-dir <dir>', 'where run directories are', 'results')
    .option('--port <n>', 'where to listen, on 127.0.0.1; 0 for any that is free', '4664')
    .option('--verbose', 'more of what happens, on standard error')
    .action(async (flags: ServeFlags) => {
      const { serveVerb } = await import('./serve.ts');
      setExit(await serveVerb(flags));
    });
}

function addReport(program: Command, setExit: (code: ExitCode) => void): void {
  program
    .command('report')
    .description('make everything again that is derived from a run directory, ops.csv included')
    .argument('<dir>', 'a run directory, such as results/latest')
    .option('--no-html', 'write no report.html')
    .option('--json', 'the result as JSON on standard output')
    .option('--verbose', 'more of what happens, on standard error')
    .action(async (directory: string, flags: ReportFlags) => {
      const { reportVerb } = await import('./report.ts');
      setExit(await reportVerb(directory, flags));
    });
}

function addNemeses(program: Command, setExit: (code: ExitCode) => void): void {
  program
    .command('nemeses')
    .description(
      'list what may be broken and where; of one kind its shapes, and what a run must see',
    )
    .argument('[kind]', 'such as partition')
    .option('--json', 'all of it as JSON')
    .action(async (kind: string | undefined, flags: NemesesFlags) => {
      const { nemesesVerb } = await import('./nemeses.ts');
      setExit(nemesesVerb(kind, flags));
    });
}

function addWorkloads(program: Command, setExit: (code: ExitCode) => void): void {
  program
    .command('workloads')
    .description('list what clients may do; of one workload what it finds, and its settings')
    .argument('[name]', 'such as queue')
    .option('--json', 'all of it as JSON')
    .action(async (name: string | undefined, flags: WorkloadsFlags) => {
      const { workloadsVerb } = await import('./workloads.ts');
      setExit(workloadsVerb(name, flags));
    });
}

function addDoctor(program: Command, setExit: (code: ExitCode) => void): void {
  program
    .command('doctor')
    .description('look what works on this machine, and how to get what does not')
    .option('--results-dir <dir>', 'where run directories are to go', 'results')
    .option('--json', 'the same as JSON')
    .action(async (flags: DoctorFlags) => {
      const { doctorVerb } = await import('./doctor/doctor.ts');
      setExit(await doctorVerb(flags));
    });
}

function addImage(program: Command, setExit: (code: ExitCode) => void): void {
  const image = program
    .command('image')
    .description(
      'the images of --cluster docker: a run makes those it needs, this does it beforehand',
    );
  image
    .command('build')
    .description('make images unless they are there; without a registry of what this machine has')
    .argument(
      '[names...]',
      'raft, tools, etcd:3.4, etcd:3.5 (also: etcd), consul, redis, postgres, reaper; all by default',
    )
    .addOption(
      new Option('--from <source>', 'make them again, of these and nothing else').choices([
        'official',
        'packages',
      ]),
    )
    .option('--fresh', 'make them again, of what is published today')
    .option('--json', 'the images as JSON on standard output')
    .action(async (names: string[], flags: ImageBuildFlags) => {
      const { imageBuildVerb } = await import('./image.ts');
      setExit(await imageBuildVerb(names, flags));
    });
  image
    .command('ls')
    .description('list the images, and which of them the engine has')
    .option('--json', 'the same as JSON')
    .action(async (flags: { readonly json?: boolean }) => {
      const { imageListVerb } = await import('./image.ts');
      setExit(await imageListVerb(flags));
    });
}

function addTarget(program: Command, setExit: (code: ExitCode) => void): void {
  const target = program
    .command('target')
    .description('the systems that Gong can test, and the programs that they need');
  target
    .command('ls', { isDefault: true })
    .description('list the systems, and where their programs are')
    .option('--json', 'the same as JSON')
    .action(async (flags: { readonly json?: boolean }) => {
      const { targetListVerb } = await import('./target.ts');
      setExit(targetListVerb(flags));
    });
  target
    .command('fetch')
    .description("unpack Debian's packages of a system into your cache: no root, nothing installed")
    .argument('<names...>', 'such as consul, or etcd@3.4 for one version')
    .option('--dry-run', 'say what would be fetched, and fetch nothing')
    .action(async (names: string[], flags: { readonly dryRun?: boolean }) => {
      const { targetFetchVerb } = await import('./target.ts');
      setExit(await targetFetchVerb(names, flags));
    });
}

function addCompletion(program: Command, setExit: (code: ExitCode) => void): void {
  program
    .command('completion')
    .description('print a script that completes command lines; its head says how to install it')
    .addArgument(new Argument('<shell>', 'whose it is').choices(SHELLS))
    .action(async (shell: Shell) => {
      const { completionVerb } = await import('./completion/completion.ts');
      setExit(completionVerb(shell, program));
    });
}

/** Read with everything else, when the workload is known. */
function append(value: string, before: readonly string[]): readonly string[] {
  return [...before, value];
}

function collect(value: string, before: readonly string[]): readonly string[] {
  if (!/^[^=]+=/.test(value)) throw new InvalidArgumentError('it takes NAME=VALUE.');
  return [...before, value];
}
