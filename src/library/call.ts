// This module runs in the user's process, which may be Node 20.
import { spawn } from 'node:child_process';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { stripVTControlCharacters } from 'node:util';
import {
  CALL_FLAG,
  type CallErrorMessage,
  type CallMessage,
  type CallRequest,
  MESSAGE_PREFIX,
} from '../lib/call-protocol.ts';
import { EXIT } from '../lib/exit-codes.ts';
import { formatErrorForTerminal, usageError } from '../lib/failure-message.ts';

export interface CallControl {
  /** Ends the command like Ctrl-C. The result is then partial, and has the exit code 130. */
  readonly signal?: AbortSignal | undefined;
  /** Receives each line of the plan, the progress and the warnings. */
  readonly onEvent?: ((event: { readonly type: 'log'; readonly line: string }) => void) | undefined;
}

/** The messages of one command. */
interface Transcript {
  json?: object;
  page?: string;
  text: string;
  readonly errors: CallErrorMessage[];
}

const ENTRY_POINT = new URL('../cli/gong.mjs', import.meta.url);
const LAST_LINES_MAX = 10;

/** A result equals the output of `--json`, so its text for people is kept beside it. */
const transcripts = new WeakMap<object, Transcript>();

/** Performs a command in a child process, which stops when this process ends. */
export async function callCommand<Json>(
  command: string,
  given: CallControl & { readonly directories?: unknown },
  files?: unknown,
): Promise<Json & { readonly exit: number }> {
  const request = toRequest(command, given, files);
  const { signal, onEvent } = given;
  signal?.throwIfAborted();
  const args = [fileURLToPath(ENTRY_POINT), CALL_FLAG, command, JSON.stringify(request)];
  // The caller's test runner writes the annotations and the job summary.
  const env = { ...process.env, GITHUB_ACTIONS: '', GITHUB_STEP_SUMMARY: '' };
  const child = spawn(process.execPath, args, { env });
  const interrupt = (): void => void child.kill('SIGINT');
  const transcript: Transcript = { text: '', errors: [] };
  const lastLines: string[] = [];
  const thrown: unknown[] = [];
  const log = (text: string): void => {
    const line = stripVTControlCharacters(text);
    if (line === '') return;
    if (lastLines.push(line) > LAST_LINES_MAX) lastLines.shift();
    try {
      if (thrown.length === 0) onEvent?.({ type: 'log', line });
    } catch (error) {
      thrown.push(error);
      interrupt();
    }
  };
  createInterface(child.stderr).on('line', log);
  createInterface(child.stdout).on('line', (line) => {
    if (!addMessage(transcript, line)) log(line);
  });
  signal?.addEventListener('abort', interrupt);
  const exit = await new Promise<number | null>((resolve, reject) => {
    child.on('error', reject).on('close', resolve);
  }).finally(() => signal?.removeEventListener('abort', interrupt));
  if (thrown.length > 0) throw thrown[0];
  const { json, errors } = transcript;
  if (exit !== null && exit !== EXIT.usage && (json !== undefined || exit === EXIT.pass)) {
    const result = { ...json, exit };
    transcripts.set(result, transcript);
    return result as Json & typeof result;
  }
  signal?.throwIfAborted();
  const cause = errors.find((one) => one.exit === exit) ?? errors[0];
  const text = `gong ${command} ended without a result:\n${lastLines.join('\n')}`;
  throw toError(cause ?? { code: /GONG-E\d+/.exec(text)?.[0] ?? 'GONG-E070', text }, exit);
}

/** Returns false if the line is no message, or was cut off by the end of the process. */
function addMessage(transcript: Transcript, line: string): boolean {
  if (!line.startsWith(MESSAGE_PREFIX)) return false;
  let message: CallMessage;
  try {
    message = JSON.parse(line.slice(MESSAGE_PREFIX.length)) as CallMessage;
  } catch {
    return false;
  }
  if (message.type === 'result' && rankVerdict(message.json) >= rankVerdict(transcript.json))
    transcript.json = message.json;
  if (message.type === 'page') transcript.page = path.resolve(message.file);
  if (message.type === 'text') transcript.text += stripVTControlCharacters(message.text);
  if (message.type === 'error') transcript.errors.push(message);
  return true;
}

/** `check` has a result for each workload of a run, and returns the worst. */
function rankVerdict(json: object | undefined): number {
  const ascending: readonly unknown[] = [true, 'unknown', null, false];
  return json !== undefined && 'valid' in json ? ascending.indexOf(json.valid) : -1;
}

/** The child validates the names. JSON would silently drop or change the values that fail here. */
function toRequest(command: string, given: unknown, files: unknown): CallRequest {
  const refuse = (what: string, why: string): Error => {
    const fix = 'see docs/guides/library.md';
    const error = usageError({ code: 'GONG-E785', what: `${command}(): ${what}`, why, fix });
    return toError({ code: error.code, text: formatErrorForTerminal(error) }, EXIT.usage);
  };
  if (typeof given !== 'object' || given === null || Array.isArray(given))
    throw refuse('invalid options', 'the options must be an object, such as { nodes: 3 }');
  const { signal: _signal, onEvent: _onEvent, ...options } = given as Record<string, unknown>;
  const isWord = (value: unknown): boolean =>
    (typeof value === 'string' && !value.includes('\0')) || Number.isFinite(value);
  for (const [name, value] of Object.entries(options)) {
    if (value === undefined || typeof value === 'boolean' || [value].flat().every(isWord)) continue;
    throw refuse(
      `invalid value for ${name}`,
      'an option is a string, a number, a boolean or an array of strings; targets, workloads and faults are given as module paths',
    );
  }
  if (command === 'compare') {
    const { directories = [], ...others } = options;
    return { options: others, operands: [directories].flat().map(String) };
  }
  const operands = command === 'check' ? [files].flat() : [];
  if (command === 'stale') {
    operands.push(...[options['file'] ?? []].flat());
    delete options['file'];
  }
  // The standard input of the child only signals the end of this process.
  if (!operands.every((one): one is string => typeof one === 'string' && one !== '-'))
    throw refuse('invalid file', 'the first argument must be the path of a history or of a run');
  if (operands.length > 1 && options['merge'] !== true)
    throw refuse(
      'several files',
      'a call checks one history; pass merge: true for the logs of one',
    );
  return { options, operands };
}

function toError(
  { code, text }: Pick<CallErrorMessage, 'code' | 'text'>,
  exit: number | null,
): Error {
  return Object.assign(new Error(text.trimEnd()), { name: 'GongError', code, exit });
}

/** Throws the diagnosis and the path of the page, unless the exit code of the result is 0. */
export function assertPassed(result: { readonly exit: number }): void {
  // A promise has no exit code.
  if (typeof result?.exit !== 'number')
    throw new TypeError(
      'assertPassed needs the awaited result of run, hunt, bench, compare, stale or check',
    );
  if (result.exit === EXIT.pass) return;
  const { text = '', errors = [], page } = transcripts.get(result) ?? {};
  const meaning = 'meaning' in result ? ` (${String(result.meaning)})` : '';
  const parts = [
    `Gong exited with ${result.exit}${meaning}`,
    text.trim() || describeWithoutText(result),
    ...errors.map((one) => one.text.trimEnd()),
    page === undefined ? '' : `page: ${page}`,
  ];
  const message = parts.filter((part) => part !== '').join('\n\n');
  throw new Error(message);
}

interface ResultFacts {
  readonly exit: number;
  readonly why?: string | null;
  readonly directory?: string;
  readonly verdict?: Pick<ResultFacts, 'failures'> | null;
  readonly failures?: readonly { readonly sentence: string }[];
  readonly remarks?: readonly string[];
}

/** Describes the result of `check`, or the copy of a result. */
function describeWithoutText(result: ResultFacts): string {
  const { why, directory, verdict, failures = verdict?.failures ?? [], remarks = [] } = result;
  const lines = [...failures.map(({ sentence }) => sentence), why, ...remarks, directory];
  return lines.filter((line) => typeof line === 'string').join('\n');
}
