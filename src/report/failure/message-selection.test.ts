import { expect, test } from 'vitest';
import type { LoggedMessage } from '../../results/message-log.ts';
import { serializeElement } from '../xml.ts';
import { selectDiagramRows } from './message-selection.ts';
import { messagesSvg } from './message-svg.ts';

const at = (sent: number, from: string, to: string, body: object): LoggedMessage => ({
  sent,
  ended: sent,
  from,
  to,
  fate: 'delivered',
  message: { body },
});
const READ = {
  f: 'read',
  key: 'k1',
  input: null,
  output: 9,
  node: 'n1',
  invokeTime: 10,
  returnTime: 50,
  isCulprit: true,
};
const MESSAGES = [
  at(5, 'n0', 'n1', { type: 'earlier' }),
  at(10, 'c3', 'n1', { type: 'read', key: 2, msg_id: 3 }),
  at(10, 'c2', 'n1', { type: 'read', key: 1, msg_id: 2 }),
  at(11, 'c1', 'n1', { type: 'read', key: 1, msg_id: 1 }),
  at(20, 'n1', 'n0', { type: '<script>' }),
  at(49, 'n1', 'c1', { type: 'read_ok', value: 9, in_reply_to: 1 }),
  at(50, 'n1', 'c2', { type: 'read_ok', value: 1, in_reply_to: 2 }),
  at(50, 'n1', 'c3', { type: 'read_ok', value: 9, in_reply_to: 3 }),
];

test("the diagram shows an operation's own exchange and the messages during it, as text", () => {
  const rows = selectDiagramRows(MESSAGES, [READ]);
  expect(rows.map(({ message, operation }) => [message.sent, operation])).toEqual([
    [11, READ],
    [20, undefined],
    [49, READ],
  ]);
  expect(serializeElement(messagesSvg(rows, 'title'))).toContain('&lt;script&gt;');
});

test('there is no diagram if the log lacks the violating request', () => {
  expect(selectDiagramRows(MESSAGES.slice(4), [READ])).toEqual([]);
});
