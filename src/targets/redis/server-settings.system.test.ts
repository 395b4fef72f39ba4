import { describe, expect, test } from 'vitest';
import { defined } from '../../lib/assert.ts';
import { SECOND } from '../../lib/duration.ts';
import { isTestDependencyAvailable } from '../../dev/testing/present.ts';
import { startScriptedRawServer } from '../testing/raw-server.ts';
import { Connection } from './connection.ts';
import { makeRedlockTarget } from './redlock/index.ts';
import { readServerSettings } from './server-settings.ts';
import { startCluster } from './testing/cluster.ts';

const REQUEST = { explicitSettings: {}, readMode: 'primary', timeoutNs: 60 * SECOND };

test.each([
  [{}, 'never'],
  [{ 'redis.fsync': 'always' }, 'always'],
])(
  'a server that rejects CONFIG, given the settings %j, is assumed to have fsync=%s',
  async (explicitSettings, fsync) => {
    const refusal = '-ERR unknown command\r\n';
    await using server = await startScriptedRawServer(Array<string>(4).fill(refusal));
    const request = { ...REQUEST, explicitSettings, endpoints: [server.url] };
    expect(await readServerSettings('redis', request)).toMatchObject({ 'redis.fsync': fsync });
  },
);

test('a stack with Redis Cluster is refused', async () => {
  const replies = ['+redis_mode:cluster\r\n', '*0\r\n', '*0\r\n'];
  await using server = await startScriptedRawServer(replies);
  const reading = readServerSettings('redis', { ...REQUEST, endpoints: [server.url] }, true);
  await expect(reading).rejects.toMatchObject({ code: 'GONG-E817' });
});

test('reading the settings of an unresponsive server fails with an error that names it', async () => {
  await using server = await startScriptedRawServer([]);
  const request = { ...REQUEST, endpoints: [server.url] };
  await expect(readServerSettings('redis', request)).rejects.toThrow(new URL(server.url).host);
});

describe.runIf(await isTestDependencyAvailable('redis'))('two running Redis servers', () => {
  test(
    'running servers report the least durable fsync setting, Sentinels and their version',
    { timeout: 120_000 },
    async () => {
      await using closing = new AsyncDisposableStack();
      const target = makeRedlockTarget();
      const cluster = await startCluster(closing, target, 2);
      const endpoints = cluster.nodes.map((node) => cluster.url(node));
      const url = defined(endpoints[1], 'the cluster has two nodes');
      const connection = closing.use(new Connection(url));
      const readAfter = async (command: string) => {
        await connection.sendAndReadReply(command.split(' '), REQUEST.timeoutNs);
        return Object.values((await target.readServerSettings?.({ ...REQUEST, endpoints })) ?? {});
      };
      expect(await readAfter('PING')).toEqual(['always', 'false']);
      expect(await readAfter('CONFIG SET appendfsync everysec')).toEqual(['everysec', 'false']);
      expect(await readAfter('CONFIG SET appendonly no')).toEqual(['never', 'false']);
      expect(await readAfter('SUBSCRIBE __sentinel__:hello')).toEqual(['never', 'true']);
      expect(await target.serverVersion?.(url, REQUEST.timeoutNs)).toMatch(
        /^4\.[\d.]+ on Redis \d/,
      );
    },
  );
});
