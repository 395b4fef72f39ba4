import { expect, test } from 'vitest';
import { StoreProfile } from './store-profile.ts';

test.each([
  [undefined, 400, 400],
  [240, undefined, 240],
  [240, 400, 300],
  [500, 400, 500],
  [200, 10_000, 260],
])('a measured failover of %s and a timeout of %s plan faults by %i', (measured, declared, ns) => {
  const profile = new StoreProfile(declared);
  profile.failoverNs = measured;
  expect(profile.expectedFailoverNs).toBe(ns);
});
