/** JetStream's JSON API. Sources: `jetstream_api.go` and `errors.json` of nats-server 2.9. */
import { StepError } from '../stepwise/client.ts';
import type { Ask, Request } from './connection.ts';

/** The parts of answers that Gong reads. */
export interface Reply {
  readonly error?: { readonly err_code?: number; readonly description?: string };
  readonly seq?: number;
  readonly success?: boolean;
  readonly message?: { readonly seq?: number; readonly data?: string };
  readonly state?: object;
  readonly cluster?: {
    readonly leader?: string;
    /** `active`: nanoseconds since the leader heard from it; 0 if it never has. */
    readonly replicas?: readonly { readonly name?: string; readonly active?: number }[];
  };
}

/** A message in a stream. */
export interface Stored {
  readonly sequence: number;
  readonly text: string;
}

const NO_MESSAGE_FOUND = 10_037;

/**
 * After these errors a change certainly did not happen. After any other it may have.
 *
 * "JetStream system temporarily unavailable" (10008) is not among them: any server that knows no leader may
 * say so, while the leader takes the same request.
 */
const DEFINITE: ReadonlySet<number | undefined> = new Set([
  // Wrong last sequence: the revision is compared before the message is stored.
  10_071,
  // The same, while another change of the key is under way.
  10_164,
  // The message is too large: the leader checks that before it proposes it.
  10_054,
]);

/** @throws StepError when there is no answer, or it is no JSON object */
export async function askApi(ask: Ask, request: Request): Promise<Reply> {
  const text = (await ask(request)).string();
  const reply = parse(text);
  if (typeof reply === 'object' && reply !== null) return reply;
  throw errorOf(request, { error: { description: `unexpected answer: ${text.slice(0, 200)}` } });
}

function parse(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** What an answer without the expected result means for the operation. */
export function errorOf({ isChange }: Request, { error }: Reply): StepError {
  const outcome = isChange && !DEFINITE.has(error?.err_code) ? 'info' : 'fail';
  const text =
    typeof error?.description === 'string' ? error.description : 'the answer has no result';
  // Without the sequence number, reports can count equal errors together.
  return new StepError(outcome, text.replace(/: \d+$/, ''));
}

/** Appends a message to the stream of its subject, and waits for the acknowledgement. */
export async function publish(ask: Ask, message: Omit<Request, 'isChange'>): Promise<void> {
  const request = { ...message, isChange: true };
  const reply = await askApi(ask, request);
  if (reply.error !== undefined || typeof reply.seq !== 'number') throw errorOf(request, reply);
}

/** Asks the stream's leader for a message; undefined when it has none. */
export async function getFromLeader(
  ask: Ask,
  stream: string,
  query:
    { readonly last_by_subj: string } | { readonly next_by_subj: string; readonly seq: number },
): Promise<Stored | undefined> {
  const subject = `$JS.API.STREAM.MSG.GET.${stream}`;
  const request = { subject, body: JSON.stringify(query), isChange: false };
  const reply = await askApi(ask, request);
  if (reply.error?.err_code === NO_MESSAGE_FOUND) return undefined;
  const { seq, data = '' } = reply.message ?? {};
  if (typeof seq !== 'number' || typeof data !== 'string') throw errorOf(request, reply);
  return { sequence: seq, text: Buffer.from(data, 'base64').toString() };
}
