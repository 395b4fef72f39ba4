// The install script. If it is blocked or does not succeed, the first start downloads the runtime.
import { findRuntime, VERSION } from './cache.mjs';
import { installRuntime } from './install.mjs';

const isNeeded = Number.parseInt(process.versions.node, 10) < Number.parseInt(VERSION, 10);
if (isNeeded && findRuntime() === undefined) {
  const result = await installRuntime({ isOptional: false });
  if ('why' in result) process.stderr.write(`gong: ${result.why}\n`);
}
