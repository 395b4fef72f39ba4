import { assertNever } from '../lib/assert.ts';
import type { ExitCode } from '../lib/exit-codes.ts';
import { shareAllowances } from '../lib/processes/shared-allowance.ts';
import { canRedrawInPlace } from '../report/text/live-block.ts';
import { ProgressDisplay } from '../report/text/progress-display.ts';
import type { OutputStream } from '../report/text/terminal.ts';
import { rememberPage } from './open-page.ts';
import { abortOnSignals } from './signals.ts';
import type {
  ExperimentControl,
  ExperimentResult,
  ExperimentEvent,
  EventText,
} from '../experiments/control.ts';
import {
  hasCaller,
  printJson,
  printError,
  sendToCaller,
  defuseWorkflowCommands,
} from './output.ts';

const render = (text: EventText, stream: OutputStream): string =>
  defuseWorkflowCommands(typeof text === 'string' ? text : text(stream));

/** Runs an experiment as a command: prints its events, aborts it on a signal, and returns its exit code. */
export async function executeExperiment(
  flags: { readonly json?: boolean | undefined; readonly verbose?: boolean | undefined },
  experiment: (control: ExperimentControl) => Promise<ExperimentResult>,
  stderr: OutputStream = process.stderr,
): Promise<ExitCode> {
  const { stdout } = process;
  const isJson = flags.json === true;
  const isLive = canRedrawInPlace(stderr, flags);
  using display = new ProgressDisplay(stderr, isLive);
  using _allowances = shareAllowances();
  const controller = new AbortController();
  let handlers: Disposable | undefined;
  const onEvent = (event: ExperimentEvent): unknown => {
    switch (event.type) {
      case 'start':
        display.showWaitsAtOnce();
        // Until now, a signal ends the process at once, even if a target file never returns.
        return (handlers ??= abortOnSignals(controller, () => display.print(event.abortNote)));
      case 'note':
        return display.print(render(event.text, stderr));
      case 'progress':
        return display.showProgress(event.lines, render(event.logText, stderr));
      case 'text': {
        display.erase(!stdout.isTTY);
        if (isJson) return undefined;
        const text = render(event.text, stdout);
        return sendToCaller({ type: 'text', text }) || stdout.write(text);
      }
      case 'result':
        return isJson || hasCaller() ? printJson(event.json) : undefined;
      case 'annotations':
        display.erase(!stdout.isTTY);
        // GitHub's runner reads both streams, so annotations can avoid corrupting JSON output.
        return (isJson ? stderr : stdout).write(event.text);
      case 'page':
        sendToCaller(event);
        return rememberPage(event.file);
      case 'error':
        display.erase();
        return printError(event.error, flags.verbose === true, event.log);
      default:
        return assertNever(event);
    }
  };
  try {
    const showWait = display.showWait.bind(display);
    return (await experiment({ signal: controller.signal, onEvent, isLive, showWait })).exit;
  } finally {
    handlers?.[Symbol.dispose]();
  }
}

/** Like `executeExperiment`, for a command that reports to CI: it reports a fatal error there too. */
export function executeReportedExperiment(
  flags: Parameters<typeof executeExperiment>[0],
  experiment: (control: ExperimentControl) => Promise<ExperimentResult>,
): Promise<ExitCode> {
  return executeExperiment(flags, async (control) => {
    try {
      return await experiment(control);
    } catch (error) {
      const { reportFatalError } = await import('../experiments/outcome/ci.ts');
      await reportFatalError(control, error);
      throw error;
    }
  });
}
