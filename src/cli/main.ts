/**
 * This module installs the handlers for uncaught errors before it loads anything else. They exit
 * with 70, because Node's default exit code 1 means "violation".
 */
import { EXIT } from '../lib/exit-codes.ts';
import { formatStack } from '../lib/failure-message.ts';
import { flushOutput, ignoreOutputErrors } from './flush.ts';
import { printAndForwardError } from '../report/text/print-failure.ts';
import { userCodeExitError, recordUncaughtUserCodeError } from '../targets/file/user-code.ts';

function exitOnUncaughtError(error: unknown): void {
  // The run handles errors from a target file and shuts down cleanly.
  if (recordUncaughtUserCodeError(error)) return;
  printAndForwardError(error);
  if (process.argv.includes('--verbose')) process.stderr.write(formatStack(error));
  process.exit(EXIT.bug);
}
ignoreOutputErrors();
process.on('uncaughtException', exitOnUncaughtError);
process.on('unhandledRejection', exitOnUncaughtError);
// A target file may also call process.exit, even with code 1.
process.on('exit', () => {
  const error = userCodeExitError();
  if (error === undefined) return;
  printAndForwardError(error);
  process.exitCode = EXIT.usage;
});

// When the entry point runs this process as a child and is killed, this process exits too. The
// cluster's watchdog then stops the nodes.
process.on('disconnect', () => process.exit(EXIT.terminated));
process.channel?.unref();

const { runProgram } = await import('./program.ts');
const code = await runProgram(process.argv.slice(2));
await flushOutput();
process.exit(code);
