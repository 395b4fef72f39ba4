import type { ExitCode } from '../lib/exit-codes.ts';
import type { WaitDetail } from '../report/text/progress-display.ts';
import { formatForTerminal, type OutputStream } from '../report/text/terminal.ts';

/** Text for people. A function adapts it to the width and colours of its destination. */
export type EventText = string | ((stream: OutputStream) => string);

export type ExperimentEvent =
  /** From now on there is something to clean up or save. `abortNote` says what an abort does. */
  | { readonly type: 'start'; readonly abortNote: string }
  /** A plan, a warning or another message that is not part of the result. */
  | { readonly type: 'note'; readonly text: EventText }
  /** Replaces the previous progress. A caller that cannot redraw lines shows `logText`, if any. */
  | { readonly type: 'progress'; readonly lines: readonly string[]; readonly logText: string }
  /** A part of the result as text. */
  | { readonly type: 'text'; readonly text: EventText }
  /** The result as data, as soon as it is known: saving reports can be slow and can fail. */
  | { readonly type: 'result'; readonly json: object }
  /** Workflow commands for GitHub Actions. */
  | { readonly type: 'annotations'; readonly text: string }
  | { readonly type: 'page'; readonly file: string }
  /** An error that does not end the experiment. `log` is the file with its stack trace. */
  | { readonly type: 'error'; readonly error: unknown; readonly log?: string };

/** Connects an experiment to its caller. An experiment neither prints nor handles signals. */
export interface ExperimentControl {
  /** An abort makes the experiment heal its faults, stop, and return a partial result. */
  readonly signal: AbortSignal;
  readonly onEvent: (event: ExperimentEvent) => void;
  /** True if the caller redraws progress in place, and therefore wants it more often. */
  readonly isLive?: boolean;
  /** Tells the user what the experiment is waiting for, until the result is disposed. */
  readonly showWait?: ((what: string, detail?: WaitDetail) => Disposable) | undefined;
  /** True inside another experiment, which alone reports to CI. */
  readonly isNested?: boolean;
}

export interface ExperimentResult<Json = object> {
  readonly exit: ExitCode;
  /** The object that `--json` prints. A dry run may have none. */
  readonly json?: Json;
}

/** Marks text to be wrapped and coloured if it is shown on a terminal. */
export function wrapped(text: string): EventText {
  return (stream) => formatForTerminal(text, stream);
}

export function sendStart({ onEvent }: ExperimentControl, consequence: string): void {
  onEvent({ type: 'start', abortNote: `\ninterrupted: ${consequence}\n` });
}

export function sendNote({ onEvent }: ExperimentControl, text: EventText): void {
  onEvent({ type: 'note', text });
}

export function sendProgress(
  control: ExperimentControl,
  lines: readonly string[],
  logText = '',
): void {
  control.onEvent({ type: 'progress', lines, logText });
}

/** Shows `what` while the work lasts. */
export async function waitFor<T>(
  control: ExperimentControl,
  what: string,
  work: Promise<T>,
): Promise<T> {
  using _wait = control.showWait?.(what);
  return await work;
}

export function sendText({ onEvent }: ExperimentControl, text: EventText): void {
  onEvent({ type: 'text', text });
}

export function sendResult(control: ExperimentControl, json: object, text?: EventText): void {
  if (text !== undefined) sendText(control, text);
  control.onEvent({ type: 'result', json });
}

/** Returns the control for a run of a larger experiment, which has a result of its own. */
export function nestControl(control: ExperimentControl): ExperimentControl {
  const onEvent = (event: ExperimentEvent): void => {
    if (event.type !== 'result') control.onEvent(event);
  };
  return { ...control, onEvent, isNested: true };
}

export interface MergeFlags {
  readonly resultsDir: string;
  readonly force?: boolean;
  readonly json?: boolean;
  readonly verbose?: boolean;
}
