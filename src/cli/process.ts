import { EXIT, type ExitCode } from '../lib/exit-codes.ts';
import { flushOutput, ignoreOutputErrors, printFatalError } from './output.ts';
import { userCodeExitError, recordUncaughtUserCodeError } from '../targets/file/user-code.ts';

function exitOnUncaughtError(error: unknown): void {
  // The run handles errors from a target file and shuts down cleanly.
  if (recordUncaughtUserCodeError(error)) return;
  process.exit(printFatalError(error, process.argv.includes('--verbose'), EXIT.bug));
}

/**
 * Runs the command line of this process, and exits. The handlers for uncaught errors are installed
 * before `run` loads anything. They exit with 70, because Node's default of 1 means "violation".
 */
export async function runAsProcess(
  run: (argv: readonly string[]) => Promise<ExitCode>,
): Promise<never> {
  ignoreOutputErrors();
  process.on('uncaughtException', exitOnUncaughtError);
  process.on('unhandledRejection', exitOnUncaughtError);
  // A target file may also call process.exit, even with code 1.
  process.on('exit', () => {
    const error = userCodeExitError();
    if (error !== undefined) process.exitCode = printFatalError(error);
  });

  // When the entry point runs this process as a child and is killed, this process exits too. The
  // cluster's watchdog then stops the nodes.
  process.on('disconnect', () => process.exit(EXIT.terminated));
  process.channel?.unref();

  const code = await run(process.argv.slice(2));
  await flushOutput();
  process.exit(code);
}
