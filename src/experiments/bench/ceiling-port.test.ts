import { once } from 'node:events';
import { createServer } from 'node:net';
import { expect, test } from 'vitest';
import { claimPorts, assignPorts, listConsecutivePorts } from '../../clusters/local/ports.ts';
import { nodeId } from '../../contracts/names.ts';
import { bareServerPort, claimBareServerPort } from './measure-all.ts';

test.each([2, 3, 5])('with %i nodes the bare server takes the port of an unused link', (count) => {
  const nodes = Array.from({ length: count }, (_, i) => nodeId(`n${i + 1}`));
  const { links } = assignPorts(nodes, listConsecutivePorts(7100, count));
  expect(links.map(({ port }) => port)).toContain(bareServerPort(7100, count));
});

test('with one node the bare server takes the port after those of the cluster', () => {
  expect([...listConsecutivePorts(7100, 1), bareServerPort(7100, 1)]).toEqual([
    7101, 7102, 7103, 7104,
  ]);
});

test('--base-port decides the port, and a port in use is an error', async () => {
  await using free = await claimPorts(1);
  const [port = 0] = free.ports;
  const basePort = port - bareServerPort(0, 3);
  expect((await claimBareServerPort(basePort, 3)).ports).toEqual([port]);
  await using holder = createServer().listen(port, '127.0.0.1');
  await once(holder, 'listening');
  await expect(claimBareServerPort(basePort, 3)).rejects.toMatchObject({ code: 'GONG-E541' });
});
