import { expect, onTestFinished, test } from 'vitest';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import { startRawServer } from '../testing/raw-server.ts';
import { WatchEventRecorder } from './watcher.ts';

const CREATED = { result: { created: true } };

function put(...revisions: readonly number[]): object {
  const events = revisions.map((revision) => ({
    kv: { mod_revision: String(revision), value: Buffer.from(`v${revision}`).toString('base64') },
  }));
  return { result: { events } };
}

/**
 * Starts a fake node that sends each request its messages in small chunks, and records start
 * revisions.
 */
async function startFakeWatchServer(...messages: readonly object[][]) {
  const startRevisions: unknown[] = [];
  const server = await startRawServer((socket) => {
    socket.on('data', (chunk: Buffer) => {
      const request = JSON.parse(chunk.toString().split('\r\n\r\n')[1] ?? '');
      const text = (messages[startRevisions.length] ?? [])
        .map((one) => `${JSON.stringify(one)}\n`)
        .join('');
      const { create_request: watched, min_mod_revision, max_mod_revision } = request;
      startRevisions.push(watched?.start_revision ?? { min_mod_revision, max_mod_revision });
      socket.write('HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n');
      for (const fragment of text.match(/.{1,7}|\n/g) ?? [])
        socket.write(`${fragment.length}\r\n${fragment}\r\n`);
      if (watched === undefined) socket.write('0\r\n\r\n');
      if (text === '') socket.destroy();
    });
  });
  onTestFinished(() => server[Symbol.asyncDispose]());
  const watcher = new WatchEventRecorder(server.url, { key: 'a' });
  onTestFinished(() => watcher[Symbol.asyncDispose]());
  return { watcher, begins: startRevisions };
}

const revisionsOf = (events: readonly { readonly revision: number }[] | string): unknown =>
  typeof events === 'string' ? events : events.map(({ revision }) => revision);

test('the watcher records duplicate and reordered events exactly as received', async () => {
  const { watcher } = await startFakeWatchServer([CREATED, put(3, 5), put(4), put(5), put(9)]);
  const events = await watcher.waitForRevision(9, 10 * SECOND);
  expect(revisionsOf(events)).toEqual([3, 5, 4, 5, 9]);
  expect(events[0]).toEqual({ revision: 3, value: 'v3' });
});

test('the watcher stops waiting for a lost event once a later one arrives', async () => {
  const { watcher } = await startFakeWatchServer([CREATED, put(3, 9)]);
  expect(revisionsOf(await watcher.waitForRevision(5, 10 * SECOND))).toEqual([3, 9]);
});

test('a cancelled or dropped watch resumes after the last event on the next wait', async () => {
  const { watcher, begins: startRevisions } = await startFakeWatchServer(
    [CREATED, put(3, 4), { result: { canceled: true } }],
    [],
    [CREATED, put(7)],
  );
  expect(await watcher.waitForRevision(7, 10 * SECOND)).toBe('the watch was cancelled');
  expect(await watcher.waitForRevision(7, 10 * SECOND)).toBeTypeOf('string');
  expect(revisionsOf(await watcher.waitForRevision(7, 10 * SECOND))).toEqual([3, 4, 7]);
  expect(startRevisions).toEqual(['1', '5', '5']);
});

test('waiting for a watch event ends at the deadline', async () => {
  const { watcher } = await startFakeWatchServer([CREATED]);
  expect(await watcher.waitForRevision(2, 100 * MILLISECOND)).toBe(
    'timed out waiting for an event of revision 2',
  );
});

test('the watcher reads compacted revisions from the store once and then resumes the watch', async () => {
  const compacted = { result: { canceled: true, compact_revision: '8' } };
  const { watcher, begins: startRevisions } = await startFakeWatchServer(
    [CREATED, put(3), compacted],
    [{ kvs: [{ mod_revision: '6', value: 'djY=' }] }],
    [CREATED, put(8, 9)],
  );
  expect(revisionsOf(await watcher.waitForRevision(3, 10 * SECOND))).toEqual([3]);
  expect(revisionsOf(await watcher.waitForRevision(9, 10 * SECOND))).toEqual([3, 6, 8, 9]);
  expect(startRevisions).toEqual(['1', { min_mod_revision: 4, max_mod_revision: 7 }, '8']);
});

test("a cancelled watch reports etcd's reason", async () => {
  const refused = { canceled: true, cancel_reason: 'permission denied' };
  const { watcher } = await startFakeWatchServer([{ result: refused }]);
  expect(await watcher.waitForRevision(1, 10 * SECOND)).toBe(
    'the watch was cancelled: permission denied',
  );
});
