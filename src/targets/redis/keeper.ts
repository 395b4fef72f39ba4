/** Runs a server or a Sentinel behind a relay: `node keeper.ts JSON`. */
import { existsSync, renameSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { SECOND } from '../../lib/duration.ts';
import { startRelay } from '../relay/announced.ts';
import { runToEnd } from '../relay/run-to-end.ts';
import { open, relay } from '../relay/tcp.ts';
import { Connection } from './connection.ts';
import type { KeptRedis } from './launch.ts';
import { isRefusal } from './reply.ts';

// Gong's own launch wrote it.
const kept = JSON.parse(process.argv[2] ?? '') as KeptRedis;
const { config, server, setup } = kept;
if (config !== undefined && !existsSync(config.file)) {
  // A kill must not leave an empty file: a replica would start as a primary.
  writeFileSync(`${config.file}.new`, `${config.lines.join('\n')}\n`, { flush: true });
  renameSync(`${config.file}.new`, config.file);
}
if (kept.relay === undefined) await relay(kept.behindLinks, () => open(server));
else await startRelay(kept.relay);
await Promise.all([runToEnd(kept), sendSetup()]);

/** Tries until the program listens. */
async function sendSetup(): Promise<void> {
  if (setup === undefined) return;
  await using connection = new Connection(`redis://${server.host}:${server.port}`);
  for (;;) {
    await sleep(20);
    const sent = await connection.exchange(setup, SECOND);
    if (sent.type !== 'reply') continue;
    if (isRefusal(sent.reply)) process.stderr.write(`${setup.join(' ')}: ${sent.reply.refusal}\n`);
    return;
  }
}
