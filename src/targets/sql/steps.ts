import { type ChildProcess, spawn, type SpawnOptions } from 'node:child_process';
import { once } from 'node:events';
import { constants } from 'node:os';

export interface ProgramRunnerOptions extends Pick<SpawnOptions, 'cwd' | 'env' | 'uid' | 'gid'> {
  /** The signal that shuts the programs down gracefully. */
  readonly stopSignal: NodeJS.Signals;
  /** Open files that each program inherits, from descriptor 3 on. */
  readonly descriptors?: readonly number[];
}

/**
 * Runs a node's programs in sequence: first the initialization steps, then the server. On SIGTERM
 * or a closed stdin, it stops the running program and exits.
 */
export class SequentialProcessRunner {
  readonly #options: ProgramRunnerOptions;
  #child: ChildProcess | undefined;
  #isStopping = false;

  constructor(options: ProgramRunnerOptions) {
    this.#options = options;
    process.on('SIGTERM', () => this.#stop(options.stopSignal));
    process.stdin.on('close', () => this.#stop('SIGKILL')).resume();
  }

  /** Resolves to the exit code, or to 128 plus the signal number if a signal ended the program. */
  async run(command: string, args: readonly string[], input: string = ''): Promise<number> {
    const { descriptors = [], stopSignal: _, ...options } = this.#options;
    const child = spawn(command, args, {
      ...options,
      stdio: ['pipe', 'inherit', 'inherit', ...descriptors],
    });
    this.#child = child;
    child.stdin?.on('error', () => {}).end(input);
    try {
      await once(child, 'exit');
    } catch (error) {
      const user = options.uid === undefined ? '' : ` as user ${options.uid}`;
      process.stderr.write(`gong: cannot run ${command}${user}: ${String(error)}\n`);
      process.exit(127);
    }
    this.#child = undefined;
    if (this.#isStopping) process.exit(0);
    const { exitCode, signalCode } = child;
    return signalCode === null ? (exitCode ?? 1) : 128 + constants.signals[signalCode];
  }

  /** Runs a program and exits this process if it fails. The program prints its own error. */
  async runOrExit(command: string, args: readonly string[], input?: string): Promise<void> {
    const code = await this.run(command, args, input);
    if (code !== 0) process.exit(code);
  }

  #stop(signal: NodeJS.Signals): void {
    this.#isStopping = true;
    if (this.#child === undefined) process.exit(0);
    this.#child.kill(signal);
  }
}
