import { expect, test } from 'vitest';
import { SECOND } from '../lib/duration.ts';
import { makeConsulTarget } from './consul/index.ts';
import { makeEtcdTarget } from './etcd/index.ts';
import { makeRaftTarget } from './raft/index.ts';
import { makeRedisTarget } from './redis/index.ts';
import { httpResponse, startRawServer } from './testing/raw-server.ts';

test.each([
  ['raft', 'http', makeRaftTarget],
  ['etcd', 'http', makeEtcdTarget],
  ['consul', 'http', makeConsulTarget],
  ['redis', 'redis', makeRedisTarget],
])('the probe of %s says that the connection was refused', async (_, scheme, makeTarget) => {
  const server = await startRawServer(() => {});
  await server[Symbol.asyncDispose]();
  expect(await makeTarget().probe(server.url.replace('http', scheme), 60 * SECOND)).toEqual({
    failure: expect.stringContaining('ECONNREFUSED'),
  });
});

test.each([
  [404, 'GET /status returned status 404'],
  [200, 'GET /status did not return the status of a raft node'],
])('the probe of raft explains the status %d of another service', async (status, failure) => {
  await using server = await startRawServer((socket) =>
    socket.on('data', () => socket.write(httpResponse(status, '{}'))),
  );
  expect(await makeRaftTarget().probe(server.url, 60 * SECOND)).toEqual({ failure });
});
