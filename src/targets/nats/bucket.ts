/** A register is a key of the bucket. Its revision is the sequence number of its last message. */
import type { AttemptOutcome } from '../../raft/client/session-client.ts';
import { okResult, NOT_APPLIED, StepError } from '../stepwise/client.ts';
import { getFromLeader, publish, type StoredMessage } from './api.ts';
import type { SendRequest } from './connection.ts';
import { BUCKET, subjectOf } from './streams.ts';

export async function readFromLeader(send: SendRequest, key: string): Promise<AttemptOutcome> {
  return okResult(valueOf((await getLastMessage(send, key))?.text));
}

/** Reads from any replica. The response does not identify the replica. */
export async function readDirect(send: SendRequest, key: string): Promise<AttemptOutcome> {
  const subject = `$JS.API.DIRECT.GET.${BUCKET.name}.${subjectOf(BUCKET, key)}`;
  const response = await send({ subject, isChange: false });
  const { headers } = response;
  if (headers?.code === 404) return okResult(null);
  if (headers?.has('Nats-Sequence') === true) return okResult(valueOf(response.string()));
  throw new StepError('fail', `direct get returned no message: ${headers?.status ?? 'no status'}`);
}

/** @param revision - the expected revision, or 0 for a key that was never written */
export async function write(
  send: SendRequest,
  key: string,
  value: string | null,
  revision?: number,
): Promise<AttemptOutcome> {
  const headers = {
    ...(value === null && { 'KV-Operation': 'DEL' }),
    ...(revision !== undefined && { 'Nats-Expected-Last-Subject-Sequence': String(revision) }),
  };
  await publish(send, { subject: subjectOf(BUCKET, key), body: value ?? '', headers });
  return okResult();
}

/**
 * NATS compares revisions, so the value is first read from the leader, in every read mode. A new
 * revision may hold the same value, so a revision conflict is only a `fail`.
 *
 * A deposed leader may return an old value. So a mismatch counts only after Raft has confirmed the
 * revision, through an update that writes the same value again.
 */
export async function compareAndSet(
  send: SendRequest,
  key: string,
  { from, to }: { readonly from: string | null; readonly to: string | null },
): Promise<AttemptOutcome> {
  const found = await getLastMessage(send, key);
  const [value, revision] = [valueOf(found?.text), found?.sequence ?? 0];
  if (value === from) return write(send, key, to, revision);
  try {
    await write(send, key, value, revision);
    return NOT_APPLIED;
  } catch (error) {
    // The value stays the same whether or not this update is applied.
    throw error instanceof StepError ? new StepError('fail', error.message) : error;
  }
}

function getLastMessage(send: SendRequest, key: string): Promise<StoredMessage | undefined> {
  return getFromLeader(send, BUCKET.name, { last_by_subj: subjectOf(BUCKET, key) });
}

/** A deletion marker has an empty body, whereas JSON values are never empty. */
function valueOf(text: string = ''): string | null {
  return text === '' ? null : text;
}
