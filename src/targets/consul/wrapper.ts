/** Runs Consul behind a relay. Usage: `node wrapper.ts JSON`. */
import { startRelay } from '../relay/announced.ts';
import { runAndExit } from '../relay/run-and-exit.ts';
import type { ConsulWrapperConfig } from './launch.ts';

// Gong generated this argument, so it needs no validation.
const launch = JSON.parse(process.argv[2] ?? '') as ConsulWrapperConfig;
await startRelay(launch.relay);
await runAndExit(launch);
