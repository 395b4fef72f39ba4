import { expect, test } from 'vitest';
import { RequestAbandoner } from './abandoned-requests.ts';
import { connectThrough, createTestLinkFixture, waitForAssertion } from './testing/link-ends.ts';

test('a node receives a prefix of an abandoned request, and the client no response', async () => {
  const link = await createTestLinkFixture();
  const connections = [];
  for (let i = 0; i < 30; i++) connections.push(await connectThrough(link));
  const survivor = await connectThrough(link);
  const abandoner = new RequestAbandoner({ probability: 1, seed: '1' });
  const heal = link.proxy.addAbandoner(abandoner);
  const request = 'PUT k1 123456789';
  const received: string[] = [];
  for (const { from, to } of connections) {
    to.socket.on('data', () => to.socket.write('ok'));
    from.socket.write(request);
    await waitForAssertion(() => expect(from.error).toBe('ECONNRESET'));
    await waitForAssertion(() => expect(to.hasFin || to.isClosed).toBe(true));
    expect(from.text).toBe('welcome');
    received.push(to.text.slice('hello'.length));
  }
  expect(received.filter((text) => !request.startsWith(text))).toEqual([]);
  expect(received.filter((text) => text === request).length).toBeGreaterThan(0);
  expect(received.filter((text) => /^PUT k1 \d{1,8}$/.test(text)).length).toBeGreaterThan(0);
  expect(abandoner.truncated + abandoner.delivered).toBe(30);

  // Responses pass during the fault, and requests after its heal.
  survivor.to.socket.write('!');
  await waitForAssertion(() => expect(survivor.from.text).toBe('welcome!'));
  heal();
  survivor.from.socket.write(request);
  await waitForAssertion(() => expect(survivor.to.text).toBe(`hello${request}`));
  expect(survivor.from.error).toBeUndefined();
});

test('the ends are spread over the time that the node needs for a request, as FIN and as RST', () => {
  const abandoner = new RequestAbandoner({ probability: 1, seed: '2' });
  for (let i = 0; i < 32; i++) abandoner.recordResponse(40);
  const actions = Array.from({ length: 200 }, () => abandoner.draw(100));
  const tenths = actions.map((one) => Math.floor((one?.afterMs ?? NaN) / 4));
  expect(new Set(tenths)).toEqual(new Set([0, 1, 2, 3, 4, 5, 6, 7, 8, 9]));
  expect(new Set(actions.map((one) => one?.isReset))).toEqual(new Set([true, false]));
});
