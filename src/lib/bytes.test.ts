import fc from 'fast-check';
import { expect, test } from 'vitest';
import { ByteReader, ByteWriter, DecodeError } from './bytes.ts';

const part = fc.oneof(
  fc.record({ type: fc.constant('u8' as const), value: fc.integer({ min: 0, max: 255 }) }),
  fc.record({ type: fc.constant('u32' as const), value: fc.integer({ min: 0, max: 0xffffffff }) }),
  fc.record({ type: fc.constant('u53' as const), value: fc.maxSafeNat() }),
  fc.record({ type: fc.constant('text' as const), value: fc.string({ unit: 'binary' }) }),
  fc.record({ type: fc.constant('block' as const), value: fc.uint8Array({ maxLength: 50 }) }),
);

test('ByteReader reads back what ByteWriter wrote, however often the buffer grew', () => {
  fc.assert(
    fc.property(fc.array(part), fc.integer({ min: 0, max: 9 }), (parts, capacity) => {
      const writer = new ByteWriter(capacity);
      for (const { type, value } of parts) {
        if (type === 'text') writer.text(value);
        else if (type === 'block') writer.writeSizedBytes(value);
        else writer[type](value);
      }
      const reader = new ByteReader(writer.viewWrittenBytes().slice());
      for (const { type, value } of parts) {
        expect(type === 'block' ? reader.readSizedBytes() : reader[type]()).toEqual(value);
      }
      reader.expectEnd();
    }),
  );
});

test('ByteReader rejects truncated input, trailing bytes, invalid UTF-8 and numbers above 2^53', () => {
  expect(() => new ByteReader(Uint8Array.of(1, 2, 3)).u32()).toThrow(DecodeError);
  expect(() => new ByteReader(Uint8Array.of(0, 0, 0, 9, 1)).readSizedBytes()).toThrow(
    /8 bytes are missing/,
  );
  expect(() => new ByteReader(new Uint8Array(8).fill(255)).u53()).toThrow(DecodeError);
  expect(() => new ByteReader(Uint8Array.of(0, 0, 0, 1, 0xff)).text()).toThrow(DecodeError);
  expect(() => new ByteReader(Uint8Array.of(1)).expectEnd()).toThrow(/1 trailing/);
  expect(() => new ByteWriter().u53(-1)).toThrow(RangeError);
});

test('bytes taken from a ByteWriter are not changed by later writes', () => {
  fc.assert(
    fc.property(fc.array(fc.array(part)), fc.integer({ min: 0, max: 9 }), (texts, capacity) => {
      const shared = new ByteWriter(capacity);
      const write = (writer: ByteWriter, parts: (typeof texts)[number]): Uint8Array => {
        for (const { type, value } of parts) {
          if (type === 'text') writer.text(value);
          else if (type === 'block') writer.writeSizedBytes(value);
          else writer[type](value);
        }
        return writer.takeMessage();
      };
      const taken = texts.map((parts) => write(shared, parts));
      const alone = texts.map((parts) => write(new ByteWriter(), parts));
      expect(taken).toEqual(alone);
    }),
  );
});

test('begin discards the partial output of an encoding that threw', () => {
  const writer = ByteWriter.shared();
  expect(writer.discardPartialMessage().u8(7).takeMessage()).toEqual(Uint8Array.of(7));
  expect(() => writer.discardPartialMessage().u8(1).u53(-1)).toThrow(RangeError);
  expect(writer.discardPartialMessage().u8(2).takeMessage()).toEqual(Uint8Array.of(2));
});

test('a block that was read is independent of the source buffer and of later blocks', () => {
  const bytes = new ByteWriter()
    .writeSizedBytes(Uint8Array.of(1, 2))
    .writeSizedBytes(Uint8Array.of(3))
    .takeMessage();
  const reader = new ByteReader(bytes);
  const [first, second] = [reader.readSizedBytes(), reader.readSizedBytes()];
  bytes.fill(0);
  expect([first, second]).toEqual([Uint8Array.of(1, 2), Uint8Array.of(3)]);
});

test('strings round-trip on repeated reads from a Uint8Array or a Buffer', () => {
  const texts = [
    '',
    'n1',
    'n2',
    'key17',
    'zürich',
    '\u007f',
    '\u0080',
    '\ufeffvalue',
    'x'.repeat(64),
    'x'.repeat(65),
  ];
  const writer = new ByteWriter();
  for (let round = 0; round < 3; round++) for (const text of texts) writer.text(text);
  const bytes = writer.takeMessage();
  for (const reader of [new ByteReader(bytes), new ByteReader(Buffer.from(bytes))]) {
    for (let round = 0; round < 3; round++) {
      expect(texts.map(() => reader.text())).toEqual(texts);
    }
  }
});
