import { createHash, randomBytes } from 'node:crypto';
import { connect, type Socket } from 'node:net';
import { expect, test, vi } from 'vitest';
import { LinkProxy } from './link-proxy.ts';
import { HOST } from './protocol.ts';
import {
  connectThrough,
  connectToLinkPort,
  RecordingSocket,
  waitForInFlightData,
  createTestLinkFixture,
  waitForAssertion,
} from './testing/link-ends.ts';

// The timeout allows for a busy machine.
vi.setConfig({ testTimeout: 60_000 });

test('a link forwards data and half-closes in both directions, and counts the bytes', async () => {
  const link = await createTestLinkFixture();
  const { from, to } = await connectThrough(link);
  from.socket.end('bye');
  await waitForAssertion(() => expect([to.text, to.hasFin]).toEqual(['hellobye', true]));
  to.socket.end('so long');
  await waitForAssertion(() => expect([from.text, from.hasFin]).toEqual(['welcomeso long', true]));
  await waitForAssertion(() => expect([from.isClosed, to.isClosed]).toEqual([true, true]));
  expect([from.error, to.error]).toEqual([undefined, undefined]);
  expect(link.proxy.traffic()).toEqual({
    forwardedBytes: 22,
    heldBytes: 0,
    lostResponses: 0,
    noiseHolds: 0,
    noiseResets: 0,
    delayedBytes: 0,
    throttledBytes: 0,
    connections: 1,
    resets: 0,
  });
});

test('several megabytes in both directions arrive intact and in order despite repeated cuts', async () => {
  const link = await createTestLinkFixture();
  const { from, to } = await connectThrough(link);
  const rounds = 12;
  const roundBytes = 512 * 1024;
  const [forth, back] = [randomBytes(rounds * roundBytes), randomBytes(rounds * roundBytes)];
  const write = (socket: Socket, data: Buffer): void => {
    // Use an odd write size, so that chunks do not align with any buffer.
    for (let at = 0; at < data.length; at += 7_919) socket.write(data.subarray(at, at + 7_919));
  };
  let isCutDue = false;
  let heldBefore = 0;
  // Cut in mid-stream, as soon as the first bytes of a round arrive.
  const cutInTheMiddle = (): void => {
    if (!isCutDue) return;
    isCutDue = false;
    heldBefore = link.proxy.traffic().heldBytes;
    link.proxy.addCut();
  };
  from.socket.on('data', cutInTheMiddle);
  to.socket.on('data', cutInTheMiddle);
  const greetings = 'hello'.length + 'welcome'.length;
  for (let round = 0; round < rounds; round++) {
    const all = greetings + 2 * (round + 1) * roundBytes;
    const half = round * roundBytes + roundBytes / 2;
    isCutDue = true;
    write(from.socket, forth.subarray(round * roundBytes, half));
    write(to.socket, back.subarray(round * roundBytes, half));
    await waitForAssertion(() => expect(link.proxy.isCut).toBe(true));
    // Part of the first halves has crossed. The second halves must wait for the heal.
    write(from.socket, forth.subarray(half, (round + 1) * roundBytes));
    write(to.socket, back.subarray(half, (round + 1) * roundBytes));
    await waitForAssertion(() =>
      expect(link.proxy.traffic().heldBytes).toBeGreaterThan(heldBefore),
    );
    expect(from.bytes + to.bytes).toBeLessThan(all);
    link.proxy.removeCut();
    await waitForAssertion(() => expect(from.bytes + to.bytes).toBe(all));
  }
  from.socket.end();
  to.socket.end();
  await waitForAssertion(() => expect([from.hasFin, to.hasFin]).toEqual([true, true]));
  const sha = (...options: (string | Buffer)[]): string =>
    options.reduce((hash, part) => hash.update(part), createHash('sha256')).digest('hex');
  expect(to.digest()).toBe(sha('hello', forth));
  expect(from.digest()).toBe(sha('welcome', back));
});

test('no data crosses a cut link in either direction, and the heal delivers all of it', async () => {
  const link = await createTestLinkFixture();
  const { from, to } = await connectThrough(link);
  link.proxy.addCut();
  from.socket.write('-request');
  to.socket.write('-answer');
  await waitForAssertion(() => expect(link.proxy.traffic().heldBytes).toBe(15));
  await waitForInFlightData();
  expect([to.text, from.text]).toEqual(['hello', 'welcome']);
  expect(link.proxy.traffic().forwardedBytes).toBe(12);
  link.proxy.removeCut();
  await waitForAssertion(() =>
    expect([to.text, from.text]).toEqual(['hello-request', 'welcome-answer']),
  );
});

test('a cut holds the bytes that the proxy has read but not yet written', async () => {
  const link = await createTestLinkFixture();
  const { from, to } = await connectThrough(link);
  // `to` stops reading, so that data accumulates in the proxy.
  to.socket.pause();
  from.socket.write(randomBytes(32 * 1024 * 1024));
  let [last, repeats] = [-1, 0];
  await waitForAssertion(() => {
    const now = link.proxy.traffic().forwardedBytes;
    repeats = now === last ? repeats + 1 : 0;
    last = now;
    expect(repeats).toBeGreaterThan(10);
  });
  link.proxy.addCut();
  const crossed = link.proxy.traffic().forwardedBytes - 'welcome'.length;
  expect(link.proxy.traffic().heldBytes).toBeGreaterThan(0);
  to.socket.resume();
  await waitForInFlightData();
  // Only the kernel's buffers and the chunk that was being written arrive.
  await waitForAssertion(() => expect(to.bytes).toBe(crossed));
  await waitForInFlightData();
  expect(to.bytes).toBe(crossed);
  link.proxy.removeCut();
  await waitForAssertion(() => expect(to.bytes).toBe(32 * 1024 * 1024 + 5));
});

test('a cut link applies back-pressure by no longer reading', async () => {
  const link = await createTestLinkFixture();
  const { from } = await connectThrough(link);
  link.proxy.addCut();
  from.socket.write(randomBytes(64 * 1024 * 1024));
  await waitForAssertion(() => expect(link.proxy.traffic().heldBytes).toBeGreaterThan(60_000));
  await waitForInFlightData();
  expect(link.proxy.traffic().heldBytes).toBeLessThan(256 * 1024);
  expect(from.socket.writableLength).toBeGreaterThan(0);
});

test('a FIN does not cross during a cut, and follows the held bytes at the heal', async () => {
  const link = await createTestLinkFixture();
  const { from, to } = await connectThrough(link);
  link.proxy.addCut();
  from.socket.end('-last');
  await waitForAssertion(() => expect(link.proxy.traffic().heldBytes).toBe(5));
  await waitForInFlightData();
  expect([to.text, to.hasFin]).toEqual(['hello', false]);
  link.proxy.removeCut();
  await waitForAssertion(() => expect([to.text, to.hasFin]).toEqual(['hello-last', true]));
  expect(to.error).toBeUndefined();
});

test('an RST does not cross during a cut, and resets the other side at the heal', async () => {
  for (const victim of ['from', 'to'] as const) {
    const link = await createTestLinkFixture();
    const ends = await connectThrough(link);
    const other = victim === 'from' ? ends.to : ends.from;
    link.proxy.addCut();
    ends[victim].socket.resetAndDestroy();
    await waitForInFlightData();
    expect([other.hasFin, other.error, other.isClosed]).toEqual([false, undefined, false]);
    link.proxy.removeCut();
    await waitForAssertion(() =>
      expect([other.hasFin, other.error]).toEqual([false, 'ECONNRESET']),
    );
  }
});

test('a stream that lost data during a cut is reset instead of continuing after a gap', async () => {
  const link = await createTestLinkFixture();
  const { from, to } = await connectThrough(link);
  link.proxy.addCut();
  from.socket.write('-lost');
  await waitForAssertion(() => expect(link.proxy.traffic().heldBytes).toBe(5));
  from.socket.resetAndDestroy();
  await waitForInFlightData();
  link.proxy.removeCut();
  await waitForAssertion(() => expect(to.error).toBe('ECONNRESET'));
  expect(to.text).toBe('hello');
});

test('a link works after the heal even if both sides of a connection closed during the cut', async () => {
  const link = await createTestLinkFixture();
  const { from, to } = await connectThrough(link);
  link.proxy.addCut();
  from.socket.destroy();
  to.socket.destroy();
  await waitForInFlightData();
  link.proxy.removeCut();
  const next = await connectThrough(link);
  expect(next.to.error).toBeUndefined();
});

test('connections opened during a cut are held and reach the destination after the heal', async () => {
  const link = await createTestLinkFixture();
  link.proxy.addCut();
  const from = await connectToLinkPort(link.port);
  from.socket.write('knock');
  const silent = await connectToLinkPort(link.port);
  silent.socket.end();
  await waitForAssertion(() => expect(link.proxy.traffic().heldBytes).toBe(5));
  await waitForInFlightData();
  expect(link.server.ends).toEqual([]);
  link.proxy.removeCut();
  await waitForAssertion(() => expect(link.server.ends.map((end) => end.text)).toEqual(['knock']));
  // The connection that closed without data is ended and never reaches the destination.
  await waitForAssertion(() => expect([silent.hasFin, silent.isClosed]).toEqual([true, true]));
  expect(link.server.ends.length).toBe(1);
});

test('a link with overlapping cuts reopens when the last cut is healed', async () => {
  const link = await createTestLinkFixture();
  const { from, to } = await connectThrough(link);
  link.proxy.addCut();
  link.proxy.addCut();
  from.socket.write('!');
  await waitForAssertion(() => expect(link.proxy.traffic().heldBytes).toBe(1));
  link.proxy.removeCut();
  expect(link.proxy.isCut).toBe(true);
  await waitForInFlightData();
  expect(to.text).toBe('hello');
  link.proxy.removeCut();
  await waitForAssertion(() => expect(to.text).toBe('hello!'));
});

test('connections to a stopped node are reset, even if the node stopped during a cut', async () => {
  const link = await createTestLinkFixture();
  const { from } = await connectThrough(link);
  link.proxy.addCut();
  const held = await connectToLinkPort(link.port);
  held.socket.write('anyone?');
  link.server.close();
  await waitForInFlightData();
  expect([from.hasFin, from.isClosed, held.isClosed]).toEqual([false, false, false]);
  link.proxy.removeCut();
  await waitForAssertion(() => expect(from.hasFin || from.isClosed).toBe(true));
  await waitForAssertion(() => expect(held.error).toBe('ECONNRESET'));
  const late = connect({ host: HOST, port: link.port });
  const end = new RecordingSocket(late);
  await waitForAssertion(() => expect(end.error).toBe('ECONNRESET'));
});

test('disposing of a link proxy resets open connections and frees the port', async () => {
  const link = await createTestLinkFixture();
  const { from, to } = await connectThrough(link);
  await link.proxy[Symbol.asyncDispose]();
  await waitForAssertion(() =>
    expect([from.error, to.error]).toEqual(['ECONNRESET', 'ECONNRESET']),
  );
  const again = await LinkProxy.listen(link);
  await again[Symbol.asyncDispose]();
});
