import { once } from 'node:events';
import { createServer, type Socket } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { describe, expect, test } from 'vitest';
import { claimPorts } from '../../clusters/local/ports.ts';
import { openTcpConnection } from '../relay/tcp.ts';
import { encodeField, type JuteField } from './jute.ts';
import { loopbackHostForPort } from './launch.ts';
import { type ServerPorts, startRelay } from './relay.ts';

const bytes = (fields: readonly JuteField[]): Buffer => Buffer.concat(fields.map(encodeField));

/** Sends fields through a relay whose link loops back, and returns what the server receives. */
async function relayed(kind: keyof ServerPorts, fields: readonly JuteField[]) {
  await using closing = new AsyncDisposableStack();
  const [own = 0, quorum = 0, election = 0] = closing.use(await claimPorts(3)).ports;
  const ports = { quorum, election };
  const port = ports[kind];
  const [server, peer] = [loopbackHostForPort(own, 1), loopbackHostForPort(own, 2)];
  const link = { host: '127.0.0.1', port: own };
  const accepted = Promise.withResolvers<Socket>();
  await once(closing.use(createServer(accepted.resolve)).listen(port, server), 'listening');
  const plan = { server, ports, behindLinks: link, peers: [{ id: 2, host: peer, link }] };
  for (const listener of await startRelay(plan)) closing.use(listener);
  (await openTcpConnection({ host: peer, port })).end(bytes(fields)).resume();
  return { peer: `${peer}:${port}`, received: await buffer(await accepted.promise) };
}

describe.runIf(process.platform === 'linux')('the relay of a ZooKeeper server', () => {
  test.each([[[]], [['a vote']]])(
    "an election greeting followed by %j is rewritten to name the relay's address",
    async (rest: readonly string[]) => {
      const { peer, received } = await relayed('election', [-65_536n, 2n, '127.0.0.9:1', ...rest]);
      expect(received).toEqual(bytes([-65_536n, 2n, peer, ...rest]));
    },
  );

  test("a follower's packets reach the quorum port unchanged", async () => {
    const packet = [11, 0n, 'follower info', -1];
    expect((await relayed('quorum', packet)).received).toEqual(bytes(packet));
  });
});
