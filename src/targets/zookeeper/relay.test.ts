import { once } from 'node:events';
import { createServer, type Socket } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { describe, expect, test } from 'vitest';
import { claimPorts } from '../../clusters/local/ports.ts';
import { open } from '../relay/tcp.ts';
import { bytesOf, type Field } from './jute.ts';
import { addressAt } from './launch.ts';
import { ELECTION_PORT, QUORUM_PORT, startRelay } from './relay.ts';

const bytes = (fields: readonly Field[]): Buffer => Buffer.concat(fields.map(bytesOf));

/** Sends through a relay whose link leads back to itself, and gives what its server receives. */
async function relayed(port: number, fields: readonly Field[]) {
  await using closing = new AsyncDisposableStack();
  const [own = 0] = closing.use(await claimPorts(1)).ports;
  const [server, peer] = [addressAt(own, 1), addressAt(own, 2)];
  const link = { host: '127.0.0.1', port: own };
  const accepted = Promise.withResolvers<Socket>();
  await once(closing.use(createServer(accepted.resolve)).listen(port, server), 'listening');
  const plan = { server, behindLinks: link, peers: [{ id: 2, host: peer, link }] };
  for (const listener of await startRelay(plan)) closing.use(listener);
  (await open({ host: peer, port })).end(bytes(fields)).resume();
  return { peer, received: await buffer(await accepted.promise) };
}

describe.runIf(process.platform === 'linux')('the relay of a ZooKeeper server', () => {
  test.each([[[]], [['a vote']]])(
    'an election greeting followed by %j names the relay, so that the call back takes the link',
    async (rest: readonly string[]) => {
      const { peer, received } = await relayed(ELECTION_PORT, [
        -65_536n,
        2n,
        '127.0.0.9:1',
        ...rest,
      ]);
      expect(received).toEqual(bytes([-65_536n, 2n, `${peer}:${ELECTION_PORT}`, ...rest]));
    },
  );

  test("a follower's packets reach the quorum port unchanged", async () => {
    const packet = [11, 0n, 'follower info', -1];
    expect((await relayed(QUORUM_PORT, packet)).received).toEqual(bytes(packet));
  });
});
