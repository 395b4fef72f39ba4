import { duplexPair } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import { describe, expect, test } from 'vitest';
import { MysqlQueryStream } from '../mariadb/query-stream.ts';
import { MYSQL_DRIVER_AND_DIALECT } from '../mariadb/wire.ts';
import { PostgresQueryStream } from '../postgres/query-stream.ts';
import { PG_DRIVER_AND_DIALECT } from '../postgres/wire.ts';

function toMessage(type: string, body: string): Buffer {
  const bytes = Buffer.from(`${type}\0\0\0\0${body}`, 'latin1');
  bytes.writeInt32BE(bytes.length - 1, 1);
  return bytes;
}

function toPackets(firstSequence: number, ...payloads: readonly string[]): Buffer {
  return Buffer.concat(
    payloads.flatMap((text, i) => {
      const header = Buffer.from([0, 0, 0, firstSequence + i]);
      header.writeUIntLE(text.length, 0, 3);
      return [header, Buffer.from(text, 'latin1')];
    }),
  );
}

const READY = toMessage('Z', 'I');
const toError = (severity: string): Buffer => toMessage('E', `V${severity}\0C40001\0Mno\0\0`);
const POSTGRES = {
  open: PostgresQueryStream,
  wire: PG_DRIVER_AND_DIALECT,
  rows: Buffer.concat([
    toMessage('T', `\0\x02a\0${'\0'.repeat(18)}b\0${'\0'.repeat(18)}`),
    toMessage('N', 'Mnotice\0\0'),
    toMessage('D', '\0\x02\0\0\0\x02\xC3\xA4\xFF\xFF\xFF\xFF'),
    toMessage('C', 'SHOW\0'),
    toMessage('C', 'INSERT 0 300\0'),
    toMessage('Z', 'T'),
  ]),
  abort: Buffer.concat([toError('ERROR'), READY]),
  unasked: toError('ERROR'),
  garbage: toMessage('?', ''),
};
const MYSQL_DEADLOCK = '\xFF\xBD\x04#40001no';
const MYSQL = {
  open: MysqlQueryStream,
  wire: MYSQL_DRIVER_AND_DIALECT,
  rows: toPackets(
    1,
    '\x02',
    '\x03def\0\0\0\x01a',
    '\x03def\0\0\0\x01b',
    '\xFE\0\0\x09\0',
    '\x02\xC3\xA4\xFB',
    '\xFE\0\0\x09\0',
    '\0\xFC\x2C\x01\0\x01\0\0\0',
  ),
  abort: toPackets(1, MYSQL_DEADLOCK),
  unasked: toPackets(1, MYSQL_DEADLOCK),
  garbage: toPackets(0, MYSQL_DEADLOCK),
};

function connect({ open, wire }: typeof POSTGRES | typeof MYSQL) {
  const [client, server] = duplexPair();
  const requests: Buffer[] = [];
  server.on('data', (chunk: Buffer) => requests.push(chunk));
  const stream = new open(client);
  const send = (text = 'a') => stream.send({ text, mode: 'simple', wantsResults: true });
  return {
    stream,
    client,
    requests,
    send,
    /** Resolves to `ok`, or to what the error proves. */
    classify: () =>
      send().then(
        () => 'ok',
        (error: unknown) => wire.classifyError(error)?.kind ?? 'other',
      ),
    respond: async (...chunks: readonly Buffer[]) => {
      for (const chunk of chunks) server.write(chunk);
      await setImmediate();
    },
  };
}

describe.each(Object.entries({ postgres: POSTGRES, mysql: MYSQL }))('%s', (_, protocol) => {
  const { rows } = protocol;

  test('a response has the same results wherever the network splits it', async () => {
    const { stream, send, respond } = connect(protocol);
    const splits = Array.from(rows.keys(), (at) => [rows.subarray(0, at), rows.subarray(at)]);
    for (const chunks of [...splits, Array.from(rows, (byte) => Buffer.of(byte))]) {
      const results = send();
      await respond(...chunks);
      expect(await results).toEqual([
        { columns: ['a', 'b'], rows: [['ä', null]], matched: 0 },
        { columns: [], rows: [], matched: 300 },
      ]);
    }
    expect(stream.isInTransaction).toBe(true);
  });

  test('a truncated response is neither a success nor a proven rollback', async () => {
    for (const length of rows.keys()) {
      const { client, classify, respond } = connect(protocol);
      const outcome = classify();
      await respond(rows.subarray(0, length));
      client.destroy();
      expect(await outcome).toBe('other');
    }
  });

  test('an error belongs to one statement, and the next one waits for it', async () => {
    const { requests, classify, respond } = connect(protocol);
    const outcomes = Promise.all([classify(), classify()]);
    await respond();
    expect(requests).toHaveLength(1);
    await respond(protocol.abort);
    await respond(rows);
    expect(await outcomes).toEqual(['aborted', 'ok']);
  });

  test('an error between two statements proves nothing, and closes the connection', async () => {
    const { client, requests, classify, respond } = connect(protocol);
    await respond(protocol.unasked);
    expect([await classify(), client.destroyed, requests]).toEqual(['other', true, []]);
  });

  test('an unexpected message proves nothing, whatever follows it', async () => {
    const { classify, respond } = connect(protocol);
    const outcome = classify();
    await respond(Buffer.concat([protocol.garbage, rows]));
    expect(await outcome).toBe('other');
  });
});

test('a commit that fails after the tag of its statement has failed', async () => {
  const { classify, respond } = connect(POSTGRES);
  const outcome = classify();
  await respond(toMessage('C', 'UPDATE 1\0'), toError('ERROR'), READY);
  expect(await outcome).toBe('aborted');
});

test('a fatal error of PostgreSQL ends the statement at once, and proves no rollback', async () => {
  const { classify, respond } = connect(POSTGRES);
  const outcome = classify();
  await respond(toError('FATAL'));
  expect(await outcome).toBe('other');
});

test("MySQL's payloads of 16 MiB continue in the next packet", async () => {
  const { send, requests, respond } = connect(MYSQL);
  const full = 0xff_ff_ff;
  const results = send('x'.repeat(full - 1));
  const row = `\xFE\0\0\0\x01\0\0\0\0${'y'.repeat(full + 1)}`;
  const eof = '\xFE\0\0\0\0';
  await respond(
    toPackets(2, '\x01', '\0\0\0\0\x01a', eof, row.slice(0, full), row.slice(full), eof),
  );
  expect((await results)[0]?.rows[0]?.[0]?.length).toBe(full + 1);
  const sent = Buffer.concat(requests);
  expect([...sent.subarray(0, 5), ...sent.subarray(4 + full)]).toEqual([
    255, 255, 255, 0, 3, 0, 0, 0, 1,
  ]);
});
