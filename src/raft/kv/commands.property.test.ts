import fc from 'fast-check';
import { expect, test } from 'vitest';
import { ByteReader, ByteWriter, DecodeError } from '../../lib/bytes.ts';
import { decodeCommand, encodeCommand } from './commands.ts';
import { type JsonResponseValue, readJsonValue, writeJsonValue } from './datum.ts';
import { readResult, type CommandResult, writeResult } from './result.ts';
import { decodeTimestampedCommand, encodeTimestampedCommand } from './stamped-command.ts';
import {
  FULL_RANGE_GENERATORS,
  arbitraryCommand,
  arbitraryTimestampedCommand,
} from './testing/arbitrary-commands.ts';

const datum: fc.Arbitrary<JsonResponseValue> = fc.letrec<{ datum: JsonResponseValue }>((tie) => ({
  datum: fc.oneof(
    { maxDepth: 3 },
    fc.constantFrom(null, true, false),
    fc.string({ unit: 'binary' }),
    fc.maxSafeInteger(),
    fc.array(tie('datum'), { maxLength: 3 }),
    fc.dictionary(fc.string(), tie('datum'), { maxKeys: 3, noNullPrototype: true }),
  ),
})).datum;

const result: fc.Arbitrary<CommandResult> = fc.oneof(
  fc.record({ type: fc.constant('done' as const), applied: fc.boolean(), value: datum }),
  fc.record({
    type: fc.constant('refused' as const),
    reason: fc.constantFrom('conflict' as const, 'session' as const),
    error: fc.string(),
  }),
);

test('a command round-trips through its encoding', () => {
  fc.assert(
    fc.property(arbitraryCommand(FULL_RANGE_GENERATORS), (command) => {
      expect(decodeCommand(encodeCommand(command))).toEqual(command);
    }),
  );
});

test('a timestamped command and a result round-trip through their encodings', () => {
  fc.assert(
    fc.property(arbitraryTimestampedCommand(FULL_RANGE_GENERATORS), result, (one, outcome) => {
      expect(decodeTimestampedCommand(encodeTimestampedCommand(one))).toEqual(one);
      const writer = new ByteWriter();
      writeResult(writer, outcome);
      expect(readResult(new ByteReader(writer.viewWrittenBytes()))).toEqual(outcome);
    }),
  );
});

test('an entry of the old format without a timestamp decodes with time 0', () => {
  fc.assert(
    fc.property(arbitraryCommand(FULL_RANGE_GENERATORS), (command) => {
      const read = decodeTimestampedCommand(encodeCommand(command));
      expect(read).toEqual({ timeMs: 0, acknowledged: 0, command });
    }),
  );
  const put = Uint8Array.of(0, 0, 0, 0, 1, 107, 0, 0, 0, 1, 118);
  expect(decodeTimestampedCommand(put).command).toEqual({ type: 'put', key: 'k', value: 'v' });
});

test('a command that is truncated or has trailing bytes is rejected', () => {
  fc.assert(
    fc.property(arbitraryTimestampedCommand(FULL_RANGE_GENERATORS), fc.nat(), (one, cut) => {
      for (const bytes of [encodeTimestampedCommand(one), encodeCommand(one.command)]) {
        expect(() => decodeTimestampedCommand(bytes.slice(0, cut % bytes.length))).toThrow(
          DecodeError,
        );
        expect(() => decodeTimestampedCommand(Uint8Array.from([...bytes, 0]))).toThrow(DecodeError);
      }
    }),
  );
});

test('decoding arbitrary bytes returns a command or throws only DecodeError', () => {
  const anyBytes = fc.oneof(
    fc.uint8Array(),
    fc
      .tuple(fc.constantFrom(0, 5, 10, 0x81, 0x82), fc.uint8Array({ maxLength: 200 }))
      .map(([first, rest]) => Uint8Array.of(first, ...rest)),
  );
  fc.assert(
    fc.property(anyBytes, (bytes) => {
      let refusal: unknown;
      try {
        decodeTimestampedCommand(bytes);
      } catch (error) {
        refusal = error;
      }
      expect(refusal === undefined || refusal instanceof DecodeError).toBe(true);
    }),
    { numRuns: 1000 },
  );
});

test('decoding rejects an excessively nested value', () => {
  const writer = new ByteWriter();
  for (let depth = 0; depth < 100_000; depth++) writer.u8(6).u32(1);
  expect(() => readJsonValue(new ByteReader(writer.viewWrittenBytes()))).toThrow(DecodeError);
  writeJsonValue(writer.discardPartialMessage(), [[[['deep']]]]);
  expect(readJsonValue(new ByteReader(writer.viewWrittenBytes()))).toEqual([[[['deep']]]]);
});
