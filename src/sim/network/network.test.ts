import { expect, test } from 'vitest';
import { nodeId as name } from '../../contracts/names.ts';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import { makeRandom } from '../../lib/prng.ts';
import { LINK_LATENCY_RANGE, NetworkFixture } from '../testing/network-fixture.ts';

const n = (number: number) => name(`n${number}`);
const link = (from: number, to: number) => ({ from: n(from), to: n(to) });
const range = (first: number, last: number) =>
  Array.from({ length: last - first + 1 }, (_, i) => first + i);

/** Creates a network and waits until all nodes are connected. */
async function connected(size = 2, options?: { bufferBytes?: number }): Promise<NetworkFixture> {
  const lone = new NetworkFixture('connected', size, options);
  await lone.advanceTime(2 * LINK_LATENCY_RANGE.maxNs);
  return lone;
}

test('messages arrive in order, once each, within the latency range', async () => {
  const lone = await connected(3);
  const sentAtNs = lone.sim.now();
  for (const number of range(1, 50)) {
    expect(lone.send('n1', 'n2', number)).toBe(true);
    expect(lone.send('n2', 'n1', 100 + number)).toBe(true);
  }
  await lone.advanceTime(SECOND);
  expect(lone.receivedPayloads('n1', 'n2')).toEqual(range(1, 50));
  expect(lone.receivedPayloads('n2', 'n1')).toEqual(range(101, 150));
  expect(lone.receivedPayloads('n1', 'n3')).toEqual([]);
  for (const { atNs } of lone.received) {
    expect(atNs).toBeGreaterThanOrEqual(sentAtNs + LINK_LATENCY_RANGE.minNs);
    expect(atNs).toBeLessThanOrEqual(sentAtNs + LINK_LATENCY_RANGE.maxNs);
  }
});

test('send returns false until the connection is established', async () => {
  const lone = new NetworkFixture('early', 2);
  expect(lone.send('n1', 'n2', 1)).toBe(false);
  await lone.advanceTime(2 * LINK_LATENCY_RANGE.maxNs);
  expect(lone.send('n1', 'n2', 2)).toBe(true);
  await lone.advanceTime(SECOND);
  expect(lone.receivedPayloads('n1', 'n2')).toEqual([2]);
});

test('a link redials a stopped peer until the peer is back', async () => {
  const lone = await connected();
  lone.stop('n2', 'down');
  await lone.advanceTime(3 * SECOND);
  expect(lone.send('n1', 'n2', 1)).toBe(false);
  const made = lone.countEvents('connection-made');
  lone.start('n2');
  // Wait for the longest backoff of the real transport plus a round trip.
  await lone.advanceTime(500 * MILLISECOND + 2 * LINK_LATENCY_RANGE.maxNs);
  expect(lone.countEvents('connection-made')).toBe(made + 2);
  expect(lone.send('n1', 'n2', 2)).toBe(true);
  expect(lone.send('n2', 'n1', 3)).toBe(true);
  await lone.advanceTime(SECOND);
  expect([lone.receivedPayloads('n1', 'n2'), lone.receivedPayloads('n2', 'n1')]).toEqual([
    [2],
    [3],
  ]);
});

test('messages in flight to a dying process are lost, and the sender receives a reset', async () => {
  const lone = await connected();
  lone.send('n1', 'n2', 1);
  const diedAtNs = lone.sim.now();
  lone.stop('n2', 'down');
  expect(lone.send('n1', 'n2', 2), 'the sender has not seen the reset yet').toBe(true);
  await lone.advanceTime(LINK_LATENCY_RANGE.maxNs);
  expect(lone.disconnected).toHaveLength(1);
  expect(lone.disconnected[0]).toMatchObject({ node: 'n1', peer: 'n2' });
  expect(lone.disconnected[0]?.atNs).toBeGreaterThanOrEqual(diedAtNs + LINK_LATENCY_RANGE.minNs);
  expect(lone.send('n1', 'n2', 3)).toBe(false);
  lone.start('n2');
  await lone.advanceTime(2 * SECOND);
  expect(lone.received).toEqual([]);
  expect(lone.countEvents('message-dropped')).toBe(2);
});

test('messages sent before a process died are still delivered by its kernel', async () => {
  const lone = await connected();
  for (const number of range(1, 5)) lone.send('n1', 'n2', number);
  lone.stop('n1', 'down');
  await lone.advanceTime(SECOND);
  expect(lone.receivedPayloads('n1', 'n2')).toEqual(range(1, 5));
});

test('messages to a machine without power are lost, and the sender is reset only after its restart', async () => {
  const lone = await connected();
  lone.stop('n2', 'off');
  await lone.advanceTime(3 * SECOND);
  expect(lone.disconnected).toEqual([]);
  expect(lone.send('n1', 'n2', 1), 'the connection is half open').toBe(true);
  await lone.advanceTime(3 * SECOND);
  expect(lone.disconnected).toEqual([]);
  lone.start('n2');
  await lone.advanceTime(2 * SECOND);
  expect(lone.disconnected).toMatchObject([{ node: 'n1', peer: 'n2' }]);
  expect(lone.send('n1', 'n2', 2)).toBe(true);
  await lone.advanceTime(SECOND);
  expect(lone.receivedPayloads('n1', 'n2')).toEqual([2]);
});

test('an idle half-open connection is detected by the first message after the power returns', async () => {
  const lone = await connected();
  lone.stop('n2', 'off');
  await lone.advanceTime(SECOND);
  lone.start('n2');
  await lone.advanceTime(3 * SECOND);
  expect(lone.disconnected).toEqual([]);
  expect(lone.send('n1', 'n2', 1)).toBe(true);
  await lone.advanceTime(2 * LINK_LATENCY_RANGE.maxNs);
  expect(lone.disconnected).toMatchObject([{ node: 'n1', peer: 'n2' }]);
  expect(lone.received).toEqual([]);
});

test('an unanswered dial times out after one second and is retried', async () => {
  const lone = new NetworkFixture('nobody', 2);
  lone.stop('n2', 'off');
  await lone.advanceTime(4 * SECOND);
  expect(lone.countEvents('dial-timed-out')).toBeGreaterThanOrEqual(2);
  lone.start('n2');
  await lone.advanceTime(2 * SECOND);
  expect(lone.send('n1', 'n2', 1)).toBe(true);
});

test('a sender closes a connection whose buffer has been full for five seconds', async () => {
  const lone = await connected(2, { bufferBytes: 10 });
  await lone.network.control.cut([link(1, 2)]);
  for (const number of range(1, 4)) expect(lone.send('n1', 'n2', number)).toBe(true);
  await lone.advanceTime(SECOND);
  expect(lone.send('n1', 'n2', 5), 'the buffer has only just filled').toBe(true);
  await lone.advanceTime(4 * SECOND);
  expect(lone.send('n1', 'n2', 6)).toBe(true);
  await lone.advanceTime(SECOND);
  expect(lone.send('n1', 'n2', 7)).toBe(false);
  await lone.advanceTime(SECOND);
  expect(lone.disconnected).toMatchObject([{ node: 'n1', peer: 'n2' }]);
  expect(lone.countEvents('connection-stalled')).toBe(1);
  await lone.network.control.healAll();
  await lone.advanceTime(3 * SECOND);
  expect(lone.received, 'a closed connection delivers nothing').toEqual([]);
  expect(lone.send('n1', 'n2', 8)).toBe(true);
});

test('a cut holds messages in flight and delivers them in order at the heal', async () => {
  const lone = await connected();
  for (const number of range(1, 3)) lone.send('n1', 'n2', number);
  const cut = await lone.network.control.cut([link(1, 2)]);
  const before = await lone.network.control.traffic(link(1, 2));
  await lone.advanceTime(SECOND);
  for (const number of range(4, 6)) expect(lone.send('n1', 'n2', number)).toBe(true);
  await lone.advanceTime(SECOND);
  expect(lone.received).toEqual([]);
  const during = await lone.network.control.traffic(link(1, 2));
  expect(during.forwardedBytes).toBe(before.forwardedBytes);
  expect(during.heldBytes).toBe(before.heldBytes + 6 * 3);
  expect(lone.countEvents('message-held')).toBe(6);
  await cut[Symbol.asyncDispose]();
  await lone.advanceTime(0);
  expect(lone.receivedPayloads('n1', 'n2')).toEqual(range(1, 6));
  const after = await lone.network.control.traffic(link(1, 2));
  expect(after.forwardedBytes).toBe(before.forwardedBytes + 6 * 3);
});

test('a one-way cut does not affect the opposite direction', async () => {
  const lone = await connected();
  await lone.network.control.cut([link(1, 2)]);
  lone.send('n1', 'n2', 1);
  lone.send('n2', 'n1', 2);
  await lone.advanceTime(SECOND);
  expect([lone.receivedPayloads('n1', 'n2'), lone.receivedPayloads('n2', 'n1')]).toEqual([[], [2]]);
});

test('a link opens only when all overlapping cuts are healed, and healing a cut twice counts once', async () => {
  const lone = await connected();
  const { control } = lone.network;
  const [first, second] = [await control.cut([link(1, 2)]), await control.cut([link(1, 2)])];
  lone.send('n1', 'n2', 1);
  await first[Symbol.asyncDispose]();
  await first[Symbol.asyncDispose]();
  await lone.advanceTime(SECOND);
  expect(lone.received).toEqual([]);
  await second[Symbol.asyncDispose]();
  await lone.advanceTime(SECOND);
  expect(lone.receivedPayloads('n1', 'n2')).toEqual([1]);
});

test('a cut blocks connection attempts and resets', async () => {
  const lone = await connected();
  const cut = await lone.network.control.cut([link(1, 2)]);
  lone.stop('n2', 'down');
  lone.start('n2');
  await lone.advanceTime(3 * SECOND);
  expect(lone.disconnected).toEqual([]);
  expect(lone.send('n1', 'n2', 1), 'the sender has not seen the reset yet').toBe(true);
  await cut[Symbol.asyncDispose]();
  expect(lone.disconnected).toMatchObject([{ node: 'n1', peer: 'n2' }]);
  await lone.advanceTime(SECOND);
  expect(lone.received).toEqual([]);
  expect(lone.send('n1', 'n2', 2)).toBe(true);
});

test('messages held by a cut are lost if the sender loses power', async () => {
  const lone = await connected();
  const cut = await lone.network.control.cut([link(1, 2)]);
  lone.send('n1', 'n2', 1);
  await lone.advanceTime(SECOND);
  lone.send('n1', 'n2', 2);
  lone.stop('n1', 'off');
  await lone.advanceTime(SECOND);
  await cut[Symbol.asyncDispose]();
  await lone.advanceTime(SECOND);
  expect(lone.received).toEqual([]);
  expect(lone.countEvents('message-dropped')).toBe(2);
});

test('a slow link applies its longest delay and counts the delayed bytes', async () => {
  const lone = await connected();
  const { control } = lone.network;
  const delay = { delayNs: 300 * MILLISECOND, jitterNs: 100 * MILLISECOND };
  const slow = await control.delayTraffic([link(1, 2)], delay);
  const short = await control.delayTraffic([link(1, 2)], { delayNs: MILLISECOND, jitterNs: 0 });
  const sentAtNs = lone.sim.now();
  for (const number of range(1, 20)) lone.send('n1', 'n2', number);
  lone.send('n2', 'n1', 99);
  await short[Symbol.asyncDispose]();
  await lone.advanceTime(200 * MILLISECOND);
  expect([lone.receivedPayloads('n1', 'n2'), lone.receivedPayloads('n2', 'n1')]).toEqual([
    [],
    [99],
  ]);
  await lone.advanceTime(SECOND);
  expect(lone.receivedPayloads('n1', 'n2')).toEqual(range(1, 20));
  const times = lone.received.filter(({ to }) => to === 'n2').map(({ atNs }) => atNs - sentAtNs);
  expect(Math.max(...times)).toBeLessThanOrEqual(400 * MILLISECOND + LINK_LATENCY_RANGE.maxNs);
  expect((await control.traffic(link(1, 2))).delayedBytes).toBe(60);
  await slow[Symbol.asyncDispose]();
});

test('ending a delay releases waiting messages in order without counting them as delayed', async () => {
  const lone = await connected();
  const { control } = lone.network;
  const slow = await control.delayTraffic([link(1, 2)], { delayNs: 10 * SECOND, jitterNs: 0 });
  for (const number of range(1, 3)) lone.send('n1', 'n2', number);
  await lone.advanceTime(SECOND);
  await slow[Symbol.asyncDispose]();
  for (const number of range(4, 6)) lone.send('n1', 'n2', number);
  await lone.advanceTime(LINK_LATENCY_RANGE.maxNs);
  expect(lone.receivedPayloads('n1', 'n2')).toEqual(range(1, 6));
  expect((await control.traffic(link(1, 2))).delayedBytes).toBe(0);
});

test('a cut holds messages whose delay on a slow link has passed', async () => {
  const lone = await connected();
  const { control } = lone.network;
  await control.delayTraffic([link(1, 2)], { delayNs: 100 * MILLISECOND, jitterNs: 0 });
  const cut = await control.cut([link(1, 2)]);
  lone.send('n1', 'n2', 1);
  await lone.advanceTime(SECOND);
  expect(lone.received).toEqual([]);
  await cut[Symbol.asyncDispose]();
  await lone.advanceTime(0);
  expect(lone.receivedPayloads('n1', 'n2')).toEqual([1]);
  expect((await control.traffic(link(1, 2))).delayedBytes).toBe(3);
});

test('a reset drops messages in flight and notifies the sender, which reconnects', async () => {
  const lone = await connected();
  const { control } = lone.network;
  lone.send('n1', 'n2', 1);
  lone.send('n2', 'n1', 2);
  expect(await control.reset([link(1, 2)])).toBe(1);
  expect(lone.disconnected).toMatchObject([{ node: 'n1', peer: 'n2' }]);
  expect(lone.send('n1', 'n2', 3)).toBe(false);
  await lone.advanceTime(SECOND);
  expect([lone.receivedPayloads('n1', 'n2'), lone.receivedPayloads('n2', 'n1')]).toEqual([[], [2]]);
  expect(lone.send('n1', 'n2', 4)).toBe(true);
  await lone.advanceTime(SECOND);
  expect(lone.receivedPayloads('n1', 'n2')).toEqual([4]);
  expect(await control.traffic(link(1, 2))).toMatchObject({ resets: 1, connections: 2 });
  expect(await control.traffic(link(2, 1))).toMatchObject({ resets: 0, connections: 1 });
});

test('resetting a cut link takes effect at the heal and drops the held messages', async () => {
  const lone = await connected();
  const { control } = lone.network;
  const cut = await control.cut([link(1, 2)]);
  lone.send('n1', 'n2', 1);
  await lone.advanceTime(SECOND);
  expect(await control.reset([link(1, 2)])).toBe(0);
  expect(lone.disconnected).toEqual([]);
  await cut[Symbol.asyncDispose]();
  expect(lone.disconnected).toHaveLength(1);
  await lone.advanceTime(SECOND);
  expect(lone.received).toEqual([]);
  expect((await control.traffic(link(1, 2))).resets).toBe(1);
});

test('periodic resets repeat until healAll, which also ends cuts and delays', async () => {
  const lone = await connected();
  const { control } = lone.network;
  await control.resetEvery([link(1, 2)], 300 * MILLISECOND);
  await control.cut([link(2, 1)]);
  await control.delayTraffic([link(2, 1)], { delayNs: SECOND, jitterNs: 0 });
  await lone.advanceTime(SECOND);
  const { resets } = await control.traffic(link(1, 2));
  expect(resets).toBeGreaterThanOrEqual(3);
  await control.healAll();
  await lone.advanceTime(SECOND);
  expect((await control.traffic(link(1, 2))).resets).toBe(resets);
  lone.send('n2', 'n1', 1);
  lone.send('n1', 'n2', 2);
  await lone.advanceTime(LINK_LATENCY_RANGE.maxNs);
  expect([lone.receivedPayloads('n2', 'n1'), lone.receivedPayloads('n1', 'n2')]).toEqual([
    [1],
    [2],
  ]);
});

test('message faults lose, duplicate and reorder at their rates, on the affected link only', async () => {
  const lone = await connected(3);
  const trouble = {
    lossRate: 0.2,
    duplicateRate: 0.2,
    reorderRate: 0.2,
    lateNsMax: 20 * MILLISECOND,
  };
  const end = lone.network.link('n1', 'n2').troubles.addFault(trouble, makeRandom('trouble'));
  for (const number of range(1, 1000)) {
    lone.send('n1', 'n2', number);
    lone.send('n1', 'n3', number);
    await lone.advanceTime(MILLISECOND);
  }
  await lone.advanceTime(SECOND);
  expect(lone.receivedPayloads('n1', 'n3')).toEqual(range(1, 1000));
  const numbers = lone.receivedPayloads('n1', 'n2');
  const [lost, twice] = [1000 - new Set(numbers).size, lone.countEvents('message-duplicated')];
  expect(lone.countEvents('message-lost')).toBeGreaterThan(150);
  expect(lone.countEvents('message-lost')).toBeLessThan(250);
  expect(twice).toBeGreaterThan(150);
  expect(twice).toBeLessThan(250);
  // A duplicate of a lost message may still arrive.
  expect(lost).toBeLessThanOrEqual(lone.countEvents('message-lost'));
  expect(numbers.length).toBe(1000 - lone.countEvents('message-lost') + twice);
  expect(lone.countEvents('message-overtaken')).toBeGreaterThan(100);
  end();
  for (const number of range(2001, 2100)) lone.send('n1', 'n2', number);
  await lone.advanceTime(SECOND);
  expect(lone.receivedPayloads('n1', 'n2').slice(numbers.length)).toEqual(range(2001, 2100));
});

test('message faults never duplicate a forwarded request', async () => {
  const lone = await connected();
  const trouble = { lossRate: 0.1, duplicateRate: 1, reorderRate: 0.5, lateNsMax: SECOND };
  lone.network.link('n1', 'n2').troubles.addFault(trouble, makeRandom('forwards'));
  for (const number of range(1, 500)) lone.send('n1', 'n2', number, 1);
  await lone.advanceTime(3 * SECOND);
  const numbers = lone.receivedPayloads('n1', 'n2');
  expect(numbers.length).toBeGreaterThan(400);
  expect(new Set(numbers).size).toBe(numbers.length);
});

test('messages arrive in order and at most once under any cuts, delays and resets', async () => {
  let lost = 0;
  for (let seed = 1; seed <= 30; seed++) {
    const random = makeRandom(`order/${seed}`);
    const lone = new NetworkFixture(`order/${seed}`, 2);
    const { control } = lone.network;
    const faults: AsyncDisposable[] = [];
    let accepted = 0;
    for (let number = 1; number <= 300; number++) {
      if (lone.send('n1', 'n2', number)) accepted += 1;
      const what = random.integer(0, 30);
      const jitterNs = random.integer(0, 20) * MILLISECOND;
      if (what === 0) faults.push(await control.cut([link(1, 2)]));
      if (what === 1)
        faults.push(await control.delayTraffic([link(1, 2)], { delayNs: jitterNs, jitterNs }));
      if (what === 2) await control.reset([link(1, 2)]);
      if (what >= 28) await faults.splice(random.integer(0, 3), 1)[0]?.[Symbol.asyncDispose]();
      await lone.advanceTime(random.integer(0, 10) * MILLISECOND);
    }
    await control.healAll();
    await lone.advanceTime(SECOND);
    const numbers = lone.receivedPayloads('n1', 'n2');
    expect(numbers, `seed ${seed}`).toEqual([...new Set(numbers)].toSorted((a, b) => a - b));
    lost += accepted - numbers.length;
    expect(lone.countEvents('message-dropped'), `seed ${seed}`).toBe(accepted - numbers.length);
  }
  expect(lost).toBeGreaterThan(100);
});
