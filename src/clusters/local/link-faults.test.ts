import { createHash, randomBytes } from 'node:crypto';
import { expect, test, vi } from 'vitest';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import type { Throttle } from './link-gate.ts';
import { PACKET_BYTES } from './link-pipe.ts';
import {
  connectThrough,
  connectToLinkPort,
  waitForInFlightData,
  createTestLinkFixture,
  waitForAssertion,
} from './testing/link-ends.ts';

// The timeout allows for a busy machine.
vi.setConfig({ testTimeout: 60_000 });

/** A delay longer than any test, so data that arrives was not subject to it. */
const VERY_LONG_DELAY = { delayNs: 3_600 * SECOND, jitterNs: 600 * SECOND };
const SHORT_DELAY = { delayNs: 20 * MILLISECOND, jitterNs: 20 * MILLISECOND };

test('a slow link delivers all data in order in both directions and counts it as delayed', async () => {
  const link = await createTestLinkFixture();
  const { from, to } = await connectThrough(link);
  link.proxy.addDelay(SHORT_DELAY);
  to.socket.on('data', (chunk) => to.socket.write(chunk));
  let sent = '';
  for (let i = 0; i < 40; i++) {
    from.socket.write(`${i},`);
    sent += `${i},`;
    // Send separate chunks, so that each gets its own jitter.
    await new Promise((resolve) => setImmediate(resolve));
  }
  from.socket.end();
  await waitForAssertion(() => expect(from.text).toBe(`welcome${sent}`));
  expect(to.text).toBe(`hello${sent}`);
  expect(link.proxy.traffic()).toMatchObject({ delayedBytes: 2 * sent.length, heldBytes: 0 });
});

test("removing a link's delay immediately delivers the waiting data and then the FIN", async () => {
  const link = await createTestLinkFixture();
  const { from, to } = await connectThrough(link);
  link.proxy.addDelay(VERY_LONG_DELAY);
  from.socket.write('-one');
  await waitForInFlightData();
  from.socket.end('-two');
  to.socket.write('-back');
  await waitForInFlightData();
  expect([to.text, to.hasFin, from.text]).toEqual(['hello', false, 'welcome']);
  link.proxy.removeDelay(VERY_LONG_DELAY);
  await waitForAssertion(() => expect([to.text, to.hasFin]).toEqual(['hello-one-two', true]));
  await waitForAssertion(() => expect(from.text).toBe('welcome-back'));
  // Bytes that were released early do not count as delayed.
  expect(link.proxy.traffic().delayedBytes).toBe(0);
});

test('the longest delay on a link applies, and removing it reschedules waiting data', async () => {
  const link = await createTestLinkFixture();
  const { from, to } = await connectThrough(link);
  link.proxy.addDelay(SHORT_DELAY);
  link.proxy.addDelay(VERY_LONG_DELAY);
  const even = { ...SHORT_DELAY };
  link.proxy.addDelay(even);
  from.socket.write('!');
  await waitForInFlightData();
  link.proxy.removeDelay(even);
  await waitForInFlightData();
  expect(to.text).toBe('hello');
  link.proxy.removeDelay(VERY_LONG_DELAY);
  await waitForAssertion(() => expect(to.text).toBe('hello!'));
  expect(link.proxy.traffic().delayedBytes).toBe(1);
  link.proxy.removeDelay(SHORT_DELAY);
  from.socket.write('?');
  await waitForAssertion(() => expect(to.text).toBe('hello!?'));
  expect(link.proxy.traffic().delayedBytes).toBe(1);
});

test('a cut holds delayed data even after its delay has passed or been removed', async () => {
  const link = await createTestLinkFixture();
  const { from, to } = await connectThrough(link);
  link.proxy.addDelay(SHORT_DELAY);
  link.proxy.addCut();
  from.socket.write('-held');
  await waitForAssertion(() => expect(link.proxy.traffic().heldBytes).toBe(5));
  await waitForInFlightData();
  link.proxy.removeDelay(SHORT_DELAY);
  await waitForInFlightData();
  expect(to.text).toBe('hello');
  link.proxy.addDelay(VERY_LONG_DELAY);
  link.proxy.removeCut();
  await waitForAssertion(() => expect(to.text).toBe('hello-held'));
  from.socket.write('-late');
  await waitForInFlightData();
  link.proxy.addCut();
  expect(link.proxy.traffic().heldBytes).toBe(10);
  link.proxy.removeCut();
  await waitForInFlightData();
  expect(to.text).toBe('hello-held');
  link.proxy.removeDelay(VERY_LONG_DELAY);
  await waitForAssertion(() => expect(to.text).toBe('hello-held-late'));
});

test('a slow link buffers a few megabytes and then applies back-pressure', async () => {
  const link = await createTestLinkFixture();
  const { from, to } = await connectThrough(link);
  link.proxy.addDelay(VERY_LONG_DELAY);
  const bytes = 64 * 1024 * 1024;
  from.socket.write(randomBytes(bytes));
  // An instantaneous cut counts the waiting bytes as held and has no other effect.
  const waiting = (): number => {
    const before = link.proxy.traffic().heldBytes;
    link.proxy.addCut();
    link.proxy.removeCut();
    return link.proxy.traffic().heldBytes - before;
  };
  await waitForAssertion(() => expect(waiting()).toBeGreaterThanOrEqual(4 * 1024 * 1024));
  await waitForInFlightData();
  expect(waiting()).toBeLessThan(5 * 1024 * 1024);
  expect(from.socket.writableLength).toBeGreaterThan(0);
  expect(to.bytes).toBe('hello'.length);
  link.proxy.removeDelay(VERY_LONG_DELAY);
  await waitForAssertion(() => expect(to.bytes).toBe('hello'.length + bytes));
});

test('a slow link delays an RST like any data', async () => {
  for (const victim of ['from', 'to'] as const) {
    const link = await createTestLinkFixture();
    const ends = await connectThrough(link);
    const other = victim === 'from' ? ends.to : ends.from;
    link.proxy.addDelay(VERY_LONG_DELAY);
    link.proxy.addDelay(SHORT_DELAY);
    ends[victim].socket.resetAndDestroy();
    await waitForInFlightData();
    expect([other.hasFin, other.error, other.isClosed]).toEqual([false, undefined, false]);
    link.proxy.removeDelay(VERY_LONG_DELAY);
    await waitForAssertion(() =>
      expect([other.hasFin, other.error]).toEqual([false, 'ECONNRESET']),
    );
  }
});

test('a link reset closes every connection on both sides and allows new connections', async () => {
  const link = await createTestLinkFixture();
  const connections = [await connectThrough(link), await connectThrough(link)];
  expect(link.proxy.resetConnections()).toBe(2);
  for (const { from, to } of connections) {
    await waitForAssertion(() =>
      expect([from.error, to.error]).toEqual(['ECONNRESET', 'ECONNRESET']),
    );
  }
  const next = await connectThrough(link);
  expect([next.from.error, next.to.error]).toEqual([undefined, undefined]);
  expect(link.proxy.traffic()).toMatchObject({ connections: 3, resets: 2 });
});

test('a link reset is immediate on a slow link and drops the data in flight', async () => {
  const link = await createTestLinkFixture();
  const { from, to } = await connectThrough(link);
  link.proxy.addDelay(VERY_LONG_DELAY);
  from.socket.write('-lost');
  await waitForInFlightData();
  expect(link.proxy.resetConnections()).toBe(1);
  await waitForAssertion(() =>
    expect([from.error, to.error]).toEqual(['ECONNRESET', 'ECONNRESET']),
  );
  expect(to.text).toBe('hello');
});

test('a reset of a cut link happens once at the heal, also for connections opened during the cut', async () => {
  const link = await createTestLinkFixture();
  const { from, to } = await connectThrough(link);
  link.proxy.addCut();
  const held = await connectToLinkPort(link.port);
  held.socket.write('knock');
  await waitForAssertion(() => expect(link.proxy.traffic().heldBytes).toBe(5));
  expect(link.proxy.resetConnections()).toBe(0);
  expect(link.proxy.resetConnections()).toBe(0);
  await waitForInFlightData();
  for (const end of [from, to, held]) {
    expect([end.hasFin, end.error, end.isClosed]).toEqual([false, undefined, false]);
  }
  expect(link.proxy.traffic().resets).toBe(0);
  link.proxy.removeCut();
  for (const end of [from, to, held]) {
    await waitForAssertion(() => expect(end.error).toBe('ECONNRESET'));
  }
  expect(link.proxy.traffic()).toMatchObject({ connections: 2, resets: 2 });
  expect(link.server.ends.length).toBe(1);
});

test('an RST that a node sent during a cut is not counted as an injected reset', async () => {
  const link = await createTestLinkFixture();
  const { from, to } = await connectThrough(link);
  link.proxy.addCut();
  from.socket.resetAndDestroy();
  await waitForInFlightData();
  expect(link.proxy.resetConnections()).toBe(0);
  link.proxy.removeCut();
  await waitForAssertion(() => expect(to.error).toBe('ECONNRESET'));
  expect(link.proxy.traffic().resets).toBe(0);
});

/** At this rate, each byte occupies the link for a second. */
const ONE_BYTE_PER_SECOND: Throttle = { bytesPerSecond: 1 };
const GREETING_BYTES = 'hello'.length;

test('a throttled link sends one packet at a time, and the rest as soon as the throttle is removed', async () => {
  const link = await createTestLinkFixture();
  const { from, to } = await connectThrough(link);
  link.proxy.addThrottle(ONE_BYTE_PER_SECOND);
  from.socket.end(randomBytes(PACKET_BYTES * 3));
  to.socket.write('-back');
  // The first packet is sent immediately and occupies the link for longer than the test.
  await waitForAssertion(() => expect(to.bytes).toBe(GREETING_BYTES + PACKET_BYTES));
  await waitForAssertion(() => expect(from.text).toBe('welcome-back'));
  await waitForInFlightData();
  expect([to.bytes, to.hasFin]).toEqual([GREETING_BYTES + PACKET_BYTES, false]);
  expect(link.proxy.traffic().throttledBytes).toBe(0);
  link.proxy.removeThrottle(ONE_BYTE_PER_SECOND);
  await waitForAssertion(() =>
    expect([to.bytes, to.hasFin]).toEqual([GREETING_BYTES + 3 * PACKET_BYTES, true]),
  );
});

test('the lowest bandwidth limit applies, and throttled data is counted and arrives intact', async () => {
  const link = await createTestLinkFixture();
  const { from, to } = await connectThrough(link);
  link.proxy.addThrottle({ bytesPerSecond: 1e9 });
  link.proxy.addThrottle({ bytesPerSecond: 1e6 });
  const all = randomBytes(PACKET_BYTES * 10);
  from.socket.write(all);
  await waitForAssertion(() => expect(to.bytes).toBe(GREETING_BYTES + all.length));
  expect(to.digest()).toBe(createHash('sha256').update('hello').update(all).digest('hex'));
  // All packets count except those that found the link idle, such as the first.
  expect(link.proxy.traffic().throttledBytes).toBeGreaterThan(PACKET_BYTES);
  expect(link.proxy.traffic().delayedBytes).toBe(0);
  link.proxy.addThrottle(ONE_BYTE_PER_SECOND);
  // These bytes occupy the link for longer than the test.
  const long = 'x'.repeat(120);
  from.socket.write(long);
  const bytes = GREETING_BYTES + all.length + long.length;
  await waitForAssertion(() => expect(to.bytes).toBe(bytes));
  from.socket.write('!');
  await waitForInFlightData();
  expect(to.bytes).toBe(bytes);
  link.proxy.removeThrottle(ONE_BYTE_PER_SECOND);
  await waitForAssertion(() => expect(to.bytes).toBe(bytes + 1));
});

test('a fault adds to the round-trip time, and only its delay is counted', async () => {
  const link = await createTestLinkFixture(60 * MILLISECOND);
  const { from, to } = await connectThrough(link);
  to.socket.on('data', (chunk) => to.socket.write(chunk));
  // A busy machine cannot break a lower bound.
  const echoMs = async (): Promise<number> => {
    const startMs = performance.now();
    from.socket.write('x');
    await new Promise((resolve) => from.socket.once('data', resolve));
    return performance.now() - startMs;
  };
  const delay = { delayNs: 20 * MILLISECOND, jitterNs: 0 };
  link.proxy.addDelay(delay);
  expect(await echoMs()).toBeGreaterThanOrEqual(100);
  link.proxy.removeDelay(delay);
  expect(await echoMs()).toBeGreaterThanOrEqual(60);
  expect(link.proxy.traffic().delayedBytes).toBe(2);
});

test('no heal delivers data or a FIN before half of the round-trip time', async () => {
  const link = await createTestLinkFixture(3_600 * SECOND);
  link.proxy.addDelay(SHORT_DELAY);
  (await connectToLinkPort(link.port)).socket.write('early');
  (await connectToLinkPort(link.port)).socket.end();
  await waitForAssertion(() => expect(link.server.ends).toHaveLength(2));
  await waitForInFlightData();
  link.proxy.addCut();
  link.proxy.removeDelay(SHORT_DELAY);
  link.proxy.removeCut();
  await waitForInFlightData();
  for (const end of link.server.ends) expect([end.text, end.hasFin]).toEqual(['', false]);
});
