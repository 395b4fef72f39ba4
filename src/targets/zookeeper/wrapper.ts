/** Writes a server's configuration and runs it behind a relay. Usage: `node wrapper.ts JSON`. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { runAndExit } from '../relay/run-and-exit.ts';
import type { ZooKeeperWrapperConfig } from './launch.ts';
import { startRelay } from './relay.ts';

// Gong generated this argument, so it needs no validation.
const launch = JSON.parse(process.argv[2] ?? '') as ZooKeeperWrapperConfig;
process.chdir(launch.dataDir);
for (const [name, lines] of Object.entries(launch.files)) {
  mkdirSync(dirname(name), { recursive: true });
  writeFileSync(name, `${lines.join('\n')}\n`);
}
if (launch.relay !== undefined) await startRelay(launch.relay);
await runAndExit(launch);
