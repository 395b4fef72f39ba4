import { assert } from '../../lib/assert.ts';
import { isTestDependencyAvailable } from './present.ts';
import { connectEngine, type DockerEngineConnection } from '../../clusters/docker/engine.ts';

/**
 * Use with `describe.runIf`. Without Docker the tests are skipped with a reason, or fail under
 * `GONG_REQUIRE=docker`.
 */
export const hasEngine: boolean = await isTestDependencyAvailable('docker');

const found = hasEngine ? await connectEngine() : undefined;

/** Returns the local Docker engine, for tests that run only if `hasEngine` is true. */
export function requireLocalDockerEngine(): DockerEngineConnection {
  assert(found !== undefined, 'this test needs a Docker engine');
  return found;
}
