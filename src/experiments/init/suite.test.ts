import { expect, test } from 'vitest';
import {
  buildStarterSuite,
  DEFAULT_STORE_ADDRESS,
  guessSurvivedFaults,
  resolvePlacement,
} from './suite.ts';

test.each([
  [{ nodes: '3', cluster: 'netns', start: 'db {host} {port}' }, ['partition', 'kill', 'pause']],
  [{ nodes: '3', start: 'app {port}' }, ['kill', 'pause']],
  [{ start: 'app {port}' }, ['pause']],
])('with %j, the target survives %j, and the suite names no faults', async (flags, survives) => {
  const placement = await resolvePlacement(flags, DEFAULT_STORE_ADDRESS);
  expect(guessSurvivedFaults(placement)).toEqual(survives);
  expect(buildStarterSuite(placement, false).nemeses).toBeUndefined();
});

test('the suite of a running store has no faults', async () => {
  const placement = await resolvePlacement({}, DEFAULT_STORE_ADDRESS);
  expect(buildStarterSuite(placement, false).nemeses).toEqual(['none']);
});

test.each([
  [{ start: 'db {prot}' }, /unknown placeholder \{prot\}/],
  [{ nodes: '3' }, /needs --start/],
  [{ nodes: '3', start: 'db {peers}' }, /needs \{port\}/],
  [{ start: 'db', compose: 'compose.yaml' }, /cannot be used with --compose/],
])('gong init refuses %j', async (flags, message) => {
  await expect(resolvePlacement(flags, DEFAULT_STORE_ADDRESS)).rejects.toThrow(message);
});
