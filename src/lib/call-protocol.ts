/** The protocol between a function of the library and the process that performs its command. */

/** The first argument of such a process. The command and a `CallRequest` in JSON follow. */
export const CALL_FLAG = '--call';

export interface CallRequest {
  readonly options: Readonly<Record<string, unknown>>;
  readonly operands: readonly string[];
}

/** Begins a line of standard output that holds a message. A user's file may print other lines. */
export const MESSAGE_PREFIX = '\u001E';

export interface CallErrorMessage {
  readonly type: 'error';
  readonly exit: number;
  readonly code: string;
  /** The error as the command prints it. */
  readonly text: string;
}

export type CallMessage =
  | CallErrorMessage
  | { readonly type: 'result'; readonly json: object }
  | { readonly type: 'text'; readonly text: string }
  | { readonly type: 'page'; readonly file: string };
