import { expect, test } from 'vitest';
import { SingleCoreFixture } from './testing/single-core.ts';
import { makeAppendEntries, messageFrom } from './testing/messages.ts';
import { ELECTION_TIMEOUT_RANGE_NS } from './testing/network.ts';

test.each([
  [true, ELECTION_TIMEOUT_RANGE_NS.minNs],
  [false, 0],
])(
  'with checkQuorum=%s a follower reports a vote refusal period of %i ns (thesis §6.4.1)',
  (checkQuorum, patienceNs) => {
    const one = new SingleCoreFixture({}, { checkQuorum });
    one.step(messageFrom('n2', makeAppendEntries(1, [0, 0], { round: 3 })));
    expect(one.messagesTo('n2')).toMatchObject([{ result: { success: true }, patienceNs }]);
    one.step(messageFrom('n2', makeAppendEntries(1, [7, 1], { round: 4 })));
    expect(one.messagesTo('n2')).toMatchObject([{ result: { success: false }, patienceNs }]);
  },
);
