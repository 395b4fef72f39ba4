/** Runs Consul behind a relay. Usage: `node wrapper.ts JSON`. */
import { startRelay } from '../relay/announced.ts';
import { runToEnd } from '../relay/run-to-end.ts';
import type { KeptConsul } from './launch.ts';

// Gong generated this argument, so it needs no validation.
const launch = JSON.parse(process.argv[2] ?? '') as KeptConsul;
await startRelay(launch.relay);
await runToEnd(launch);
