import { assertNever } from '../lib/assert.ts';
import type { ExitCode } from '../lib/exit-codes.ts';
import { canRedrawInPlace, RedrawableTerminalLines } from '../report/text/live-block.ts';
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
  const block = new RedrawableTerminalLines(stderr);
  const controller = new AbortController();
  let handlers: Disposable | undefined;
  const onEvent = (event: ExperimentEvent): unknown => {
    switch (event.type) {
      case 'start':
        // Until now, a signal ends the process at once, even if a target file never returns.
        return (handlers ??= abortOnSignals(controller, () => block.printAbove(event.abortNote)));
      case 'note':
        return block.printAbove(render(event.text, stderr));
      case 'progress':
        return isLive ? block.draw(event.lines) : stderr.write(render(event.logText, stderr));
      case 'text': {
        block.erase();
        if (isJson) return undefined;
        const text = render(event.text, stdout);
        return sendToCaller({ type: 'text', text }) || stdout.write(text);
      }
      case 'result':
        return isJson || hasCaller() ? printJson(event.json) : undefined;
      case 'annotations':
        // GitHub's runner reads both streams, so annotations can avoid corrupting JSON output.
        return (isJson ? stderr : stdout).write(event.text);
      case 'page':
        sendToCaller(event);
        return rememberPage(event.file);
      case 'error':
        block.erase();
        return printError(event.error, flags.verbose === true, event.log);
      default:
        return assertNever(event);
    }
  };
  try {
    return (await experiment({ signal: controller.signal, onEvent, isLive })).exit;
  } finally {
    block.erase();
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
