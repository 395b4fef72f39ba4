import { assert } from '../../lib/assert.ts';
import { present } from './present.ts';
import { connectEngine, type Engine } from '../../clusters/docker/engine.ts';

/**
 * For `describe.runIf(hasEngine)`: without an engine those tests are shown as skipped, with the reason; with
 * `GONG_REQUIRE=docker` the file fails.
 */
export const hasEngine: boolean = await present('docker');

const found = hasEngine ? await connectEngine() : undefined;

/** The machine's engine, in tests that do not run without one. */
export function engineHere(): Engine {
  assert(found !== undefined, 'this test is skipped where no engine answers');
  return found;
}
