/**
 * A queue is a subject of a stream, and the client that deletes a message has dequeued it.
 * Consumers are unsuitable: they deliver at least once, and the queue model forbids duplicates.
 */
import type { AttemptOutcome } from '../../raft/client/session-client.ts';
import { okResult } from '../stepwise/client.ts';
import { requestApi, toStepError, getFromLeader, publish, type Reply } from './api.ts';
import type { SendRequest } from './connection.ts';
import { QUEUES, subjectOf } from './streams.ts';

const SEQUENCE_NOT_FOUND = 10_043;
const DELETE_FAILED = 10_057;

export async function enqueue(
  send: SendRequest,
  key: string,
  element: string,
): Promise<AttemptOutcome> {
  await publish(send, { subject: subjectOf(QUEUES, key), body: element });
  return okResult();
}

/** Tries the next message if another client was faster, until the operation's deadline. */
export async function dequeue(send: SendRequest, key: string): Promise<AttemptOutcome> {
  const subject = subjectOf(QUEUES, key);
  for (let seq = 1; ;) {
    const oldest = await getFromLeader(send, QUEUES.name, { next_by_subj: subject, seq });
    if (oldest === undefined) return okResult(null);
    const request = {
      subject: `$JS.API.STREAM.MSG.DELETE.${QUEUES.name}`,
      body: JSON.stringify({ seq: oldest.sequence, no_erase: true }),
      isChange: true,
    };
    const reply = await requestApi(send, request);
    if (reply.success === true) return okResult(oldest.text);
    if (!wasAlreadyDeleted(reply)) throw toStepError(request, reply);
    seq = oldest.sequence + 1;
  }
}

/** Either error means that the leader found no message, so this request deleted nothing. */
function wasAlreadyDeleted({ error }: Reply): boolean {
  if (error?.err_code === SEQUENCE_NOT_FOUND) return true;
  return error?.err_code === DELETE_FAILED && error.description === 'no message found';
}
