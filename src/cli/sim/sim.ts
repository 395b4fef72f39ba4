import type { WriteStream } from 'node:tty';
import { simulate } from '../../experiments/sim/simulate.ts';
import { type ExitCode, worstExit } from '../../lib/exit-codes.ts';
import { installShutdownHandlers } from '../../lib/processes/signals.ts';
import { readSimFlags, type SimFlags, simTimeWarning } from './flags.ts';
import type { SearchProgress } from '../../sim/search/index.ts';
import { formatDuration, MILLISECOND, SECOND } from '../../lib/duration.ts';
import type { SeedSearchProgress, SimOutputPrinter } from '../../experiments/sim/plan.ts';
import { formatErrorForTerminal } from '../../lib/failure-message.ts';
import { sendErrorToParent } from '../../report/text/print-failure.ts';
import {
  progressBar,
  canRedrawInPlace,
  RedrawableTerminalLines,
  type TerminalOutput,
} from '../../report/text/live-block.ts';

const PROGRESS_BAR_COLUMNS = 24;
const PROGRESS_INTERVAL_NS = { terminal: 200 * MILLISECOND, log: 10 * SECOND };

/** Runs `gong sim`. See `simulate` for the exit codes. @throws UserError (`usage`) */
export async function runSimCommand(flags: SimFlags): Promise<ExitCode> {
  const plan = readSimFlags(flags);
  const output = makeSimProgressPrinter(process.stderr, flags);
  using signals = installShutdownHandlers(
    'stopping the search and reporting the finished runs',
    output.printNotice,
  );
  const warning = simTimeWarning(plan);
  if (warning !== undefined) output.printNotice(`note  ${warning}\n`);
  try {
    const code = await simulate({ plan, output, signal: signals.signal });
    return signals.exit === undefined ? code : worstExit([code, signals.exit]);
  } finally {
    output.close();
  }
}

/** Creates a view that redraws progress on a terminal, and otherwise prints periodic lines. */
export function makeSimProgressPrinter(
  stream: TerminalOutput & Pick<WriteStream, 'isTTY'>,
  flags: { readonly json?: boolean } = {},
): SimOutputPrinter & { close(): void } {
  const block = canRedrawInPlace(stream, flags) ? new RedrawableTerminalLines(stream) : undefined;
  let shownNs = -Infinity;
  const isDue = (): boolean => {
    const nowNs = performance.now() * MILLISECOND;
    if (nowNs - shownNs < PROGRESS_INTERVAL_NS[block === undefined ? 'log' : 'terminal'])
      return false;
    const isFirst = shownNs === -Infinity;
    shownNs = nowNs;
    // Skip the first plain line, so that a short run prints no progress.
    return block !== undefined || !isFirst;
  };
  const show = (line: string, share?: number): void => {
    if (!isDue()) return;
    const bar = share === undefined ? '' : `${progressBar(share, PROGRESS_BAR_COLUMNS)}  `;
    if (block === undefined) stream.write(`  ${line}\n`);
    else block.draw([`  ${bar}${line}`]);
  };
  const printNotice = (text: string): void =>
    block === undefined ? void stream.write(text) : block.eraseAndPrint(text);
  return {
    printText(text) {
      block?.erase();
      if (flags.json !== true) process.stdout.write(text);
    },
    printJson(value) {
      if (flags.json === true) process.stdout.write(`${JSON.stringify(value)}\n`);
    },
    printNotice,
    printError(error) {
      printNotice(formatErrorForTerminal(error));
      sendErrorToParent(error);
    },
    showProgress: (progress, extent) => show(formatSearchProgress(progress, extent), extent.share),
    showStatus: show,
    close: () => block?.erase(),
  };
}

function formatSearchProgress(
  { done, simulatedNs, wallNs }: SearchProgress,
  { seeds: all, defect }: SeedSearchProgress,
): string {
  const seeds = all === undefined ? `${done} seeds` : `${done} of ${all} seeds`;
  const simulated = `${Math.round(simulatedNs / SECOND)} s simulated`;
  const prefix = defect === undefined ? '' : `${defect}  `;
  return `${prefix}${seeds} in ${formatDuration(wallNs)}, ${simulated}`;
}
