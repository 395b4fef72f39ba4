import * as fc from 'fast-check';
import { HTTPParser } from 'http-parser-js';
import { expect, onTestFinished, test, vi } from 'vitest';
import { ResponseReader } from './responses.ts';

function createReceiver() {
  const reader = new ResponseReader();
  const received: unknown[] = [];
  const feed = (...chunks: (string | Buffer)[]) => {
    for (const chunk of chunks) {
      const response = reader.read(Buffer.from(chunk));
      if (response !== undefined) received.push(response);
    }
  };
  return { feed, received };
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
  const { feed, received } = createReceiver();
  feed(format({ body: 'a' }), format({ body: 'bb' }));
  const parseHeader = vi.spyOn(HTTPParser.prototype, 'parseHeader');
  onTestFinished(() => parseHeader.mockRestore());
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
      for (const [one, positions, hasInterim] of all) {
        const bytes = Buffer.from(`${hasInterim ? 'HTTP/1.1 103 X\r\n\r\n' : ''}${format(one)}`);
        const starts = [0, ...positions.toSorted((a, b) => a - b)];
        const chunks = starts.map((start, i) => bytes.subarray(start, starts[i + 1]));
        feed(...chunks.filter(({ length }) => length > 0));
      }
      expect(received).toEqual(
        all.map(([{ statusCode, shouldKeepAlive, body }]) => ({
          statusCode,
          shouldKeepAlive,
          body,
        })),
      );
    }),
  );
});
