import { EXIT, type ExitCode, worstExit } from '../../lib/exit-codes.ts';
import { installShutdownHandlers } from '../../lib/processes/signals.ts';
import { plural } from '../../lib/text.ts';
import { buildReportJson, exitCodeName, readRunRecord } from '../../report/index.ts';
import { classifyRunExit } from '../outcome/run-class.ts';
import { parseIntegerFlag } from './flag-values.ts';
import type { RunFlags } from './options.ts';
import { readReplayFile } from './replay-file.ts';
import { INTERRUPT_MESSAGE, performRun, type RunRequest } from './run.ts';

const REPEATS_MAX = 100_000;

/**
 * `gong run --until-failure N`: repeats a run until it fails, at most N times.
 *
 * @returns the exit code of the failed run. Without one, 0 unless most runs were inconclusive
 * @throws UserError (`usage`)
 */
export async function repeatUntilFailure(request: RunRequest, count: string): Promise<ExitCode> {
  const { flags } = request;
  const limit = parseIntegerFlag('--until-failure', count, { min: 1, max: REPEATS_MAX });
  if (flags.dryRun === true) return (await performRun(request)).exit;
  const print = (text: string): void => void process.stderr.write(text);
  using signals = installShutdownHandlers(INTERRUPT_MESSAGE, print);
  const isJson = flags.json === true;
  const hooks = { ...request.hooks, signals, isQuiet: isJson };
  const exits: ExitCode[] = [];
  let directory: string | undefined;
  let isOver = false;
  while (!isOver && exits.length < limit && signals.exit === undefined) {
    const run = await performRun({ ...request, flags: { ...flags, json: false }, hooks });
    directory = run.directory;
    exits.push(run.exit);
    isOver = ['failed', 'aborted'].includes(classifyRunExit(run.exit));
    print(`run ${exits.length} of ${limit}: ${exitCodeName(run.exit)}\n\n`);
  }
  const passed = exits.filter((exit) => exit === EXIT.pass).length;
  const inconclusive = exits.filter((exit) => classifyRunExit(exit) === 'inconclusive').length;
  const isDecisive = isOver || 2 * inconclusive > exits.length;
  const exit = worstExit([
    ...(isDecisive ? exits.slice(isOver ? -1 : 0) : []),
    signals.exit ?? EXIT.pass,
  ]);
  const needed = findPassesToConfirm(flags);
  const repeats = { limit, runs: exits.length, passed, inconclusive };
  if (isJson && directory !== undefined) {
    const {
      files: _files,
      missing: _missing,
      ...last
    } = buildReportJson(await readRunRecord(directory), []);
    const document = { ...last, exit, meaning: exitCodeName(exit), repeats };
    process.stdout.write(`${JSON.stringify(document)}\n`);
  } else {
    const parts = [
      `${passed} of ${plural(exits.length, 'run')} passed`,
      ...(inconclusive > 0 ? [`${inconclusive} inconclusive`] : []),
      ...(isOver ? [`run ${exits.length} ended with ${exit} (${exitCodeName(exit)})`] : []),
    ];
    if (needed !== undefined && exit === EXIT.pass) {
      parts.push(
        passed >= needed
          ? 'that confirms a fix with 95 % confidence'
          : `${needed} passes would confirm a fix with 95 % confidence`,
      );
    }
    process.stdout.write(`${parts.join('; ')}\n`);
  }
  return exit;
}

/** The options on which the failure rate of a replay depends. A fix may change target and settings. */
const MEASURED_OPTIONS = [
  'nodes',
  'workload',
  'duration',
  'concurrency',
  'rate',
  'readMode',
  'sessions',
  'progressTimeout',
] as const;

/** Returns undefined unless the run replays a measured failure with its own load and checks. */
function findPassesToConfirm(flags: RunFlags): number | undefined {
  const replay = flags.schedule === undefined ? undefined : readReplayFile(flags.schedule);
  if (replay === undefined) return undefined;
  const { options, passesToConfirm } = replay;
  const isUnchanged =
    MEASURED_OPTIONS.every((name) => flags[name] === options[name]) &&
    flags.protocolChecks === (options.protocolChecks ?? true);
  return isUnchanged ? passesToConfirm : undefined;
}
