import fc from 'fast-check';
import { expect, test } from 'vitest';
import { DecodeError } from '../../lib/bytes.ts';
import type { CommandResult } from './result.ts';
import { type FrozenStateEncoder, READABLE_OBJECT_TYPES, StateMachine } from './state-machine.ts';
import { encodeTimestampedCommand, type TimestampedCommand } from './stamped-command.ts';
import { arbitraryCommand, SMALL_DOMAIN_GENERATORS } from './testing/arbitrary-commands.ts';
import { ReferenceStateMachine } from './testing/naive-machine.ts';

const KEYS = ['a', 'b', '1:a', ''] as const;

/** A generated log entry. Times mostly increase; session ids and tokens are earlier indexes. */
interface Step extends TimestampedCommand {
  readonly client: { readonly id: number; readonly sequence: number } | undefined;
}

const step: fc.Arbitrary<Step> = fc.record({
  timeMs: fc.nat(200),
  acknowledged: fc.oneof(fc.constant(0), fc.nat(4)),
  command: fc.oneof(
    arbitraryCommand(SMALL_DOMAIN_GENERATORS),
    // Extra sessions and locks, because random ids and tokens rarely match otherwise.
    fc.record({
      type: fc.constant('open-session' as const),
      expiryMs: fc.integer({ min: 20, max: 90 }),
    }),
    fc.record({
      type: fc.constant('acquire' as const),
      key: SMALL_DOMAIN_GENERATORS.key,
      owner: SMALL_DOMAIN_GENERATORS.value,
      ttlMs: fc.integer({ min: 10, max: 80 }),
    }),
  ),
  client: fc.option(fc.record({ id: fc.nat(40), sequence: fc.nat(6) }), { nil: undefined }),
});

const log = fc
  .array(step, { maxLength: 120 })
  .map((steps) =>
    steps.map((one, i): Step => ({ ...one, timeMs: Math.max(0, i * 3 - 50 + (one.timeMs % 60)) })),
  );

function apply(machine: StateMachine, index: number, { client, ...stamped }: Step): CommandResult {
  const data = encodeTimestampedCommand(stamped);
  return machine.apply({ index, data, ...(client === undefined ? {} : { client }) }).result;
}

function withoutText(result: CommandResult): CommandResult {
  return result.type === 'refused' ? { ...result, error: '' } : result;
}

function* readChunks(frozen: FrozenStateEncoder, bytesMax: number): Generator<Uint8Array> {
  for (let chunk = frozen.next(bytesMax); chunk !== undefined; chunk = frozen.next(bytesMax)) {
    yield chunk;
  }
}

function bytesOf(machine: StateMachine): string {
  using frozen = machine.freeze();
  return hexOf(readChunks(frozen, 100_000));
}

function hexOf(chunks: Iterable<Uint8Array>): string {
  return Array.from(chunks, (chunk) => Buffer.from(chunk).toString('hex')).join('');
}

function restore(chunks: Iterable<Uint8Array>): StateMachine {
  const restoring = StateMachine.createRestorer();
  for (const chunk of chunks) restoring.push(chunk);
  return restoring.finish();
}

test('the state machine matches a naive reference model in results, reads, expiry and sessions', () => {
  fc.assert(
    fc.property(log, (steps) => {
      const machine = new StateMachine();
      const naive = new ReferenceStateMachine();
      for (const [i, one] of steps.entries()) {
        const result = apply(machine, i + 1, one);
        expect(withoutText(result)).toEqual(naive.apply(i + 1, one, one.client));
        expect(machine.timeMs).toBe(naive.timeMs);
      }
      for (const key of KEYS) {
        for (const of of READABLE_OBJECT_TYPES)
          expect(machine.read(key, of)).toEqual(naive.read(key, of));
      }
    }),
    { numRuns: 500 },
  );
});

test('a state machine restored from a frozen state behaves like the original', () => {
  fc.assert(
    fc.property(log, fc.nat(120), fc.integer({ min: 1, max: 200 }), (steps, at, bytesMax) => {
      const machine = new StateMachine();
      for (const [i, one] of steps.slice(0, at).entries()) apply(machine, i + 1, one);
      const expected = bytesOf(machine);
      using frozen = machine.freeze();
      const chunks: Uint8Array[] = [];
      const rest = steps.slice(at);
      const results = rest.map((one, i) => {
        // The frozen state is read incrementally while commands are applied.
        const chunk = i % 3 === 0 ? frozen.next(bytesMax) : undefined;
        if (chunk !== undefined) chunks.push(chunk);
        return apply(machine, at + i + 1, one);
      });
      chunks.push(...readChunks(frozen, bytesMax));
      expect(hexOf(chunks), 'chunk sizes and later commands do not affect the bytes').toBe(
        expected,
      );
      const restored = restore(chunks);
      expect(bytesOf(restored)).toBe(expected);
      const again = rest.map((one, i) => apply(restored, at + i + 1, one));
      expect(again).toEqual(results);
      expect(bytesOf(restored), 'the two state machines stay identical').toBe(bytesOf(machine));
    }),
    { numRuns: 300 },
  );
});

test('a frozen state that is truncated, reordered or has trailing data is rejected', () => {
  fc.assert(
    fc.property(log, fc.nat(), (steps, cut) => {
      const machine = new StateMachine();
      for (const [i, one] of steps.entries()) apply(machine, i + 1, one);
      using frozen = machine.freeze();
      const chunks = [...readChunks(frozen, 1)];
      const whole = Buffer.from(hexOf(chunks), 'hex');
      expect(() => restore([whole.subarray(0, cut % whole.length)])).toThrow(DecodeError);
      expect(() => restore([whole, whole])).toThrow(DecodeError);
      expect(() => restore(chunks.toSpliced(cut % chunks.length, 1))).toThrow(DecodeError);
      if (chunks.length < 3) return;
      const at = cut % (chunks.length - 1);
      const [one, other] = [chunks[at], chunks[at + 1]];
      if (one === undefined || other === undefined) return;
      expect(() => restore(chunks.toSpliced(at, 2, other, one))).toThrow(DecodeError);
    }),
  );
});

test('a frozen state is returned in chunks of about the requested size', () => {
  const machine = new StateMachine();
  for (let i = 1; i <= 20_000; i++) {
    apply(machine, i, {
      timeMs: i,
      acknowledged: 0,
      client: undefined,
      command: { type: 'put', key: `key ${(i * 7919) % 20_000}`, value: 'v' },
    });
  }
  using frozen = machine.freeze();
  const sizes = Array.from(readChunks(frozen, 4096), (chunk) => chunk.length);
  expect(sizes.length).toBeGreaterThan(50);
  // A chunk exceeds the limit by at most one row.
  expect(Math.max(...sizes)).toBeLessThan(4096 + 32);
  expect(frozen.next(4096)).toBeUndefined();
});

test('a disposed frozen state returns no more chunks', () => {
  const machine = new StateMachine();
  const frozen = machine.freeze();
  frozen[Symbol.dispose]();
  expect(frozen.next(1000)).toBeUndefined();
});
