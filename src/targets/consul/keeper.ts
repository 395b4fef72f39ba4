/** Runs consul behind a relay: `node keeper.ts JSON`. */
import { startRelay } from '../relay/announced.ts';
import { runToEnd } from '../relay/run-to-end.ts';
import type { KeptConsul } from './launch.ts';

// Gong's own launch wrote it.
const kept = JSON.parse(process.argv[2] ?? '') as KeptConsul;
await startRelay(kept.relay);
await runToEnd(kept);
