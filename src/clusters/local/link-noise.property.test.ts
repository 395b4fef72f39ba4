import { createHash } from 'node:crypto';
import fc from 'fast-check';
import { expect, onTestFinished, test, vi } from 'vitest';
import { defined } from '../../lib/assert.ts';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import { NoiseSource } from './link-noise.ts';
import {
  connectThrough,
  createTestLinkFixture,
  type RecordingSocket,
  type TestLinkFixture,
  waitForAssertion,
  waitForInFlightData,
} from './testing/link-ends.ts';

// The timeout allows for a busy machine.
vi.setConfig({ testTimeout: 120_000 });

const HOUR_NS = 3_600 * SECOND;

/** One end of a connection, whose bytes all differ by their position. */
class Stream {
  readonly end: RecordingSocket;
  readonly #sent: Buffer[] = [];
  readonly #received: Buffer[] = [];

  constructor(end: RecordingSocket) {
    this.end = end;
    end.socket.on('data', (chunk: Buffer) => this.#received.push(chunk));
  }

  send(outputLength: number): void {
    if (!this.end.socket.writable) return;
    const name = `${this.end.socket.localPort}/${this.end.socket.remotePort}/${this.#sent.length}`;
    const chunk = createHash('shake128', { outputLength }).update(name).digest();
    this.#sent.push(chunk);
    this.end.socket.write(chunk);
  }

  /** Returns whether all bytes of the sender have arrived. */
  expectPrefixOf(sender: Stream): boolean {
    const [sent, received] = [Buffer.concat(sender.#sent), Buffer.concat(this.#received)];
    expect(received.equals(sent.subarray(0, received.length))).toBe(true);
    return received.length === sent.length;
  }
}

const STEP = fc.oneof(
  {
    weight: 12,
    arbitrary: fc.record({
      type: fc.constant('send'),
      stream: fc.nat(5),
      bytes: fc.oneof(fc.integer({ min: 1, max: 300 }), fc.integer({ min: 1, max: 150_000 })),
    }),
  },
  fc.record({ type: fc.constant('close'), stream: fc.nat(5) }),
  fc.record({ type: fc.constantFrom('cut', 'delay', 'throttle', 'more-noise', 'heal') }),
);

test('under noise and other faults, each connection delivers a prefix of its bytes, in order', async () => {
  const link = await createTestLinkFixture();
  const { proxy } = link;
  const outcomes = { complete: 0, truncated: 0 };
  const noise = fc.record({
    probability: fc.constantFrom(0.05, 0.2, 0.5),
    holdNsMax: fc.constantFrom(5 * MILLISECOND, HOUR_NS),
    seed: fc.string(),
  });
  const steps = fc.array(STEP, { minLength: 20, maxLength: 60 });
  const property = fc.asyncProperty(noise, steps, async (strength, script) => {
    const pairs: (readonly [Stream, Stream])[] = [];
    for (let i = 0; i < 3; i++) {
      const { from, to } = await connectThrough(link);
      pairs.push([new Stream(from), new Stream(to)]);
    }
    const streams = pairs.flat();
    const heals: (() => void)[] = [];
    const addNoise = (): void => {
      const source = new NoiseSource({ ...strength, seed: strength.seed + heals.length });
      proxy.addNoise(source);
      heals.push(() => proxy.removeNoise(source));
    };
    const resetsBefore = proxy.traffic().noiseResets ?? 0;
    addNoise();
    for (const step of script) {
      if (step.type === 'send') streams[step.stream]?.send(step.bytes);
      else if (step.type === 'close') streams[step.stream]?.end.socket.end();
      else if (step.type === 'more-noise') addNoise();
      else if (step.type === 'heal') heals.splice(1).forEach((heal) => heal());
      else heals.push(addOtherFault(link, step.type));
      await new Promise(setImmediate);
    }
    for (const heal of heals) heal();
    for (const { end } of streams) end.socket.end();
    // The heal has released every hold, so each connection ends.
    await waitForAssertion(() => expect(streams.filter(({ end }) => !end.isClosed)).toEqual([]));
    const truncated = pairs.filter(([a, b]) =>
      [a.expectPrefixOf(b), b.expectPrefixOf(a)].includes(false),
    ).length;
    expect(truncated).toBeLessThanOrEqual((proxy.traffic().noiseResets ?? 0) - resetsBefore);
    outcomes.truncated += truncated;
    outcomes.complete += pairs.length - truncated;
  });
  await fc.assert(property, { numRuns: 40, endOnFailure: true });
  expect(Math.min(outcomes.complete, outcomes.truncated)).toBeGreaterThan(0);
  expect(proxy.traffic().noiseHolds).toBeGreaterThan(0);
});

/** Returns the heal. */
function addOtherFault({ proxy }: TestLinkFixture, type: 'cut' | 'delay' | 'throttle'): () => void {
  const [delay, throttle] = [{ delayNs: MILLISECOND, jitterNs: 0 }, { bytesPerSecond: 1e6 }];
  if (type === 'cut') {
    proxy.addCut();
    return () => proxy.removeCut();
  }
  if (type === 'delay') {
    proxy.addDelay(delay);
    return () => proxy.removeDelay(delay);
  }
  proxy.addThrottle(throttle);
  return () => proxy.removeThrottle(throttle);
}

/** Adds noise that acts on the next chunk only. A hold lasts until the heal. */
function actOnce(
  { proxy }: TestLinkFixture,
  type: 'hold' | 'reset-before' | 'reset-after',
): NoiseSource {
  const source = new NoiseSource({ probability: 0, holdNsMax: HOUR_NS, seed: '' });
  const draw = vi.spyOn(source, 'draw');
  onTestFinished(() => draw.mockRestore());
  draw.mockReturnValueOnce({ type, holdMs: HOUR_NS / MILLISECOND, source });
  proxy.addNoise(source);
  return source;
}

test('a hold delays one direction of one connection, with its FIN, until its own heal', async () => {
  const link = await createTestLinkFixture();
  const [held, other] = [await connectThrough(link), await connectThrough(link)];
  const source = actOnce(link, 'hold');
  held.from.socket.end('-held');
  await waitForAssertion(() => expect(link.proxy.traffic().noiseHolds).toBe(1));
  link.proxy.removeNoise(actOnce(link, 'hold'));
  addOtherFault(link, 'delay')();
  held.to.socket.write('-back');
  other.from.socket.write('-other');
  await waitForAssertion(() =>
    expect([held.from.text, other.to.text]).toEqual(['welcome-back', 'hello-other']),
  );
  expect([held.to.text, held.to.hasFin]).toEqual(['hello', false]);
  link.proxy.removeNoise(source);
  await waitForAssertion(() =>
    expect([held.to.text, held.to.hasFin]).toEqual(['hello-held', true]),
  );
});

test.each([
  ['reset-before', 'hello'],
  ['reset-after', 'hello-data'],
] as const)('%s waits for the heal of a cut, and ends only its connection', async (type, text) => {
  const link = await createTestLinkFixture();
  const [{ from, to }, other] = [await connectThrough(link), await connectThrough(link)];
  actOnce(link, type);
  link.proxy.addCut();
  from.socket.write('-data');
  await waitForInFlightData();
  expect([from.isClosed, to.isClosed]).toEqual([false, false]);
  link.proxy.removeCut();
  // Node.js may report a reset that directly follows data as the end of the stream.
  await waitForAssertion(() =>
    expect([from.error, to.isClosed || to.hasFin]).toEqual(['ECONNRESET', true]),
  );
  expect(to.text).toBe(text);
  other.from.socket.write('-other');
  await waitForAssertion(() => expect(other.to.text).toBe('hello-other'));
  expect(link.proxy.traffic()).toMatchObject({ noiseResets: 1, noiseHolds: 0, resets: 0 });
});

test('a seed fixes the actions, which follow the probability and the longest hold', () => {
  const draw = (seed: string) => {
    const source = new NoiseSource({ probability: 0.1, holdNsMax: SECOND, seed });
    return Array.from({ length: 20_000 }, () => source.draw()).filter((one) => one !== undefined);
  };
  const actions = draw('a');
  expect(JSON.stringify(draw('a'))).toBe(JSON.stringify(actions));
  expect(JSON.stringify(draw('b'))).not.toBe(JSON.stringify(actions));
  const shares = Object.entries(Object.groupBy(actions, ({ type }) => type)).map(([type, all]) => [
    type,
    Math.round(all.length / 500) * 2.5,
  ]);
  expect(Object.fromEntries(shares)).toEqual({ hold: 5, 'reset-before': 2.5, 'reset-after': 2.5 });
  const holdsMs = actions.flatMap((one) => (one.type === 'hold' ? one.holdMs : []));
  holdsMs.sort((a, b) => a - b);
  const at = (share: number) =>
    defined(holdsMs[Math.floor(share * (holdsMs.length - 1))], 'a hold');
  // The median of a log-uniform hold from 2 ms to 1 s is 45 ms.
  expect([at(0) >= 2, at(0.5) > 30 && at(0.5) < 60, at(1) > 900 && at(1) <= 1000]).not.toContain(
    false,
  );
});
