import { type CallMessage, MESSAGE_PREFIX } from '../lib/call-protocol.ts';
import type { ExitCode } from '../lib/exit-codes.ts';
import {
  exitCodeOf,
  explainError,
  formatErrorForTerminal,
  formatStack,
} from '../lib/failure-message.ts';
import { canRedrawInPlace } from '../report/text/live-block.ts';
import { ProgressDisplay } from '../report/text/progress-display.ts';
import { wrapErrorText } from '../report/text/terminal.ts';
import { SEND_ERRORS_ENV_VAR, toRunError } from '../report/text/print-failure.ts';

/** True while a command with `--json` has printed no JSON. */
let isJsonDue = false;

export function expectJson(isExpected: boolean): void {
  isJsonDue = isExpected && process.env[SEND_ERRORS_ENV_VAR] !== '1';
}

let isCalled = false;

/** From now on, a function of the library receives the results and errors of this process. */
export function sendMessagesToCaller(): void {
  isCalled = true;
}

export function hasCaller(): boolean {
  return isCalled;
}

/** Returns false if this process has no caller. */
export function sendToCaller(message: CallMessage): boolean {
  // A user's file may have left a line unfinished.
  if (isCalled) process.stdout.write(`\n${MESSAGE_PREFIX}${JSON.stringify(message)}\n`);
  return isCalled;
}

export function printJson(document: object): void {
  if (!sendToCaller({ type: 'result', json: document }))
    process.stdout.write(`${JSON.stringify(document)}\n`);
  isJsonDue = false;
}

/** Returns a display that redraws nothing, for work during which other code prints. */
export function openLog(): ProgressDisplay {
  return new ProgressDisplay(process.stderr, false);
}

/** Like `waitFor`, for a command that is no experiment. The work must print nothing. */
export async function waitOnStderr<T>(
  what: string,
  flags: { readonly json?: boolean | undefined },
  work: Promise<T>,
): Promise<T> {
  using display = new ProgressDisplay(process.stderr, canRedrawInPlace(process.stderr, flags));
  display.showWait(what);
  return await work;
}

/** Prints an error, and sends it to a parent that asked for it. `log` names the stack trace file. */
export function printError(error: unknown, isVerbose: boolean, log?: string): void {
  const [message, stack] = [
    formatErrorForTerminal(error, log),
    isVerbose ? formatStack(error) : '',
  ];
  const text = message + stack;
  process.stderr.write(defuseWorkflowCommands(wrapErrorText(message, process.stderr) + stack));
  sendToCaller({ type: 'error', exit: exitCodeOf(error), code: explainError(error).code, text });
  if (process.env[SEND_ERRORS_ENV_VAR] !== '1') return;
  // The callback discards the error of a closed channel.
  process.send?.(toRunError(error), undefined, undefined, () => {});
}

/** Prints the error that ends a command, also as JSON if that is due. Returns the exit code. */
export function printFatalError(
  error: unknown,
  isVerbose = false,
  exit: ExitCode = exitCodeOf(error),
): ExitCode {
  printError(error, isVerbose);
  if (isJsonDue) printJson({ schema: 1, exit, error: explainError(error) });
  return exit;
}

/** Resolves when stdout and stderr are flushed. Writes to a pipe are asynchronous. */
export async function flushOutput(): Promise<void> {
  const streams = [process.stdout, process.stderr];
  await Promise.all(streams.map((stream) => new Promise((resolve) => stream.write('', resolve))));
}

/**
 * Ignores write errors on stdout and stderr. A closed pipe (`gong check … | head`), a full disk or
 * a lost terminal must not end a run or replace its exit code.
 */
export function ignoreOutputErrors(): void {
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => {});
}

/**
 * Keeps text of a store from acting as a command of GitHub's runner, which obeys `::name::` after any
 * indentation, and `##[name]` anywhere in a line.
 */
export function defuseWorkflowCommands(text: string): string {
  return text.replaceAll(/^([^\S\n\r]*):(?=:[a-z])/gim, '$1: ').replaceAll('##[', '## [');
}
