import type { EncodedWrite } from '../../contracts/batch.ts';
import type { Client } from '../../contracts/client.ts';
import type { ConnectOptions } from '../../contracts/target.ts';
import { findBatchWrites } from '../../raft/client/calls.ts';
import type { AttemptOutcome } from '../../raft/client/session-client.ts';
import {
  okResult,
  NOT_APPLIED_OUTCOME,
  OperationError,
  createMultiRequestClient,
} from '../stepwise/client.ts';
import {
  getFromLeader,
  publish,
  type StoredMessage,
  sendJetStreamRequest,
  toOperationError,
  type JetStreamReply,
} from './api.ts';
import { type SendRequest, Connection } from './connection.ts';
import { KV_BUCKET_STREAM, encodeKeyAsSubject, QUEUE_STREAM } from './streams.ts';

export const SUPPORTED_MODELS: readonly string[] = ['register', 'cas-register', 'queue'];

/** Creates a client of one server, which routes requests to the stream. */
export function connectTo(url: string, { readMode, model }: ConnectOptions): Client {
  const connection = new Connection(url);
  const read = readMode === 'direct' ? readFromAnyReplica : readFromLeader;
  return createMultiRequestClient({
    target: 'nats',
    model,
    models: SUPPORTED_MODELS,
    connection,
    perform(call, endMs) {
      const send: SendRequest = (request) => connection.send(request, endMs);
      if (call.type === 'read') return read(send, call.key);
      const { command } = call;
      const writes = findBatchWrites(command);
      if (writes !== undefined) return writeBatch(send, writes);
      if (command.type === 'put') return write(send, command.key, command.value);
      if (command.type === 'delete') return write(send, command.key, null);
      if (command.type === 'cas') return compareAndSet(send, command.key, command);
      if (command.type === 'enqueue') return enqueue(send, command.key, command.element);
      return command.type === 'dequeue' ? dequeue(send, command.key) : undefined;
    },
  });
}

// A register is a key of the bucket. Its revision is the sequence number of its last message.

async function readFromLeader(send: SendRequest, key: string): Promise<AttemptOutcome> {
  return okResult(decodeRegister((await getLastMessage(send, key))?.text));
}

/** Reads from any replica. The response does not identify the replica. */
async function readFromAnyReplica(send: SendRequest, key: string): Promise<AttemptOutcome> {
  const subject = `$JS.API.DIRECT.GET.${KV_BUCKET_STREAM.name}.${encodeKeyAsSubject(KV_BUCKET_STREAM, key)}`;
  const response = await send({ subject, isChange: false });
  const { headers } = response;
  if (headers?.code === 404) return okResult(null);
  if (headers?.has('Nats-Sequence') === true) return okResult(decodeRegister(response.string()));
  throw new OperationError(
    'fail',
    `direct get returned no message: ${headers?.status ?? 'no status'}`,
  );
}

/** @param revision - the expected revision, or 0 for a key that was never written */
async function write(
  send: SendRequest,
  key: string,
  value: string | null,
  revision?: number,
): Promise<AttemptOutcome> {
  const headers = {
    ...(value === null && { 'KV-Operation': 'DEL' }),
    ...(revision !== undefined && { 'Nats-Expected-Last-Subject-Sequence': String(revision) }),
  };
  await publish(send, {
    subject: encodeKeyAsSubject(KV_BUCKET_STREAM, key),
    body: value ?? '',
    headers,
  });
  return okResult();
}

/** Pipelines the writes. All of them end before the batch does, also after an error. */
async function writeBatch(
  send: SendRequest,
  writes: readonly EncodedWrite[],
): Promise<AttemptOutcome> {
  const results = await Promise.allSettled(writes.map(({ key, value }) => write(send, key, value)));
  for (const result of results) if (result.status === 'rejected') throw result.reason;
  return okResult();
}

/**
 * NATS compares revisions, so the value is first read from the leader, in every read mode. A new
 * revision may hold the same value, so a revision conflict is only a `fail`.
 *
 * A deposed leader may return an old value. So a mismatch counts only after Raft has confirmed the
 * revision, through an update that writes the same value again.
 */
async function compareAndSet(
  send: SendRequest,
  key: string,
  { from, to }: { readonly from: string | null; readonly to: string | null },
): Promise<AttemptOutcome> {
  const found = await getLastMessage(send, key);
  const [value, revision] = [decodeRegister(found?.text), found?.sequence ?? 0];
  if (value === from) return write(send, key, to, revision);
  try {
    await write(send, key, value, revision);
    return NOT_APPLIED_OUTCOME;
  } catch (error) {
    // The value stays the same whether or not this update is applied.
    throw error instanceof OperationError ? new OperationError('fail', error.message) : error;
  }
}

function getLastMessage(send: SendRequest, key: string): Promise<StoredMessage | undefined> {
  return getFromLeader(send, KV_BUCKET_STREAM.name, {
    last_by_subj: encodeKeyAsSubject(KV_BUCKET_STREAM, key),
  });
}

/** A deletion marker has an empty body, whereas JSON values are never empty. */
function decodeRegister(text: string = ''): string | null {
  return text === '' ? null : text;
}

// A queue is a subject of a stream, and the client that deletes a message has dequeued it.
// Consumers are unsuitable: they deliver at least once, and the queue model forbids duplicates.

const SEQUENCE_NOT_FOUND_CODE = 10_043;
const DELETE_FAILED_ERROR_CODE = 10_057;

async function enqueue(send: SendRequest, key: string, element: string): Promise<AttemptOutcome> {
  await publish(send, { subject: encodeKeyAsSubject(QUEUE_STREAM, key), body: element });
  return okResult();
}

/** Tries the next message if another client was faster, until the operation's deadline. */
async function dequeue(send: SendRequest, key: string): Promise<AttemptOutcome> {
  const subject = encodeKeyAsSubject(QUEUE_STREAM, key);
  for (let seq = 1; ;) {
    const oldest = await getFromLeader(send, QUEUE_STREAM.name, { next_by_subj: subject, seq });
    if (oldest === undefined) return okResult(null);
    const request = {
      subject: `$JS.API.STREAM.MSG.DELETE.${QUEUE_STREAM.name}`,
      body: JSON.stringify({ seq: oldest.sequence, no_erase: true }),
      isChange: true,
    };
    const reply = await sendJetStreamRequest(send, request);
    if (reply.success === true) return okResult(oldest.text);
    if (!wasAlreadyDeleted(reply)) throw toOperationError(request, reply);
    seq = oldest.sequence + 1;
  }
}

/** Either error means that the leader found no message, so this request deleted nothing. */
function wasAlreadyDeleted({ error }: JetStreamReply): boolean {
  if (error?.err_code === SEQUENCE_NOT_FOUND_CODE) return true;
  return error?.err_code === DELETE_FAILED_ERROR_CODE && error.description === 'no message found';
}
