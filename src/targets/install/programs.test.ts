import { expect, test } from 'vitest';
import { SERVER_PROGRAMS } from './programs.ts';

test("Debian's Redis comes with its libraries, also those that are named after Lua", () => {
  const redis = SERVER_PROGRAMS.find(({ spec }) => spec.target === 'redis');
  const { dependencies } = redis?.debian?.contents('6.0', 'bullseye') ?? {};
  const names = ['lua-bitop', 'libjemalloc2', 'adduser'];
  expect(names.map((name) => dependencies?.test(name))).toEqual([true, true, false]);
});
