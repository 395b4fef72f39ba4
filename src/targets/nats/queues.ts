/**
 * A queue is a subject of a stream. The client that deletes a message has taken it.
 *
 * Consumers are not used: they deliver at least once, and the queue model allows no second delivery.
 */
import type { Attempted } from '../../raft/client/session-client.ts';
import { done } from '../stepwise/client.ts';
import { askApi, errorOf, getFromLeader, publish, type Reply } from './api.ts';
import type { Ask } from './connection.ts';
import { QUEUES, subjectOf } from './streams.ts';

const SEQUENCE_NOT_FOUND = 10_043;
const DELETE_FAILED = 10_057;

export async function enqueue(ask: Ask, key: string, element: string): Promise<Attempted> {
  await publish(ask, { subject: subjectOf(QUEUES, key), body: element });
  return done();
}

/** Goes on to the next message when another client was faster, until the operation's deadline. */
export async function dequeue(ask: Ask, key: string): Promise<Attempted> {
  const subject = subjectOf(QUEUES, key);
  for (let seq = 1; ;) {
    const oldest = await getFromLeader(ask, QUEUES.name, { next_by_subj: subject, seq });
    if (oldest === undefined) return done(null);
    const request = {
      subject: `$JS.API.STREAM.MSG.DELETE.${QUEUES.name}`,
      body: JSON.stringify({ seq: oldest.sequence, no_erase: true }),
      isChange: true,
    };
    const reply = await askApi(ask, request);
    if (reply.success === true) return done(oldest.text);
    if (!wasGone(reply)) throw errorOf(request, reply);
    seq = oldest.sequence + 1;
  }
}

/** The leader says either when it applies the deletion and finds no message: this request removed nothing. */
function wasGone({ error }: Reply): boolean {
  if (error?.err_code === SEQUENCE_NOT_FOUND) return true;
  return error?.err_code === DELETE_FAILED && error.description === 'no message found';
}
