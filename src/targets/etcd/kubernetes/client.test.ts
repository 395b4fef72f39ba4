import type { Socket } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import type { Json } from '../../../../checker/index.ts';
import { SECOND } from '../../../lib/duration.ts';
import { httpResponse, startScriptedRawServer } from '../../testing/raw-server.ts';
import { toBase64 } from '../gateway.ts';
import { makeEtcdTarget } from '../index.ts';

const OPTIONS = { readMode: 'linearizable', model: 'kubernetes', inSessions: false };
const CREATE = { name: 'a', value: 1 };

async function setUpClient(...responses: Parameters<typeof startScriptedRawServer>[0]) {
  const server = await startScriptedRawServer(responses);
  const client = makeEtcdTarget().connect(server.url, OPTIONS);
  onTestFinished(async () => {
    await client[Symbol.asyncDispose]();
    await server[Symbol.asyncDispose]();
  });
  const invoke = (f: string, value: Json) => client.invoke({ f, key: 'k', value }, 60 * SECOND);
  return { server, invoke };
}

function chunk(result: object): string {
  const line = `${JSON.stringify({ result })}\n`;
  return `${line.length.toString(16)}\r\n${line}\r\n`;
}

const STREAM = 'HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n';
const kv = { key: toBase64('k/a'), value: toBase64('1'), version: '1' };
const created = (...revisions: number[]): string =>
  chunk({ events: revisions.map((mod_revision) => ({ kv: { ...kv, mod_revision } })) });

test.each([
  ['before', 'info', 0],
  ['during', 'info', -3],
  ['after', 'ok', Infinity],
])(
  'a write whose connection closes %s the response completes as %s and is not retried',
  async (_, type, end) => {
    const response = httpResponse(200, '{"header":{"revision":"5"},"succeeded":true}');
    const { server, invoke } = await setUpClient((socket) => socket.end(response.slice(0, end)));
    expect(await invoke('create', CREATE)).toMatchObject({ type });
    expect(server.seen).toHaveLength(1);
  },
);

test('a watch stays open between operations and passes on incorrect events unchanged', async () => {
  const opened = Promise.withResolvers<Socket>();
  const { server, invoke } = await setUpClient((socket) => {
    socket.write(STREAM + created(5));
    opened.resolve(socket);
  });
  expect(await invoke('watch', { after: 4, until: 5 })).toMatchObject({ value: [{ mod: 5 }] });
  (await opened.promise).write(created(5, 7, 6));
  const value = [{ mod: 5 }, { mod: 7 }, { mod: 6 }];
  expect(await invoke('watch', { after: 5, until: 7 })).toMatchObject({ value });
  expect(server.seen).toHaveLength(1);
});

const ANNOUNCEMENT = chunk({ header: { revision: '9' }, created: true });
const PROGRESS = chunk({ header: { revision: '9' }, watch_id: '-1' });

test.each([
  ['before the announcement of a watch is ignored', PROGRESS + ANNOUNCEMENT, []],
  ['after the announcement of a watch is a bookmark', ANNOUNCEMENT + PROGRESS, [{ bookmark: 9 }]],
])('a progress notification %s', async (_, messages, bookmarks) => {
  const { invoke } = await setUpClient((socket) => socket.write(STREAM + messages + created(5)));
  const value = [...bookmarks, { mod: 5 }];
  expect(await invoke('watch', { after: 4, until: 5 })).toMatchObject({ value });
});

test('a broken watch returns its complete messages, and the next watch resumes after them', async () => {
  const { server, invoke } = await setUpClient(
    (socket) => socket.end(STREAM + created(5) + created(6).slice(0, 30)),
    (socket) => socket.destroy(),
  );
  expect(await invoke('watch', { after: 4, until: 6 })).toMatchObject({ value: [{ mod: 5 }] });
  expect(await invoke('watch', { after: 5, until: 6 })).toMatchObject({ type: 'fail' });
  expect(server.seen[1]).toContain('"start_revision":"6"');
});

test.each([
  ['its start revision', { canceled: true, compact_revision: '9' }, 9],
  [
    'a previous version',
    { events: [{ kv: { ...kv, version: '2', mod_revision: '5' } }] },
    undefined,
  ],
])('a watch fails when %s was compacted', async (_, result, oldestRevision) => {
  const { invoke } = await setUpClient((socket) => socket.write(STREAM + chunk(result)));
  const error = 'the revisions that the watch needs were compacted';
  expect(await invoke('watch', { after: 4, until: 5 })).toEqual({
    type: 'fail',
    error,
    oldestRevision,
    missing: 'revision',
  });
});
