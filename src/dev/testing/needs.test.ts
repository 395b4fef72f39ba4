import { afterEach, expect, test, vi } from 'vitest';
import { isDependencyPresent, isDependencyRequired } from './needs.ts';

afterEach(() => {
  vi.unstubAllEnvs();
});

test('GONG_REQUIRE makes the named dependencies required, and rejects an unknown name', () => {
  expect(isDependencyRequired('docker', 'corpus,docker')).toBe(true);
  expect(isDependencyRequired('etcd', 'corpus,docker')).toBe(false);
  expect(isDependencyRequired('etcd', '')).toBe(false);
  expect(() => isDependencyRequired('etcd', 'corpus,dokcer')).toThrow(/dokcer/);
});

test('an unreachable Docker engine is a visible skip, or a failure if GONG_REQUIRE names it', async () => {
  vi.stubEnv('DOCKER_HOST', 'unix:///nowhere/docker.sock');
  vi.stubEnv('GONG_REQUIRE', 'corpus');
  const logged: string[] = [];
  expect(await isDependencyPresent('docker', (line) => logged.push(line))).toBe(false);
  expect(logged.join()).toMatch(/SKIPPED.*\/nowhere\/docker\.sock/);
  vi.stubEnv('GONG_REQUIRE', 'corpus,docker');
  await expect(isDependencyPresent('docker', () => {})).rejects.toThrow(
    /GONG_REQUIRE names docker/,
  );
});
