import { expect, test } from 'vitest';
import { SECOND } from '../../lib/duration.ts';
import { httpResponse, startRawServer } from '../testing/raw-server.ts';
import { ConsulStatusProber } from './index.ts';

const PORT = '8300';

test('the probe falls back to /v1/status/leader when /v1/agent/self does not respond', async () => {
  const cluster = { leader: 'n1', term: 2, blocked: '' };
  const start = (name: string) =>
    startRawServer((socket) =>
      socket.on('data', (request) => {
        const address = `${cluster.leader}:${PORT}`;
        const raft = { state: name === cluster.leader ? 'Leader' : 'Follower', term: cluster.term };
        const self = {
          Config: { NodeName: name },
          Member: { Addr: name, Tags: { port: PORT } },
          Stats: { raft, consul: { leader_addr: address } },
        };
        const isSelf = request.includes('/v1/agent/self');
        if (isSelf && name === cluster.blocked) socket.destroy();
        else socket.write(httpResponse(200, JSON.stringify(isSelf ? self : address)));
      }),
    );
  await using n1 = await start('n1');
  await using n2 = await start('n2');
  const prober = new ConsulStatusProber();
  const probe = ({ url }: { readonly url: string }) => prober.probe(url, 60 * SECOND);
  await probe(n1);
  expect(await probe(n2)).toMatchObject({ role: 'follower', term: 2, leader: 'n1' });

  Object.assign(cluster, { leader: 'n2', term: 3, blocked: 'n2' });
  // No server has reported the new term yet.
  expect(await probe(n2)).toBeUndefined();
  await probe(n1);
  expect(await probe(n2)).toEqual({ id: 'n2', role: 'leader', term: 3, leader: 'n2' });
});
