import * as fc from 'fast-check';
import { HTTPParser } from 'http-parser-js';
import { expect, test, vi } from 'vitest';
import { receiveResponses, type ResponseParser } from './responses.ts';

function createReceiver() {
  const parser = new HTTPParser(HTTPParser.RESPONSE);
  const parseHeader = vi.spyOn(parser, 'parseHeader');
  const received: unknown[] = [];
  receiveResponses(parser as unknown as ResponseParser, ({ statusCode, shouldKeepAlive }, body) =>
    received.push({ statusCode, shouldKeepAlive, body }),
  );
  const feed = (...chunks: (string | Buffer)[]) => {
    for (const chunk of chunks) parser.execute(Buffer.from(chunk));
  };
  return { feed, received, parseHeader };
}

function format({ statusCode = 200, shouldKeepAlive = true, body = '', isChunked = false }) {
  const length = Buffer.byteLength(body);
  // Both values of Connection have the same length.
  const head = `HTTP/1.1 ${statusCode} X\r\nConnection: ${shouldKeepAlive ? 'other' : 'close'}\r\n`;
  if (!isChunked) return `${head}Content-Length: ${length}\r\n\r\n${body}`;
  const chunk = length === 0 ? '' : `${length.toString(16)}\r\n${body}\r\n`;
  const content = `${chunk}0\r\n\r\n`;
  // Transfer-Encoding overrides Content-Length.
  return `${head}Content-Length: ${Buffer.byteLength(content)}\r\nTransfer-Encoding: chunked\r\n\r\n${content}`;
}

test('a repeated header is parsed only once', () => {
  const { feed, received, parseHeader } = createReceiver();
  feed(format({ body: 'a' }), format({ body: 'bb' }));
  parseHeader.mockClear();
  feed(format({ body: 'c' }), format({ body: 'dd' }));
  expect(received).toMatchObject(['a', 'bb', 'c', 'dd'].map((body) => ({ body })));
  expect(parseHeader).not.toHaveBeenCalled();
});

test('a part of a body that equals an earlier response remains a part of that body', () => {
  const { feed, received } = createReceiver();
  const inner = format({ body: 'a' });
  feed(inner, format({ body: inner }).slice(0, -inner.length), inner);
  expect(received).toMatchObject([{ body: 'a' }, { body: inner }]);
});

test('the responses do not depend on how their bytes are divided into chunks', () => {
  const response = fc.record({
    statusCode: fc.constantFrom(200, 503),
    shouldKeepAlive: fc.boolean(),
    body: fc.constantFrom('', 'ab', 'cd', 'é', '\r\n\r\n', format({ body: 'ab' })),
    isChunked: fc.boolean(),
  });
  const cuts = fc.oneof(fc.constant([]), fc.array(fc.nat(150), { maxLength: 3 }));
  const sequence = fc.array(fc.tuple(response, cuts, fc.boolean()), { maxLength: 80, size: 'max' });
  fc.assert(
    fc.property(sequence, (all) => {
      const { feed, received } = createReceiver();
      let rest = Buffer.alloc(0);
      for (const [one, positions, isJoinedWithNext] of all) {
        const bytes = Buffer.concat([rest, Buffer.from(format(one))]);
        const starts = [0, ...positions.toSorted((a, b) => a - b)];
        const chunks = starts.map((start, i) => bytes.subarray(start, starts[i + 1]));
        rest = (isJoinedWithNext && chunks.pop()) || Buffer.alloc(0);
        feed(...chunks);
      }
      feed(rest);
      expect(all.map(([one]) => one)).toMatchObject(received);
    }),
  );
});
