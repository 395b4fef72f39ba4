// Performs a command for a function of the library. See `lib/call-protocol.ts`.
import { Command, type Option } from 'commander';
import type { CallRequest } from '../lib/call-protocol.ts';
import { EXIT, type ExitCode } from '../lib/exit-codes.ts';
import { usageError } from '../lib/failure-message.ts';
import { printFatalError, sendMessagesToCaller } from './output.ts';
import { addCommands, runProgram } from './program.ts';

/** After the end of its caller, a command has this long to heal its faults and save its results. */
const ORPHAN_TIMEOUT_MS = 60_000;

export async function performCall(name: string, requestText: string): Promise<ExitCode> {
  sendMessagesToCaller();
  // Unlike an IPC channel, standard input survives the change to the pinned runtime.
  process.stdin.resume().once('close', () => {
    setTimeout(() => process.exit(EXIT.terminated), ORPHAN_TIMEOUT_MS);
    process.kill(process.pid, 'SIGTERM');
  });
  try {
    return await runProgram(toCommandLine(name, JSON.parse(requestText) as CallRequest));
  } catch (error) {
    return printFatalError(error);
  }
}

/** Returns the flags of a command that its function accepts. */
export function listCallFlags(name: string): readonly Option[] {
  const program = new Command();
  addCommands(program, [], {}, undefined, () => {});
  const flags = program.commands.find((one) => one.name() === name)?.options ?? [];
  return flags.filter(({ long }) => long !== '--json');
}

/** @throws UserError (`usage`, GONG-E785) */
export function toCommandLine(name: string, { options, operands }: CallRequest): readonly string[] {
  const all = listCallFlags(name);
  const args = Object.entries(options).flatMap(([option, value]) => {
    const refuse = (what: string, why: string): Error =>
      usageError({
        code: 'GONG-E785',
        what: `${name}(): ${what} ${option}`,
        why,
        fix: `run gong ${name} --help; the options are its flags in camel case`,
      });
    const flags = all.filter((one) => one.attributeName() === option);
    const [flag] = flags;
    if (flag === undefined) {
      const known = new Set([...all.map((one) => one.attributeName()), 'signal', 'onEvent']);
      throw refuse('unknown option', `the options are ${[...known].toSorted().join(', ')}`);
    }
    if (flag.required === (typeof value === 'boolean'))
      throw refuse(
        'invalid value for',
        `it must be ${flag.required ? 'a string' : 'true or false'}`,
      );
    if (!flag.required) return flags.find(({ negate }) => negate !== value)?.long ?? [];
    const values = [value].flat();
    const isRepeatable = flag.parseArg !== undefined && flag.argChoices === undefined;
    if (values.length !== 1 && !isRepeatable && `${name} ${option}` !== 'compare endpoints')
      throw refuse('invalid value for', 'it must be one string; separate several names by commas');
    return values.flatMap((one) => [flag.long ?? '', String(one)]);
  });
  // `gong check` prints either its JSON or its text.
  const rest = [...(name === 'check' ? ['--json'] : []), ...(operands.length > 0 ? ['--'] : [])];
  return [name, ...args, ...rest, ...operands];
}
