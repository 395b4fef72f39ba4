/** Starts helper processes in the machine's own network, on behalf of Gong in its namespaces. */
import type { ChildProcess, Serializable } from 'node:child_process';
import { EventEmitter } from 'node:events';
import { assertNever } from '../../lib/assert.ts';
import { type HelperCommand, type HelperProcess, spawnHelper } from '../helper-process.ts';

type HelperRequest = { readonly helper: number } & (
  | { readonly type: 'start'; readonly command: HelperCommand }
  | { readonly type: 'send'; readonly message: Serializable }
  | { readonly type: 'kill' }
);

interface HelperEvent {
  readonly helper: number;
  readonly event: 'message' | 'exit';
  readonly args: readonly unknown[];
}

function isHelperMessage(message: unknown): boolean {
  return typeof message === 'object' && message !== null && 'helper' in message;
}

/**
 * Runs the helpers that `child` requests. They lose their parent when either process ends.
 *
 * @param onOther - receives all other messages of the child
 */
export function serveHelperRequests(
  child: ChildProcess,
  onOther: (message: Serializable) => void,
): void {
  const helpers = new Map<number, ChildProcess>();
  const start = (helper: number, command: HelperCommand): ChildProcess => {
    const forward = (event: HelperEvent['event'], ...args: readonly unknown[]): void =>
      void child.send({ helper, event, args } satisfies HelperEvent, () => {});
    return spawnHelper(command)
      .on('message', (message) => forward('message', message))
      .on('error', () => forward('exit', 1, null))
      .on('close', (code, signal) => forward('exit', code, signal));
  };
  child.on('message', (message) => {
    if (!isHelperMessage(message)) return onOther(message);
    // The child is the same version of Gong, so its messages need no validation.
    const request = message as HelperRequest;
    switch (request.type) {
      case 'start':
        return void helpers.set(request.helper, start(request.helper, request.command));
      case 'send':
        return void helpers.get(request.helper)?.send(request.message, () => {});
      case 'kill':
        return void helpers.get(request.helper)?.kill('SIGKILL');
      default:
        return assertNever(request);
    }
  });
}

let helperCount = 0;

/** Asks the outer process to start a helper, and returns a stand-in for the helper's process. */
export function spawnOutsideHelper(command: HelperCommand): HelperProcess {
  const helper = ++helperCount;
  const request = (message: HelperRequest): boolean =>
    process.send?.(message, undefined, undefined, () => {}) === true;
  const events = new EventEmitter();
  const receive = (message: unknown): void => {
    if (!isHelperMessage(message) || (message as HelperEvent).helper !== helper) return;
    const { event, args } = message as HelperEvent;
    if (event === 'exit') process.off('message', receive);
    events.emit(event, ...args);
  };
  process.on('message', receive);
  request({ helper, type: 'start', command });
  return Object.assign(events, {
    // The outer process reports the exit only after the last message.
    connected: false,
    send: (message: Serializable) => request({ helper, type: 'send', message }),
    kill: () => request({ helper, type: 'kill' }),
  });
}
