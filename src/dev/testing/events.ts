import type { OutputStream } from '../../report/text/terminal.ts';
import type { TerminalOutput } from '../../report/text/live-block.ts';
import type {
  ExperimentControl,
  ExperimentResult,
  ExperimentEvent,
} from '../../experiments/control.ts';
import { executeExperiment } from '../../cli/execute.ts';

/** Returns a control that records the events of an experiment, and aborts it at the first match. */
export function recordEvents(
  abortsAt: (event: ExperimentEvent) => boolean = () => false,
): ExperimentControl & { readonly events: readonly ExperimentEvent[] } {
  const controller = new AbortController();
  const events: ExperimentEvent[] = [];
  const onEvent = (event: ExperimentEvent): void => {
    events.push(event);
    if (abortsAt(event)) controller.abort();
  };
  return { signal: controller.signal, onEvent, events };
}

/** Runs `send` as the command line runs an experiment, with `terminal` as standard error. */
export async function showEvents(
  terminal: TerminalOutput,
  send: (control: ExperimentControl) => void,
  flags: { readonly json?: boolean } = {},
): Promise<void> {
  const experiment = async (control: ExperimentControl): Promise<ExperimentResult> => {
    send(control);
    return { exit: 0 };
  };
  await executeExperiment(flags, experiment, terminal as OutputStream);
}
