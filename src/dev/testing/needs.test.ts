import { afterEach, expect, test, vi } from 'vitest';
import { isPresent, isRequired } from './needs.ts';

afterEach(() => {
  vi.unstubAllEnvs();
});

test('what GONG_REQUIRE names is required, and a word that it does not know is no silence', () => {
  expect(isRequired('docker', 'corpus,docker')).toBe(true);
  expect(isRequired('etcd', 'corpus,docker')).toBe(false);
  expect(isRequired('etcd', '')).toBe(false);
  expect(() => isRequired('etcd', 'corpus,dokcer')).toThrow(/dokcer/);
});

test('Docker that does not answer is skipped aloud, and a failure where it is required', async () => {
  vi.stubEnv('DOCKER_HOST', 'unix:///nowhere/docker.sock');
  vi.stubEnv('GONG_REQUIRE', 'corpus');
  const said: string[] = [];
  expect(await isPresent('docker', (line) => said.push(line))).toBe(false);
  expect(said.join()).toMatch(/SKIPPED.*\/nowhere\/docker\.sock/);
  vi.stubEnv('GONG_REQUIRE', 'corpus,docker');
  await expect(isPresent('docker', () => {})).rejects.toThrow(/GONG_REQUIRE names docker/);
});
